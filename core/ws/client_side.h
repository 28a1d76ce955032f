// WebSocket frames (RFC 6455 section 5) as a client writes and reads them. No extensions. frame.h has their layout.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "core/ws/frame.h"

namespace rq::ws {

void put_masked_frame(std::string& out, Opcode opcode, std::string_view payload, std::uint32_t mask);

struct ServerFrame {
  Opcode opcode = Opcode::binary;
  bool final = true;
  std::string_view payload{};
  std::size_t bytes = 0;  // with its header
};
// The frame at the start of `input`, or nothing until it is complete. The error is a literal.
std::expected<std::optional<ServerFrame>, const char*> read_server_frame(std::string_view input, std::size_t payload_bytes_max);

}  // namespace rq::ws
