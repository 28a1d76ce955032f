#include "core/nsq/frames.h"

#include "core/base/check.h"
#include "core/base/hex.h"

namespace rq::nsq {

void put_frame(std::string& out, FrameType type, std::string_view payload) {
  RQ_CHECK(!payload.empty());  // an empty response crashes clients
  put32(out, 4 + static_cast<std::uint32_t>(payload.size()));
  put32(out, static_cast<std::uint32_t>(type));
  out.append(payload);
}

void put_message_header(std::string& out, std::int64_t timestamp_ns, std::uint16_t attempts, std::uint64_t id,
                        std::uint32_t body_bytes) {
  std::byte header[kFrameHeaderBytes + kMessageHeaderBytes];
  store32(header, 4 + kMessageHeaderBytes + body_bytes);
  store32(header + 4, static_cast<std::uint32_t>(FrameType::message));
  store64(header + 8, static_cast<std::uint64_t>(timestamp_ns));
  store16(header + 16, attempts);
  store_hex16(header + 18, id);
  put_bytes(out, header);
}

void put_message_id(std::string& out, std::uint64_t id) { out += hex16(id); }

}  // namespace rq::nsq
