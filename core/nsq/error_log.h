// The log line for an error that closes a client's connection. Some clients never read responses, so it may be the only trace of
// their lost publishes. The log throttles it, like every warning.
#pragma once

#include <string>
#include <string_view>

#include "core/io/ports.h"

namespace rq::nsq {

// Only errors about sizes and settings keep their text. That of the others may repeat bytes of the peer, such as a body.
inline void log_closing_error(io::Host& host, std::string_view peer, std::string_view error) {
  const std::string_view code = error.substr(0, error.find(' '));
  std::string fields = std::string("peer=").append(peer).append(" code=").append(code);
  if (error.starts_with("E_BAD_BODY ") || error.starts_with("E_BAD_MESSAGE "))
    fields.append(" reason=\"").append(error.substr(code.size() + 1)).append("\"");
  host.log.log(io::Level::warn, "client_error", fields);
}

}  // namespace rq::nsq
