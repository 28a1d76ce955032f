// Which Brokers are sick, judged from discovery's lists, the proxy's own checks and the publishes of both ports. health.cc has
// the verdicts, and health_pauses.cc the life of a pause:
//
//   well -> paused (slow, or timed out) -> one publish tests it -> well, or paused for twice as long
//
//  I1 Sickness is relative. A Broker is avoided only while a publisher is in a better state, so the pool is never emptied.
//  I2 A waiting publish is given up early only while another Broker serves. Otherwise waiting is its best chance.
//  I3 At most a third of the publishers, or one, are paused as slow.
//  I4 A Broker that it was not told of is well. The Gateway tells it of none, and so keeps its own rules.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/io/ports.h"
#include "core/proxy/inventory.h"
#include "core/proxy/latencies.h"
#include "core/proxy/leases.h"
#include "core/wire/proxy_status.h"

namespace rq::proxy {

class Health {
 public:
  enum class State : std::uint8_t { well, slow, timed_out, stalled, unreachable };  // from the best to the worst

  static constexpr std::int64_t kSuspectNs = 2 * kSecond, kGiveUpNs = 10 * kSecond;  // of a publish without progress
  static constexpr std::int64_t kSlowNs = 20 * kMillisecond, kSlowFactor = 5;
  static constexpr std::uint64_t kSmallBytes = 64 * 1024;  // The time of a larger publish says little about its Broker.
  static constexpr std::int64_t kFirstPauseNs = 30 * kSecond, kLongestPauseNs = 300 * kSecond;
  static constexpr std::int64_t kTestNs = 15 * kSecond;  // the wait for a publish to test with, and then for its answer
  static constexpr std::int64_t kCheckNs = 2 * kSecond;  // the period and the timeout of a Broker's checks
  static constexpr std::uint32_t kFailedChecksMin = 2;   // in a row, until it is unreachable

  explicit Health(io::LogSink& log) : log_(log) {}

  // --- the turn
  void set_brokers(const Inventory& inventory, Instant now);
  void expire(Instant now);
  Instant next_deadline() const { return records_.empty() ? Instant::never() : second_ends_; }
  bool take_change() { return std::exchange(changed_, false); }  // of repels() or ends_tunnels()

  // --- what the ports observe
  // The Topic matters only if the publish has taken longer than kSlowNs.
  void on_stored(const wire::Producer& broker, std::optional<Instant> small_sent_at, Instant now, std::string_view topic = {});
  void on_timeout(const wire::Producer& broker, std::string_view cause, Instant now);
  void suspect(const wire::Producer& broker);  // asks for a check
  // Nobody can see whether a tunnel waits, so its Broker is checked all the time.
  void add_tunnel(const wire::Producer& broker) { tunnels_.take({broker}); }
  void remove_tunnel(const wire::Producer& broker) { tunnels_.give(broker); }

  // --- checks
  std::vector<wire::Producer> take_checks() { return std::exchange(checks_, {}); }
  void on_check_answered(const wire::Producer& broker, std::optional<std::uint64_t> stalled_ms, Instant now);
  void on_check_failed(const wire::Producer& broker, std::string_view cause, Instant now);

  // --- verdicts
  State state_of(const wire::Producer& broker) const;
  bool avoids(const wire::Producer& broker) const { return state_of(broker) > best_; }
  bool repels(const wire::Producer& broker) const;  // Its plain connections should move.
  bool ends_tunnels(const wire::Producer& broker) const;
  bool gives_up_on(const wire::Producer& broker) const;  // Its publishes wait only for kGiveUpNs.
  // The Broker that the caller's next small publish has to go to. `current` is that of its connection, if it has one.
  std::optional<wire::Producer> take_test(const wire::Producer* current, Instant now);

  std::size_t unreachable_publishers() const { return unreachable_; }
  std::optional<wire::AvoidedBroker> report(const wire::Producer& broker, Instant now) const;  // only the reason's fields

 private:
  struct Pause {
    State state = State::well;  // well: it is over, and only its length is remembered
    std::string cause;
    std::int64_t length_ns = 0;
    Instant until, tested_at = Instant::never();
  };
  struct Checked {
    bool wanted = true, running = false;
    bool ever_answered = false;  // Otherwise a firewall may admit only its NSQ port.
    Instant next_at, began, failing_since;
    std::uint32_t failures = 0;
    std::string failure;
    std::optional<std::uint64_t> stalled_ms;
  };
  struct Record {
    wire::Producer broker;
    bool publisher = false, named = false, listed_as_stalled = false;
    Checked checked;
    Pause pause;
    Latencies latencies;
    std::set<std::string, std::less<>> slow_topics;  // They have had a slow publish there.
    Instant storing_until;
    State state = State::well;
    bool repels = false, ends_tunnels = false;
  };

  // health.cc
  const Record* find(const wire::Producer& broker) const;
  Record* find(const wire::Producer& broker);
  const Record* another(const wire::Producer& broker, State at_worst) const;  // a publisher
  void plan_check(Record& record, Instant now);
  State diagnose(const Record& record) const;
  static std::string_view cause_of(const Record& record);
  void judge(Instant now);
  void log_state(const Record& record) const;

  // health_pauses.cc
  void begin_pause(Record& record, State state, std::string cause, Instant now);
  void review_pauses(Instant now);
  bool pause_if_slow(Record& record, Instant now);
  void conclude_test(Record& record, std::int64_t took_ns, Instant now);
  std::optional<std::int64_t> median_of_others(const Record& record, Instant since) const;

  io::LogSink& log_;
  std::vector<Record> records_;
  Leases tunnels_;
  std::vector<wire::Producer> checks_;
  std::optional<wire::Producer> incomparable_;  // It takes long, and no other Broker has publishes to compare with.
  Instant second_ends_, compare_at_;
  State best_ = State::well;  // of the publishers
  std::size_t unreachable_ = 0;
  bool all_well_ = true, stale_ = false, changed_ = false;
};

}  // namespace rq::proxy
