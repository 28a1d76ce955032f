// Where an API server is, and who asks it.
#pragma once

#include <string>

#include "core/http/forward_proxy.h"
#include "core/http/headers.h"
#include "core/http/url.h"
#include "core/io/ports.h"

namespace rq::kube {

// A port for credentials that expire, such as those of a kubeconfig's exec plugin. Neither call blocks.
struct CredentialSource {
  struct Credential {
    std::string token{};
    io::Pem certificate{}, private_key{};
  };
  virtual Credential current() = 0;
  virtual void rejected() = 0;  // the server has answered 401

 protected:
  ~CredentialSource() = default;
};

struct Config {
  http::Url server{};          // a path in it stands before that of every request
  io::TlsClientOptions tls{};  // its CA, the own certificate and key; `verify` off takes any server
  std::string token{};         // says who asks. Where a file has it, that is read again and again
  std::string token_file{};
  CredentialSource* credentials = nullptr;  // replaces the token and the certificate; outlives every client
  http::ForwardProxy proxy{};
  http::Headers headers{};  // further ones for every request, such as Impersonate-User
  std::string name_space = "default";
  std::string user_agent = "rustqueue";
};

}  // namespace rq::kube
