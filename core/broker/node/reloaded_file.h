// A file that the Broker reads before it opens the data directory, and again every second.
//
//  I1 An invalid file refuses a start. Later it is reported and ignored, so the last valid one stays in force.
//  I2 A change takes effect when two readings in a row agree, because an editor may truncate the file before it writes.
//  I3 A worker thread parses the file, so a large one does not hold up the event loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/broker/node/directory_read.h"
#include "core/io/file_read.h"

namespace rq::broker {

class ReloadedFile {
 public:
  static constexpr std::int64_t kPeriodNs = kSecond;

  ReloadedFile(const ReloadedFile&) = delete;

  void begin() { next_at_ = path_.empty() ? Instant::never() : Instant{}; }
  void end() { next_at_ = Instant::never(); }
  void settle(Now now);
  Instant next_deadline() const { return op_.in_flight ? Instant::never() : next_at_; }

  bool known() const { return path_.empty() || judged_; }         // A first reading has been judged, well or badly.
  const std::string& error() const { return error_; }             // why the latest content is not in force
  std::optional<std::int64_t> crc32c() const { return crc32c_; }  // of the content in force

 protected:
  // `kind` is a literal, such as "topics file". An empty `path` means that none is configured.
  ReloadedFile(io::Host& host, std::string_view kind, std::string path, std::uint64_t bytes_max);
  ~ReloadedFile() = default;

  virtual void parse(std::string_view content) = 0;  // runs on a worker
  virtual std::string apply(bool missing) = 0;       // returns why the parsed content is invalid, or an empty string
  virtual void log_invalid() = 0;
  virtual void begin_directory(std::optional<DirectoryRead>&) const {}  // Only the topics file may be a directory.
  bool ended() const { return next_at_ == Instant::never(); }

  io::Host& host_;
  const std::string path_;

 private:
  struct Reading {
    std::string content, failure;
    bool missing = false;
    bool operator==(const Reading&) const = default;
  };
  void on_op(io::Op& op);
  void on_file();
  void on_directory();
  void take_reading(Reading reading);
  void judge(const std::string& defect);
  static void run_parser(void* self) noexcept;

  const std::string_view kind_;
  const std::uint64_t bytes_max_;
  io::Op op_;
  io::FileRead file_;
  std::optional<DirectoryRead> directory_;  // while one is being read
  Instant next_at_ = Instant::never();
  Reading latest_;
  bool judged_ = false, latest_judged_ = false, parsing_ = false;
  std::string error_;
  std::optional<std::int64_t> crc32c_;
};

}  // namespace rq::broker
