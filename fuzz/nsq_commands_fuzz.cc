// The command parser: any bytes in any pieces give the same steps, and never more memory than was admitted.
#include <array>
#include <cstdint>
#include <string>

#include "core/base/check.h"
#include "core/base/hash.h"
#include "core/base/hex.h"
#include "core/nsq/command_parser.h"
#include "core/nsq/mpub.h"
#include "core/nsq/numbers.h"

namespace {

constexpr std::int32_t kBodyMax = 100'000;

void add_line(rq::Hasher& hasher, const rq::nsq::Command& command) {
  hasher.add(command.name);
  hasher.add(std::uint64_t{command.param_count});
  for (std::uint32_t i = 0; i < command.param_count && i < command.params.size(); ++i) {
    hasher.add(command.params[i]);
    hasher.add(rq::nsq::parse_number(command.params[i]).value_or(1));
  }
}

// Small pieces never hold a whole FIN, so the short cut is held against the long way.
void take_finishes(rq::nsq::CommandParser& parser, rq::Hasher& hasher) {
  std::array<std::uint64_t, 3> ids{};
  const std::size_t count = parser.peek_finishes(ids);
  for (std::size_t i = 0; i < count; ++i) {
    hasher.add(static_cast<std::uint64_t>(rq::nsq::CommandParser::Step::line));
    add_line(hasher, rq::nsq::split_line("FIN " + rq::hex16(ids[i])));
  }
  parser.skip_finishes(count);
}

// Runs a stream in pieces of `piece` bytes (0: whole) and returns a hash of every step.
std::uint64_t run(std::string_view stream, std::size_t piece) {
  using Step = rq::nsq::CommandParser::Step;
  rq::nsq::CommandParser parser;
  rq::Hasher hasher;
  bool skip = false, in_steps = false, batch = false;
  while (!stream.empty()) {
    const std::string_view part = stream.substr(0, piece == 0 ? stream.size() : piece);
    stream.remove_prefix(part.size());
    parser.push(rq::Slice::copy_of(rq::bytes_of(part)));
    for (bool more = true; more;) {
      take_finishes(parser, hasher);
      const Step step = parser.next();
      if (step == Step::need_more) break;
      if (step == Step::room) {  // when depends on how the stream is cut
        parser.more_room(parser.room_wanted());
        continue;
      }
      hasher.add(static_cast<std::uint64_t>(step));
      switch (step) {
        case Step::line: {
          const rq::nsq::Command& command = parser.command();
          add_line(hasher, command);
          skip = command.name.ends_with("SKIP");
          batch = command.name.starts_with('M');
          in_steps = command.name == "DPUB";
          if (skip || command.name.ends_with("PUB")) parser.expect_size();
          break;
        }
        case Step::size:
          hasher.add(static_cast<std::uint64_t>(parser.size()));
          if (parser.size() <= 0 || parser.size() > kBodyMax) return hasher.value;
          if (batch) {
            parser.frame_batch({1'000, 5'000, kBodyMax});
          } else if (skip) {
            parser.skip_body();
          } else {
            parser.take_body(in_steps ? 1 : static_cast<std::uint32_t>(parser.size()));
          }
          break;
        case Step::count:
          skip ? parser.skip_body() : parser.take_body();
          break;
        case Step::bad_batch:
          hasher.add(parser.batch().error());
          break;
        case Step::body: {
          const rq::Slice body = parser.take();
          hasher.add(body.bytes());
          if (!batch) break;
          for (const rq::Slice& message : rq::nsq::mpub_messages(body, parser.batch().count())) hasher.add(message.bytes());
          break;
        }
        default:
          break;
      }
    }
  }
  return hasher.value;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const std::string_view stream(reinterpret_cast<const char*>(data) + 1, size - 1);
  const std::uint64_t whole = run(stream, 0);
  RQ_CHECK(run(stream, 1 + data[0] % 40) == whole);
  return 0;
}
