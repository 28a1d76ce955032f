#include "core/storage/format/cancel_records.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/nsq/names.h"

namespace rq::storage {
namespace {

constexpr std::string_view kCancelMagic = "RCX7";
constexpr std::size_t kCancelBodyBytesMax = kCancelFrameFixedBytesMax + kCancelFrameRunsMax * kCancelRunBytes;

bool decode_cancel_body(ConstBuf body, CancelFrame& out) {
  if (body.size() < 2 || body[0] > std::byte{1}) return false;
  const auto name_bytes = std::to_integer<std::size_t>(body[1]);
  if (body.size() <= 2 + name_bytes) return false;
  out = {std::string(text_of(body.subspan(2, name_bytes))), body[0] == std::byte{1}};
  if (out.channel.empty() ? out.too_late : !nsq::valid_name(out.channel)) return false;
  for (body = body.subspan(2 + name_bytes); body.size() >= kCancelRunBytes; body = body.subspan(kCancelRunBytes)) {
    const std::uint64_t first = load64(body.data()), id = load64(body.data() + 8), count = load32(body.data() + 16);
    if (first == 0 || id == 0 || count == 0 || count > UINT64_MAX - std::max(first, id)) return false;
    out.runs.push_back({{first, first + count - 1}, id});
  }
  return body.empty() && out.runs.size() <= kCancelFrameRunsMax;
}

}  // namespace

void put_cancel_frames(std::string& out, const CancelFrame& content) {
  RQ_CHECK(content.channel.size() <= UINT8_MAX);
  std::string body;
  for (std::span<const CancelledRun> rest = content.runs; !rest.empty(); body.clear()) {
    const std::size_t count = std::min(rest.size(), kCancelFrameRunsMax);
    put8(body, content.too_late ? 1 : 0);
    put8(body, static_cast<std::uint8_t>(content.channel.size()));
    body += content.channel;
    for (const CancelledRun& run : rest.first(count)) {
      put64(body, run.positions.first);
      put64(body, run.first_id);
      put32(body, static_cast<std::uint32_t>(run.positions.last - run.positions.first + 1));
    }
    put_frame(out, kCancelMagic, bytes_of(body));
    rest = rest.subspan(count);
  }
}

std::string encode_cancellations(const Cancellations& cancellations) {
  std::string out;
  const auto put = [&out](CancelFrame frame, const CancelledSet& set) {
    set.for_each_run(1, [&](const CancelledRun& run) {
      frame.runs.push_back(run);
      if (frame.runs.size() < kCancelFrameRunsMax) return;
      put_cancel_frames(out, frame);
      frame.runs.clear();
    });
    put_cancel_frames(out, frame);
  };
  for (const auto& [channel, sets] : cancellations) {
    put({channel, false}, sets.cancelled);
    put({channel, true}, sets.too_late);
  }
  return out;
}

WalRead read_cancel_frame(ConstBuf rest, CancelFrame& out, std::uint32_t& frame_bytes) {
  frame_bytes = kFrameHeaderBytes;
  if (rest.empty()) return WalRead::end;
  if (rest.size() < kFrameHeaderBytes) return WalRead::torn;
  const FrameHeader header = read_frame_header(rest);
  if (header.magic != kCancelMagic) return WalRead::bad_magic;
  if (header.body_bytes > kCancelBodyBytesMax) return WalRead::bad_length;
  frame_bytes += header.body_bytes;
  // With another frame inside, its length is damaged, and what follows was acknowledged.
  if (frame_bytes > rest.size()) return has_cancel_magic(rest.subspan(kFrameHeaderBytes)) ? WalRead::bad_length : WalRead::torn;
  const ConstBuf body = rest.subspan(kFrameHeaderBytes, header.body_bytes);
  if (crc32c(body) != header.body_crc) return WalRead::bad_crc;
  return decode_cancel_body(body, out) ? WalRead::command : WalRead::bad_command;
}

bool has_cancel_magic(ConstBuf bytes) { return text_of(bytes).find(kCancelMagic) != std::string_view::npos; }

}  // namespace rq::storage
