// Unix sockets to listen on, written as in core/io/address_forms.h.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "io/real/address.h"

namespace rq::real {

std::optional<SocketAddress> unix_address(std::string_view path);  // nothing if the path is empty or too long
std::string unix_path(const SocketAddress& address);               // "@" for a socket without a name

// Removes the file that a killed process has left, so that its successor can start. Any other file stays.
void remove_stale_socket(const SocketAddress& address);
// Removes the file of a listener, if it has one.
void remove_socket_file(int listener);

}  // namespace rq::real
