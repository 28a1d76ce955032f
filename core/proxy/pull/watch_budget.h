// Shares each Broker among the lines. A watch holds a connection at both ends, so there can be only so many. The lines that get
// none take turns polling that Broker, which delays their messages by one round but starves none of them.
//
//  I1 There are at most watches_max watches, and each Broker gets an equal share. So one that has been away finds its share free.
//  I2 After a Broker has refused a watch, it gets as many as it had accepted, and one more for each second since.
//  I3 Turns go in the order of their due times, one each kTurnGapNs. A line that has waited for kRoundNsMax goes sooner, because
//     a Broker stops counting a Channel's workers 30 s after their last request.
//  I4 An urgent poll takes no turn, and waits only for other urgent ones at its Broker.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>

#include "core/base/time.h"

namespace rq::proxy {

class WatchBudget {
 public:
  static constexpr std::int64_t kRoundNsMin = kSecond, kRoundNsMax = 15 * kSecond;  // between two turns of one line
  static constexpr std::int64_t kTurnGapNs = 10 * kMillisecond;
  static constexpr std::uint64_t kTurnsInFlightMax = 4, kUrgentInFlightMax = 64;  // at one Broker
  static constexpr std::uint64_t kPollsInFlightMax = 1'024;                       // urgent ones, at all Brokers together

  struct Poll {
    std::uint64_t line = 0;
    Instant due{};
    bool urgent = false;
  };

  explicit WatchBudget(std::uint64_t watches_max) : watches_max_(watches_max) {}

  void set_brokers(std::span<const std::string> addresses);  // sorted

  // --- watches
  bool take_watch(const std::string& address, Instant now);  // False: the line has to poll.
  void end_watch(const std::string& address);
  void on_watch_refused(const std::string& address, Instant now);  // after its end_watch()

  // --- polls
  void add_poll(const std::string& address, const Poll& poll);
  std::optional<std::pair<std::string, std::uint64_t>> next_poll(Instant now);  // the Broker and the line of one that starts now
  void end_poll(const std::string& address, const Poll& poll);                  // whether or not it has started
  Instant next_deadline() const;

  std::uint64_t watches() const { return watches_; }
  std::uint64_t turns() const { return turns_; }  // polls that stand in for a watch

 private:
  struct Polls {
    std::set<std::pair<Instant, std::uint64_t>> waiting;  // by due time and line
    std::uint64_t in_flight = 0;

    bool empty() const { return waiting.empty() && in_flight == 0; }
  };
  struct Broker {
    std::uint64_t watches = 0;
    std::optional<std::uint64_t> accepted;  // watches at its latest refusal
    Instant refused_at{}, next_turn_at{};
    Polls urgent, turns;
  };

  bool has_urgent_poll(const Broker& broker) const;
  static Instant turn_at(const Broker& broker);

  const std::uint64_t watches_max_;
  std::map<std::string, Broker> brokers_;  // those that are listed or in use
  std::uint64_t listed_ = 1;               // at least
  std::uint64_t watches_ = 0, turns_ = 0, waiting_polls_ = 0;
};

}  // namespace rq::proxy
