// The files that a configuration names: tokens, certificates, keys, users and topics. A start and `--check-config` load them
// with the same parsers and options, so that a file which passes the check can't stop the start.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "core/config/config.h"
#include "core/declared/document.h"
#include "io/real/tls_context.h"

namespace rq::service {

std::optional<real::TlsOptions> served_tls(const broker::Config& config);       // nothing without [security.tls]
std::optional<real::TlsOptions> auth_server_tls(const broker::Config& config);  // nothing without an https:// server
declared::FileParser topics_parser_of(const broker::Config& config);

// Returns the warnings about the topics file, or the error for which a start would be refused.
std::expected<std::vector<std::string>, std::string> check_named_files(const broker::Config& config);

}  // namespace rq::service
