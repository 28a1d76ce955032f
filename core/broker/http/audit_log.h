// The record of who changed something or read message bodies over HTTP, and who was refused.
//
//  I1 A line holds only the route and the arguments that name a target, so a token in a query never reaches the log.
//  I2 The first poll of its kind is logged at once. Its repeats from the same host within kWindowNs become one line with their
//     count. Beyond kPollsMax kinds, each poll is logged.
//  I3 An application may cancel as often as it publishes. Cancels are therefore summarised like polls, whatever their ids, after
//     the first kCancelLines.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "core/broker/http/http_routes.h"
#include "core/io/ports.h"

namespace rq::broker {

class AuditLog {
 public:
  static constexpr std::int64_t kWindowNs = 60 * kSecond;
  static constexpr std::size_t kPollsMax = 256;
  static constexpr std::uint64_t kCancelLines = 10;

  struct Entry {
    std::string request, peer, caller = "token=none";  // `request` and `caller` are log fields.
    std::string ids;                                   // It is a log field too, which a summary of cancels leaves out.
    std::optional<std::uint64_t> cancelled;            // of a cancel: the messages, once for each Channel
    bool reads = false;
    bool polls = false;  // Repeating it changes nothing.
    void add(std::string_view key, std::string_view value);
  };
  static bool covers(Route route);
  static std::unique_ptr<Entry> entry_of(const Routed& routed, std::string peer);

  explicit AuditLog(io::LogSink& log) : log_(log) {}

  void record(const Entry& entry, int status, Instant now);
  void summarise(Instant now);  // the windows that have ended by then

 private:
  struct Poll {
    Instant until;
    std::uint64_t lines = 1, repeats = 0;      // that were logged, and that were not
    std::optional<std::uint64_t> cancelled{};  // by those repeats
  };

  io::LogSink& log_;
  std::map<std::string, Poll> polls_;  // by the fields of their summary
};

}  // namespace rq::broker
