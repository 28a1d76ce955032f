// The flags for TLS and AUTH of rustqueue-bench and rustqueue-ledger.
#pragma once

#include <CLI/CLI.hpp>
#include <fstream>
#include <sstream>
#include <string>

#include "bench/load/options.h"
#include "core/io/token_file.h"

namespace rq::service {

inline void add_credential_flags(CLI::App& app, load::Credentials& into) {
  app.add_option("--tls-ca", into.ca_file, "Use TLS, and trust the certificates in this file")->check(CLI::ExistingFile);
  app.add_option("--tls-cert", into.certificate_file, "Client certificate")->check(CLI::ExistingFile);
  app.add_option("--tls-key", into.key_file, "Key of the client certificate")->check(CLI::ExistingFile);
  const auto read_secret = [&into](const std::string& path) {
    std::ostringstream content;
    content << std::ifstream(path).rdbuf();
    const std::string text = content.str();
    const auto secret = io::parse_token(text);
    if (!secret) throw CLI::ValidationError("--auth-secret-file " + path + " " + std::string(secret.error()));
    into.secret = *secret;
  };
  app.add_option_function<std::string>("--auth-secret-file", read_secret, "File with the secret for AUTH")
      ->check(CLI::ExistingFile);
}

}  // namespace rq::service
