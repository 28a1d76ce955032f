#include "core/ws/client_side.h"

namespace rq::ws {

void put_masked_frame(std::string& out, Opcode opcode, std::string_view payload, std::uint32_t mask) {
  const std::size_t header_at = out.size();
  put_frame_header(out, opcode, payload.size());
  out[header_at + 1] = static_cast<char>(out[header_at + 1] | 0x80);
  const std::size_t mask_at = out.size();
  put32(out, mask);
  out += payload;
  for (std::size_t i = 0; i < payload.size(); ++i) out[mask_at + 4 + i] = static_cast<char>(payload[i] ^ out[mask_at + i % 4]);
}

std::expected<std::optional<ServerFrame>, const char*> read_server_frame(std::string_view input, std::size_t payload_bytes_max) {
  if (input.size() < 2) return std::nullopt;
  const auto first = static_cast<std::uint8_t>(input[0]), second = static_cast<std::uint8_t>(input[1]);
  const int opcode = first & 0x0f;
  const bool final = (first & 0x80) != 0;
  const bool allowed = opcode <= 2 || (opcode >= 8 && opcode <= 10 && final && second <= kControlBytesMax);
  if (!allowed || (first & 0x70) != 0 || (second & 0x80) != 0) return std::unexpected("an invalid WebSocket frame");
  const std::size_t header = second == 126 ? 4 : second == 127 ? 10 : 2;
  if (input.size() < header) return std::nullopt;
  const std::byte* extended = bytes_of(input).data() + 2;
  const std::uint64_t length = second == 126 ? load16(extended) : second == 127 ? load64(extended) : second;
  if (length > payload_bytes_max) return std::unexpected("a WebSocket frame is too long");
  if (input.size() - header < length) return std::nullopt;
  return ServerFrame{static_cast<Opcode>(opcode), final, input.substr(header, length), header + length};
}

}  // namespace rq::ws
