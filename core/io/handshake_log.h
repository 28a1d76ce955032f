// What a server logs when the TLS handshake of a client fails.
#pragma once

#include <string>
#include <string_view>

#include "core/io/error_text.h"

namespace rq::io {

// Returns the cause, which is part of a literal.
inline std::string_view log_failed_handshake(LogSink& log, std::string_view peer, const Error& error) {
  std::string_view cause = cause_of(error);
  if (error.code == Errc::eof || error.code == Errc::reset) cause = "tls: the client closed the connection in the handshake";
  if (error.code == Errc::timed_out) cause = "tls: the handshake timed out";
  log.log(Level::warn, "tls_handshake_failed", std::string("peer=").append(peer).append(" reason=\"").append(cause).append("\""));
  return cause;
}

}  // namespace rq::io
