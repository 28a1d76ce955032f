// The cause of a failed call, for a log line or a response.
#pragma once

#include <string_view>

#include "core/io/ports.h"

namespace rq::io {

// The causes of a failed handshake for which a caller has advice. The real and the simulated ports both use these constants.
inline constexpr const char* kServerLacksTls = "tls: the server does not speak TLS on this port";
inline constexpr const char* kServerUntrusted = "tls: the server's certificate is not signed by a trusted CA";

// TLS and connects can explain a failure behind the call's name. The result is part of a literal.
inline std::string_view cause_of(const Error& error) {
  constexpr std::string_view kConnect = "connect: ";
  const std::string_view explained = error.op;
  if (explained.starts_with(kConnect)) return explained.substr(kConnect.size());
  return error.code == Errc::tls && explained.starts_with("tls: ") ? explained : errc_name(error.code);
}

}  // namespace rq::io
