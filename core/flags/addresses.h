// Addresses as nsqd takes them, in the forms that the Broker takes.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "core/flags/translate.h"

namespace rq::flags {

// A host name is resolved, and 0.0.0.0 takes IPv6 too. Any text that is not host:port is the path of a Unix socket.
std::expected<std::string, std::string> listen_address(std::string_view text, const Machine& machine);

// An address without a host means this machine.
std::string peer_address(std::string_view text);

}  // namespace rq::flags
