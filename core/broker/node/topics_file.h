// Reads the topics file before the data directory is opened, and again every second.
//
//  I1 An invalid file refuses a start. Later it is reported and ignored, so the last valid one stays in force.
//  I2 A change takes effect when two readings in a row agree. An editor that truncates the file before it writes would otherwise
//     remove every limit.
//  I3 A missing file is an empty one, because an older operator removes it from the ConfigMap.
//  I4 A worker thread parses the file, so a large one does not hold up the event loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/base/crc32c.h"
#include "core/declared/document.h"
#include "core/io/file_read.h"
#include "core/queue/api/engine.h"

namespace rq::broker {

class TopicsFile {
 public:
  static constexpr std::int64_t kPeriodNs = kSecond;

  TopicsFile(io::Host& host, std::optional<std::string> path, declared::FileParser parser, queue::Engine& engine,
             std::uint64_t topics_max, std::uint64_t feature_level);
  TopicsFile(const TopicsFile&) = delete;

  void begin() { next_at_ = path_ ? Instant{} : Instant::never(); }
  void end() { next_at_ = Instant::never(); }
  void settle(Now now);
  Instant next_deadline() const { return op_.in_flight ? Instant::never() : next_at_; }

  bool known() const { return !path_ || judged_; }                // A first reading has been judged, well or badly.
  const std::string& error() const { return error_; }             // why the latest content is not in force
  const std::string& doubt() const { return doubt_; }             // the first warning about the content in force
  std::optional<std::int64_t> crc32c() const { return crc32c_; }  // of the content in force

 private:
  struct Reading {
    std::string content, failure;
    bool missing = false;
    bool operator==(const Reading&) const = default;
  };
  void on_op(io::Op& op);
  void take_reading();
  void take_parsed();
  void reject(const std::string& reason);
  static void parse(void* self) noexcept;

  io::Host& host_;
  const std::optional<std::string> path_;
  const declared::FileParser parser_;
  queue::Engine& engine_;
  const std::uint64_t topics_max_;
  const std::uint64_t feature_level_;
  io::Op op_;
  io::FileRead file_;
  Instant next_at_ = Instant::never();
  Reading latest_;
  bool judged_ = false, latest_judged_ = false, parsing_ = false;
  declared::Parsed parsed_;
  std::string error_, doubt_;
  std::optional<std::int64_t> crc32c_;
};

std::string topics_file_too_large();
// Adds a warning if the file names more Topics than the Broker may have.
void warn_of_excess(declared::Document& document, std::uint64_t topics_max);

}  // namespace rq::broker
