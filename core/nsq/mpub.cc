#include "core/nsq/mpub.h"

#include <fmt/format.h>

#include <algorithm>

namespace rq::nsq {

std::uint32_t mpub_messages_max(std::uint64_t body_bytes_max) {
  if (body_bytes_max < 4) return 0;
  return static_cast<std::uint32_t>(std::min<std::uint64_t>(kMpubMessagesMax, (body_bytes_max - 4) / 5));
}

MpubScanner::MpubScanner(std::uint32_t announced, const MpubLimits& limits) : limits_(limits), announced_(announced) {}

std::uint32_t MpubScanner::scan(ConstBuf piece) {
  const std::uint32_t begin = taken_;
  const std::uint64_t end = begin + piece.size();
  while (taken_ < end && !failed() && !done()) {
    if (taken_ < field_at_) {
      taken_ = static_cast<std::uint32_t>(std::min(field_at_, end));
      continue;
    }
    for (; taken_ < std::min(field_at_ + 4, end); ++taken_)
      field_ = field_ << 8 | static_cast<std::uint8_t>(piece[taken_ - begin]);
    if (taken_ == field_at_ + 4) defect_ = take_field();
  }
  return taken_ - begin;
}

MpubScanner::Defect MpubScanner::take_field() {
  const bool positive = static_cast<std::int32_t>(field_) > 0;
  field_at_ += 4;
  if (count_ == 0) {
    if (!positive || field_ > limits_.messages_max) return Defect::count;
    count_ = field_;
  } else {
    if (!positive) return Defect::message_size;
    if (field_ > limits_.message_bytes_max) return Defect::message_too_big;
    field_at_ += field_;
    if (field_at_ > tolerated()) return Defect::overrun;
    ++index_;
  }
  if (needed() > tolerated()) return Defect::overrun;
  if (needed() > limits_.body_bytes_max) return Defect::too_big;
  return index_ == count_ && field_at_ < announced_ ? Defect::trailing_bytes : Defect::none;
}

std::uint32_t MpubScanner::bytes_min() const { return std::max(announced_, static_cast<std::uint32_t>(needed())); }
std::uint32_t MpubScanner::bytes_max() const { return static_cast<std::uint32_t>(std::min(tolerated(), limits_.body_bytes_max)); }

// Where nsqd refuses the same batch, the text is nsqd's, because clients may compare it.
std::string MpubScanner::error() const {
  const auto field = static_cast<std::int32_t>(field_);
  if (count_ == 0 && defect_ != Defect::count) return "E_BAD_BODY MPUB failed to read message count";
  switch (defect_) {
    case Defect::count:
      if (field_ > kMpubMessagesMax && 4 + 5 * std::uint64_t{field_} <= limits_.body_bytes_max)
        return fmt::format("E_BAD_BODY MPUB invalid message count {} > {}", field, kMpubMessagesMax);
      return fmt::format("E_BAD_BODY MPUB invalid message count {}", field);
    case Defect::message_size:
      return fmt::format("E_BAD_MESSAGE MPUB invalid message({}) body size {}", index_, field);
    case Defect::message_too_big:
      return fmt::format("E_BAD_MESSAGE MPUB message too big {} > {}", field, limits_.message_bytes_max);
    case Defect::overrun:
      return fmt::format("E_BAD_BODY MPUB message({}) exceeds body size {}", index_, announced_);
    case Defect::trailing_bytes:
      return fmt::format("E_BAD_BODY MPUB trailing bytes: body size {} > {} used", announced_, field_at_);
    case Defect::too_big:
      return fmt::format("E_BAD_BODY MPUB body too big {} > {}", needed(), limits_.body_bytes_max);
    case Defect::none:
      break;
  }
  if (taken_ < field_at_) return "E_BAD_MESSAGE MPUB failed to read message body";
  return fmt::format("E_BAD_MESSAGE MPUB failed to read message({}) body size", index_);
}

std::vector<Slice> mpub_messages(const Slice& body, std::uint32_t count) {
  std::vector<Slice> messages;
  messages.reserve(count);
  std::uint32_t at = 0;
  for (std::uint32_t i = 0; i < count; ++i) {
    const std::uint32_t bytes = load32(body.data() + at);
    messages.push_back(body.sub(at + 4, bytes));
    at += 4 + bytes;
  }
  return messages;
}

}  // namespace rq::nsq
