// Log lines on a file descriptor: text or JSON, one event a line. Lines are collected until the end of a
// turn and then handed to a thread that writes them; what it cannot take is counted, and the count is a line of its own.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "core/base/log_throttle.h"
#include "core/io/ports.h"
#include "io/real/log_writer.h"

namespace rq::real {

enum class LogFormat : std::uint8_t { text, json, nsqd };  // The last begins with LogOptions::prefix and the local time.

// RUST_LOG: "level" or "program=level,..."; the last part that concerns this program wins. Missing or malformed: info. "off" and
// other programs: see the cases in tests/io/log_sink_test.cc.
struct LogFilter {
  std::optional<io::Level> least = io::Level::info;  // none: off
  static LogFilter parse(std::string_view text, std::string_view program);
  bool passes(io::Level level) const { return least && level >= *least; }
};

struct LogOptions {
  std::string program = "rustqueue";  // who speaks: the target of each line
  LogFilter filter{};
  LogFormat format = LogFormat::text;
  int fd = 1;
  std::string prefix{};
};

// One line with its line feed. `fields` is "key=value key=\"quoted value\"". A `sentence` says the same for people. It stands in
// place of the fields in the text form, and beside them, as `detail`, in JSON.
std::string format_line(const LogOptions& options, WallTime at, io::Level level, std::string_view event, std::string_view fields,
                        std::string_view sentence = {});

// A line as nsqd writes it, where `level` is one of its words, such as FATAL.
std::string nsqd_line(std::string_view prefix, WallTime at, std::string_view level, std::string_view text);

// Belongs to one thread, but for emergency().
class StdoutLog final : public io::LogSink {
 public:
  StdoutLog(const io::Clock& clock, LogOptions options, std::size_t queue_bytes_max = LogWriter::kQueueBytesMax)
      : clock_(clock), options_(std::move(options)), writer_(options_.fd, queue_bytes_max) {}
  ~StdoutLog() { flush(); }
  // Errors always pass; of other events as many as LogThrottle admits.
  void log(io::Level level, std::string_view event, std::string_view fields) override;
  void set_least(std::optional<io::Level> least) override { options_.filter.least = least; }
  std::optional<io::Level> least() const override { return options_.filter.least; }
  void flush();   // hands over what was logged since the last one; never waits
  void finish();  // flush(), and waits until it is written, at most LogWriter::kLastWait
  // Before the process aborts, on whatever thread: finish() on the owner's, else waits for what was handed over.
  void emergency();
  std::uint64_t dropped() { return refused_ + writer_.lost(); }  // lines for which there was no room, here or at the other end

 private:
  void append(io::Level level, std::string_view event, std::string_view fields);
  void report_left_out();

  const io::Clock& clock_;
  LogOptions options_;
  LogThrottle throttle_;
  std::string buffer_;
  std::uint64_t lines_ = 0;    // in buffer_
  std::uint64_t refused_ = 0;  // lines that the writer did not take
  std::uint64_t told_ = 0;     // of dropped(), in a line that was taken
  const std::thread::id owner_ = std::this_thread::get_id();
  LogWriter writer_;
};

}  // namespace rq::real
