#include "core/nsq/command_parser.h"

#include <algorithm>
#include <cstring>

#include "core/base/check.h"
#include "core/nsq/frames.h"

namespace rq::nsq {
namespace {
constexpr std::string_view kFinish = "FIN ";
constexpr std::size_t kFinishLineBytes = kFinish.size() + kMessageIdBytes + 1;
}  // namespace

Command split_line(std::string_view line) {
  if (line.ends_with('\r')) line.remove_suffix(1);
  Command command;
  std::size_t space = line.find(' ');
  command.name = line.substr(0, space);
  while (space != std::string_view::npos) {
    line.remove_prefix(space + 1);
    space = line.find(' ');
    if (command.param_count < command.params.size()) command.params[command.param_count] = line.substr(0, space);
    if (command.param_count == command.params.size()) command.rest = line;
    ++command.param_count;
  }
  return command;
}

void CommandParser::push(Slice data) {
  if (data.empty() || state_ == State::stuck) return;
  if (front_.empty()) {
    front_ = std::move(data);
    return;
  }
  more_.push_back(std::move(data));
}

std::vector<Slice> CommandParser::take_rest() {
  std::vector<Slice> rest;
  if (!front_.empty()) rest.push_back(std::move(front_));
  for (Slice& slice : more_) rest.push_back(std::move(slice));
  front_ = {};
  more_.clear();
  return rest;
}

void CommandParser::clear() {
  front_ = {};
  more_.clear();
  gathered_ = {};
  body_ = {};
  fill_ = nullptr;
  state_ = State::stuck;
}

void CommandParser::consume(std::uint32_t bytes) {
  front_ = front_.sub(bytes, front_.size() - bytes);
  if (!front_.empty() || more_.empty()) return;
  front_ = std::move(more_.front());
  more_.erase(more_.begin());
}

bool CommandParser::take_prefix(std::string& out, std::size_t bytes) {
  while (out.size() < bytes && !front_.empty()) {
    const auto part = std::min(static_cast<std::uint32_t>(bytes - out.size()), front_.size());
    put_bytes(out, front_.bytes().first(part));
    consume(part);
  }
  return out.size() == bytes;
}

CommandParser::Step CommandParser::next() {
  switch (state_) {
    case State::line:
      return next_line();
    case State::size:
      return next_size();
    case State::count:
      return next_count();
    case State::body:
      return batched_ ? next_batch() : next_body();
    case State::skip:
      return next_skip();
    case State::undecided:
    case State::stuck:
      break;
  }
  return Step::need_more;
}

CommandParser::Step CommandParser::next_line() {
  if (line_done_) {
    line_done_ = false;
    line_.clear();
  }
  while (!front_.empty()) {
    const auto room = kLineBytesMax - static_cast<std::uint32_t>(line_.size());
    const std::uint32_t looked = std::min(room, front_.size());
    const auto* begin = reinterpret_cast<const char*>(front_.data());
    const auto* feed = static_cast<const char*>(std::memchr(begin, '\n', looked));
    line_.append(begin, feed != nullptr ? static_cast<std::size_t>(feed - begin) : looked);
    if (feed != nullptr) {
      consume(static_cast<std::uint32_t>(feed - begin) + 1);
      command_ = split_line(line_);
      line_done_ = true;
      return Step::line;
    }
    if (line_.size() == kLineBytesMax) {
      clear();
      return Step::line_too_long;
    }
    consume(looked);
  }
  return Step::need_more;
}

std::size_t CommandParser::peek_finishes(std::span<std::uint64_t> ids) const {
  if (inside_command()) return 0;
  std::string_view rest = text_of(front_.bytes());
  std::size_t count = 0;
  while (count < ids.size() && rest.size() >= kFinishLineBytes && rest.starts_with(kFinish) &&
         rest[kFinishLineBytes - 1] == '\n') {
    const std::optional<std::uint64_t> id = parse_message_id(rest.substr(kFinish.size(), kMessageIdBytes));
    if (!id) break;
    ids[count++] = *id;
    rest.remove_prefix(kFinishLineBytes);
  }
  return count;
}

void CommandParser::skip_finishes(std::size_t count) { consume(static_cast<std::uint32_t>(count * kFinishLineBytes)); }

void CommandParser::expect_size() {
  RQ_CHECK(state_ == State::line && line_done_);
  state_ = State::size;
  size_filled_ = 0;
  batched_ = false;
}

CommandParser::Step CommandParser::next_size() {
  while (size_filled_ < 4 && !front_.empty()) {
    const std::uint32_t part = std::min(4 - size_filled_, front_.size());
    std::memcpy(size_bytes_.data() + size_filled_, front_.data(), part);
    size_filled_ += part;
    consume(part);
  }
  if (size_filled_ < 4) return Step::need_more;
  size_ = static_cast<std::int32_t>(load32(size_bytes_.data()));
  state_ = State::undecided;
  return Step::size;
}

void CommandParser::frame_batch(const MpubLimits& limits) {
  RQ_CHECK(size_filled_ == 4 && size_ > 0);
  state_ = State::count;
  batched_ = true;
  batch_ = MpubScanner(static_cast<std::uint32_t>(size_), limits);
}

CommandParser::Step CommandParser::next_count() {
  while (batch_.count() == 0 && !batch_.failed() && !front_.empty())
    consume(batch_.scan(front_.bytes().first(std::min(4 - batch_.taken(), front_.size()))));
  if (batch_.failed()) return refuse_batch();
  if (batch_.count() == 0) return Step::need_more;
  state_ = State::undecided;
  return Step::count;
}

CommandParser::Step CommandParser::next_batch() {
  while (!batch_.done()) {
    if (front_.empty()) return Step::need_more;
    const std::uint32_t part = batch_.scan(front_.bytes());
    if (batch_.failed()) return refuse_batch();
    if (fill_ == nullptr && batch_.done()) {
      gathered_ = front_;
    } else {
      if (fill_ == nullptr) gather();
      fill_ = std::copy_n(front_.data(), part, fill_);
    }
    consume(part);
  }
  body_ = gathered_.sub(0, batch_.taken() - 4);
  gathered_ = {};
  fill_ = nullptr;
  state_ = State::line;
  return Step::body;
}

CommandParser::Step CommandParser::refuse_batch() {
  clear();
  return Step::bad_batch;
}

void CommandParser::take_body() {
  take_body(static_cast<std::uint32_t>(size_));
  if (!batched_) return;
  RQ_CHECK(batch_.count() > 0);
  room_ = batch_.bytes_max() - 4;
}

void CommandParser::take_body(std::uint32_t room) {
  RQ_CHECK(size_filled_ == 4 && size_ > 0 && room > 0 && room <= static_cast<std::uint32_t>(size_));
  state_ = State::body;
  left_ = static_cast<std::uint32_t>(size_);
  room_ = room;
}

std::uint32_t CommandParser::room_wanted() const {
  const std::uint64_t doubled = 2 * (std::uint64_t{filled()} + front_.size());
  return static_cast<std::uint32_t>(std::min(doubled, static_cast<std::uint64_t>(size_)));
}

void CommandParser::more_room(std::uint32_t room) {
  RQ_CHECK(state_ == State::body && room > room_ && room <= static_cast<std::uint32_t>(size_));
  room_ = room;
  if (fill_ != nullptr) gather();
}

void CommandParser::gather() {
  Chunk* chunk = new_chunk(room_);
  if (filled() > 0) std::memcpy(chunk->data(), gathered_.data(), filled());
  gathered_ = Slice(chunk, chunk->data(), room_);
  fill_ = chunk->data() + filled();
}

void CommandParser::skip_body() {
  RQ_CHECK(size_filled_ == 4 && size_ > 0);
  state_ = State::skip;
  left_ = static_cast<std::uint32_t>(size_);
}

CommandParser::Step CommandParser::next_body() {
  const auto total = static_cast<std::uint32_t>(size_);
  if (room_ < total && std::uint64_t{filled()} + front_.size() > room_) return Step::room;
  if (fill_ == nullptr && front_.size() >= total) {
    body_ = front_.sub(0, total);
    left_ = 0;
    consume(total);
  } else if (fill_ == nullptr && !front_.empty()) {
    gather();
  }
  while (left_ > 0 && !front_.empty()) {
    const std::uint32_t part = std::min(left_, front_.size());
    std::memcpy(fill_, front_.data(), part);
    fill_ += part;
    left_ -= part;
    consume(part);
    if (room_ < total && std::uint64_t{filled()} + front_.size() > room_) return Step::room;
  }
  if (left_ > 0) return Step::need_more;
  if (fill_ != nullptr) body_ = std::move(gathered_);
  gathered_ = {};
  fill_ = nullptr;
  state_ = State::line;
  return Step::body;
}

Slice CommandParser::take_skipped() {
  RQ_CHECK(state_ == State::skip);
  Slice piece = front_.sub(0, batched_ ? batch_.scan(front_.bytes()) : std::min(left_, front_.size()));
  if (batched_ && batch_.failed()) return {};
  if (!batched_) left_ -= piece.size();
  consume(piece.size());
  return piece;
}

CommandParser::Step CommandParser::next_skip() {
  while (!take_skipped().empty()) {
  }
  if (batched_ && batch_.failed()) return refuse_batch();
  if (batched_ ? !batch_.done() : left_ > 0) return Step::need_more;
  state_ = State::line;
  return Step::skipped;
}

}  // namespace rq::nsq
