// Splits a received NSQ V2 stream into command lines, body sizes and bodies. What a line means, and whether a body follows it,
// its user decides: the parser is told after each line.
//
//   next() == line   command() is valid until the next call; then expect_size() if a body follows
//   next() == size   size() is the signed 32-bit size; then take_body() or skip_body()
//   next() == room   more of the body is there than may be held: more_room(), or clear()
//   next() == body   take() hands the body over
//
// After the size of an MPUB, frame_batch() lets its count and its messages' sizes say where the body ends:
//
//   next() == count      batch() has the count and a bound of the size; then take_body() or skip_body() for what follows it
//   next() == bad_batch  batch() has the error, and nothing more is parsed
//
//  I1 Any split of a stream into slices gives the same steps.
//  I2 Memory: one line, what push() brought and is not consumed yet, and one body of what take_body() and more_room() allowed.
//  I3 A body that lies within one received slice is a part of it, otherwise it is copied into a chunk of the size that is
//     allowed; once, when all of it is.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/slice.h"
#include "core/nsq/mpub.h"

namespace rq::nsq {

inline constexpr std::uint32_t kLineBytesMax = 1'024;  // the line feed included

// Views into the parser's line.
struct Command {
  std::string_view name;
  std::array<std::string_view, 2> params;  // the first ones; more are tolerated
  std::string_view rest;                   // what follows them
  std::uint32_t param_count = 0;
};

// `line` without its line feed; one carriage return at its end is removed.
Command split_line(std::string_view line);

class CommandParser {
 public:
  enum class Step : std::uint8_t { need_more, line, line_too_long, size, count, room, body, skipped, bad_batch };

  void push(Slice data);
  Step next();  // after line_too_long nothing more is parsed
  // Moves input to `out` until it has `bytes` of them; for the magic before the first line.
  bool take_prefix(std::string& out, std::size_t bytes);

  // A short cut for what consumers send most: the ids of the next lines, as far as they are FINs as clients write them and lie in
  // one slice. Returns how many. They stay input, of which skip_finishes() drops the first ones.
  std::size_t peek_finishes(std::span<std::uint64_t> ids) const;
  void skip_finishes(std::size_t count);

  const Command& command() const { return command_; }
  std::string_view line() const { return line_; }  // of command(), without its line feed
  void expect_size();
  std::int32_t size() const { return size_; }
  void frame_batch(const MpubLimits& limits);  // size() > 0. A skip_body() right after it passes over the count too.
  const MpubScanner& batch() const { return batch_; }
  void take_body();
  void take_body(std::uint32_t room);  // size() > 0; at most `room` bytes of it are held until more_room()
  // After next() == room: how many bytes would do, at most size() and twice of what is there; then `room` of them may be held.
  std::uint32_t room_wanted() const;
  void more_room(std::uint32_t room);
  void skip_body();  // size() > 0; the bytes are dropped as they come
  // After skip_body(): the input that next() would drop, one slice at a time. Empty when there is none, or at a defect.
  Slice take_skipped();
  Slice take() { return std::move(body_); }

  // True when a command has begun: part of a line, or a line whose body is not complete.
  bool inside_command() const { return state_ != State::line || (!line_done_ && !line_.empty()); }
  // The name of the command whose body is awaited; empty while the line is not complete.
  std::string_view awaited() const { return state_ == State::line ? std::string_view() : command_.name; }
  bool awaiting_size() const { return state_ == State::size; }
  bool awaiting_body() const { return state_ == State::count || state_ == State::body; }
  bool has_input() const { return !front_.empty(); }
  std::vector<Slice> take_rest();  // input behind the command that next() brought last; it leaves the parser
  void clear();                    // drops all input

 private:
  enum class State : std::uint8_t { line, size, count, undecided, body, skip, stuck };
  Step next_line();
  Step next_size();
  Step next_body();
  Step next_skip();
  Step next_count();
  Step next_batch();
  Step refuse_batch();
  void consume(std::uint32_t bytes);  // from front_
  std::uint32_t filled() const { return static_cast<std::uint32_t>(size_) - left_; }
  void gather();  // a chunk for the room there is, with what was gathered before

  State state_ = State::line;
  Slice front_;              // not empty while there is input
  std::vector<Slice> more_;  // behind it
  std::string line_;
  bool line_done_ = false;  // line_ was handed out
  Command command_;
  std::array<std::byte, 4> size_bytes_{};
  std::uint32_t size_filled_ = 0;
  std::int32_t size_ = 0;
  std::uint32_t left_ = 0;  // of the body
  std::uint32_t room_ = 0;  // of its bytes that may be held
  Slice gathered_;          // body that straddles slices, filled up to filled()
  std::byte* fill_ = nullptr;
  Slice body_;
  bool batched_ = false;  // batch_ frames the body, in place of left_
  MpubScanner batch_;
};

}  // namespace rq::nsq
