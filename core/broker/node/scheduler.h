// Publishes the ticks of the scheduled Topics whose home is this Broker. The body of a tick is its time.
//
// A message's timestamp is never earlier than the tick that it carries, and timestamps never decrease (R09). So the Topic's last
// timestamp tells a start which ticks are stored. Only the time since which each schedule has counted is saved.
//
//  I1 No tick is published at or before a timestamp that the Topic had when its schedule was adopted, or a tick stored since.
//  I2 Of the ticks that are due, only the latest is published. A refused one is tried again until a later one replaces it.
//  I3 A tick is admitted and charged like a client's publish, so drains, stops and disk pressure hold it back or wait for it
//     (R52).
//  I4 Each schedule is in exactly one place: in `by_time_`, `refused_` or `arriving_`, or waiting for the engine's response.
//  I5 A schedule counts from when this Broker first read it as its home, whatever restarts follow.
//  I6 After a move, it counts from where the old home has stopped, and has no tick before that is known.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/byte_budget.h"
#include "core/broker/node/admission.h"
#include "core/config/config.h"
#include "core/declared/schedule.h"
#include "core/queue/api/engine.h"

namespace rq::broker {

struct ScheduleFigures {
  std::uint64_t topics = 0;
  std::uint64_t ticks = 0, skips = 0;  // since the start; one skip can leave out many ticks
  std::uint64_t overdue_seconds = 0;   // of the oldest tick that is due and not stored
};

class Scheduler {
 public:
  static constexpr std::int64_t kRetryNs = kSecond;
  // Thousands of ticks can be due in the same second. They take turns, and leave most publish workers to the clients.
  static constexpr std::uint64_t kPublishesMax = 64;

  Scheduler(io::LogSink& log, const Config& config, queue::Engine& engine, const Gates& gates, ByteBudget& budget,
            BrokerCounters& counters);

  // Call it as soon as the engine is open, because any publish moves the timestamp from which a schedule resumes.
  void begin(Now now) { adopt(now, true); }
  void on_reload(Now now) { adopt(now, false); }  // A new or changed schedule counts from now.

  void settle(Now now);
  void on_done(const queue::PublishDone& done, Now now);
  Instant next_deadline(Now now) const;

  void add_ticks(std::vector<queue::TopicStats>& topics) const;  // the last and next ones, and those that a new home owes
  ScheduleFigures figures(Now now) const;
  void check_invariants() const;

 private:
  // Times are Unix seconds.
  struct Scheduled {
    declared::Schedule schedule;
    std::int64_t stored_through = 0;               // I1
    std::int64_t next = 0;                         // the first tick that is neither stored nor skipped
    storage::SavedSchedule saved{};                // I5
    std::uint64_t publish = 0;                     // its key in `publishes_`; 0 without one
    std::int64_t last_tick = 0, last_skipped = 0;  // since the start; 0 without one
    storage::MessageId last_tick_id = 0;
    std::uint64_t skipped = 0;
  };
  struct Tick {
    std::string topic;
    std::int64_t time = 0;
    std::uint64_t bytes = 0;
  };

  struct Handover {
    std::uint64_t home = 0;
    std::string schedule;
    std::int64_t ticks_after = 0;
  };

  void adopt(Now now, bool resumes);
  std::int64_t counts_since(const declared::Entry& entry, std::int64_t stored_through) const;
  void hand_over(const declared::Entry& entry, const Scheduled* old, bool resumes);
  bool take_over(const std::string& topic, Now now);  // False while the old home may still tick.
  void save();
  void follow_clock_back(std::int64_t now_seconds);
  bool may_publish() const;
  void publish(const std::string& topic, Now now);
  void retry_later(const std::string& topic, const queue::Outcome& outcome, Now now);

  io::LogSink& log_;
  queue::Engine& engine_;
  const Gates& gates_;
  ByteBudget& budget_;
  BrokerCounters& counters_;
  const std::uint64_t node_id_, publishes_max_;

  std::map<std::string, Scheduled, std::less<>> topics_;
  std::set<std::pair<std::int64_t, std::string>> by_time_;  // by `next`
  std::set<std::string> refused_, arriving_;
  std::map<std::string, Handover, std::less<>> handovers_;  // I6
  std::map<std::uint64_t, Tick> publishes_;                 // A reload may have removed or replaced their schedules.
  std::uint64_t last_publish_ = 0, ticks_ = 0, skips_ = 0;
  std::int64_t clock_seconds_ = 0;  // the latest reading of the wall clock
  Instant retry_at_ = Instant::never(), log_refusal_at_{};
  bool logged_zones_ = false;
};

}  // namespace rq::broker
