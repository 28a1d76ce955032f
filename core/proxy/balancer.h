// Chooses the Broker for each NSQ connection and each HTTP request. Both ports report what came of it, and the balancer combines
// that with discovery's lists and its own checks. It avoids a Broker in two ways:
//
//   backoff           a refusal or a failed connection -> 0.5 to 8 s, for that port alone, since the other may work
//   outlier ejection  slow or timed out -> ejected for both ports -> half-open: one publish -> well, or ejected for twice as long
//
//  I1 Sickness is relative. A Broker is avoided only while a publisher is in a better state, so the pool is never emptied.
//  I2 A waiting publish is given up early only while another Broker serves, and not while its own commits something large.
//  I3 At most a third of the publishers, or one, are ejected as slow, the slowest first. Nobody is moved to another slow one.
//  I4 A Topic at its size limit counts against that pair of Broker and Topic, never against the Broker. A refusal
//     that names a Topic's home counts against nobody.
//  I5 Without Outliers::eject every Broker is well, and only backoff applies.
//  I6 A connection that moves has two leases for a while, and counts for the balance only at the Broker that it goes to.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/io/ports.h"
#include "core/proxy/broker_info.h"
#include "core/proxy/full_topics.h"
#include "core/proxy/homes.h"
#include "core/proxy/latencies.h"
#include "core/proxy/leases.h"
#include "core/proxy/port.h"
#include "core/wire/proxy_status.h"

namespace rq::proxy {

class Balancer {
 public:
  using Broker = wire::Producer;
  enum class Outliers : std::uint8_t { ignore, eject };
  // From the best to the worst. A Broker stays stalled for a while after its disk is back, so when all are stalled, those whose
  // disk still hangs while another's works are set apart as hung.
  enum class State : std::uint8_t { well, slow, timed_out, stalled, hung, unreachable };

  static constexpr std::int64_t kSuspectNs = 2 * kSecond, kGiveUpNs = 10 * kSecond;  // of a publish without progress
  static constexpr std::int64_t kCheckNs = 2 * kSecond;  // the period and the timeout of a Broker's checks

  Balancer(io::LogSink& log, const Random& random, const Inventory& inventory, Outliers outliers)
      : log_(log), ties_(random.split("proxy.ties")), inventory_(inventory), ejects_(outliers == Outliers::eject) {}

  // --- the turn
  void take_lists(Instant now);  // after each round of the inventory
  void expire(Instant now);
  Instant next_deadline() const { return records_.empty() ? Instant::never() : second_ends_; }
  bool take_change() { return std::exchange(changed_, false); }  // of the lists, or of a Verdict
  std::vector<Broker> take_checks() { return std::exchange(checks_, {}); }
  void check_invariants() const;

  // --- choosing
  // What will do if no better Broker remains. Each excludes what the one before it does.
  enum class Need : std::uint8_t {
    any,
    responsive,  // none that may hang, because a rejection is better than that
    promising,   // none in backoff
    healthy,     // none that is slow
  };
  struct Wish {
    Need need = Need::any;
    std::span<const Broker> excluded{};
    std::string_view topic{};  // A Broker on which it is not full is preferred.
    bool needs_room = false;   // No other will do.
    bool publishes = true;     // Otherwise a draining Broker will do, but none that discovery has lost.
    std::uint64_t home = 0;    // Only the Broker with this node ID will do.
  };
  struct Choice {
    Broker broker;
    std::uint32_t load = 0;  // its leases on that port
    bool last = false;       // No other is as good.
  };
  std::optional<Choice> choose(Port port, const Wish& wish, Instant now);  // the least loaded of the best
  // The Broker that a new publish has to try. `current` is that of its connection, if it has one.
  std::optional<Broker> take_trial(std::uint64_t bytes, const Broker* current, Instant now);
  std::vector<Broker> no_better_than(const Broker& broker) const;  // for a connection that moves to spread the load

  Homes& homes() { return homes_; }
  Leases& leases(Port port) { return leases_[index(port)]; }
  Leases& leaving() { return leaving_; }  // the connections that are moving away from a Broker
  Leases& tunnels() { return tunnels_; }  // Nobody can see whether a tunnel waits, so its Broker is checked all the time.

  // --- outcomes
  struct Publish {
    std::string_view topic;
    std::uint64_t bytes = 0;
    Instant sent_at;
  };
  struct Pipeline {  // one for each connection that pipelines its publishes
    Instant large_stored_at;
  };
  void on_stored(Port port, const Broker& broker, const Publish& publish, Instant now, Pipeline* pipeline = nullptr);
  void on_topic_full(const Broker& broker, std::string_view topic, Instant now) { full_topics_.note(topic, broker, now); }
  void on_failure(Port port, const Broker& broker, std::string_view cause, Instant now);  // a rejection, too
  void on_home_not_dialled(const Broker& broker, Instant now);                            // after on_failure()
  void on_timeout(const Broker& broker, std::string_view cause, Instant now);
  void suspect(const Broker& broker);  // asks for a check
  void on_check_answered(const Broker& broker, const BrokerInfo& info, Instant now);
  void on_check_failed(const Broker& broker, std::string_view cause, Instant now);

  // --- verdicts
  struct Patience {
    bool hopeless = false;  // The publish waits only for kGiveUpNs.
    Instant at_least;       // The Broker may need until then for what it commits.
  };
  Patience on_waiting(Port port, const Broker& broker, const Publish& publish);  // every second, from kSuspectNs on
  struct Verdict {
    bool departed = false;  // Discovery no longer names it, and names another.
    bool repels = false;    // It is sick, and the connections that can move should.
    bool stalled = false, ends_tunnels = false;
    bool operator==(const Verdict&) const = default;
  };
  Verdict verdict_on(const Broker& broker) const;
  bool may_hang(const Broker& broker) const;

  // --- reports
  const std::string& name_of(const Broker& broker) const { return inventory_.name_of(broker); }
  const Inventory& inventory() const { return inventory_; }
  std::size_t usable() const { return usable_; }  // publishers that are not known to be unreachable
  std::size_t reachable() const;                  // likewise, but also those that take no publishes
  std::uint64_t backoffs() const { return backoffs_; }
  std::uint32_t connections_to(std::uint64_t node_id) const { return leases_[index(Port::tcp)].of_node(node_id); }
  std::optional<wire::AvoidedBroker> report(const Broker& broker, Instant now) const;

 private:
  // What each State means. New traffic goes to the lowest rank. A Broker is doubtful in backoff, or if the discoveries disagree.
  struct Consequences {
    const char* name;
    int rank, doubtful_rank;
    bool may_hang;  // Its publishes are given up early, and it gets no retry after an overload.
    bool serves;    // Those of other Brokers are given up early for its sake, and its ejection can end.
  };
  static constexpr Consequences kConsequences[] = {
      {"well", 0, 2, false, true},           //
      {"slow", 1, 3, false, true},           //
      {"timed_out", 4, 5, true, true},       //
      {"stalled", 6, 7, true, false},        //
      {"stalled", 8, 9, true, false},        //
      {"unreachable", 10, 11, true, false},  //
  };

  static constexpr std::uint64_t kSmallBytes = 64 * 1024;  // The time of a larger publish says little about its Broker.

  struct Pause {
    std::string cause;
    std::int64_t length_ns = 0;
    Instant until;
  };
  struct PauseRule {
    std::int64_t first_ns, longest_ns, relapse_ns;  // A pause doubles if it begins so soon after the last one.
  };
  static constexpr PauseRule kBackoff{500 * kMillisecond, 8 * kSecond, 60 * kSecond};
  static constexpr PauseRule kEjection{30 * kSecond, 300 * kSecond, 300 * kSecond};

  struct Ejection : Pause {
    State state = State::well;  // well: it is over, and only its length is remembered
    std::int64_t took_ns = 0;   // by a publish, if it is slow
    Instant tried_at = Instant::never();
  };
  struct Checked {
    bool wanted = true, running = false;
    bool ever_answered = false;  // Otherwise a firewall may admit only its NSQ port.
    bool answered_since_timeout = false;
    bool hangs_longer = false;  // Its disk still hung at a moment when that of another stalled Broker seemed to be back.
    Instant next_at, began, failing_since;
    std::uint32_t failures = 0;
    std::string failure = "discovery has lost it";
    std::optional<std::uint64_t> stalled_ms;
  };
  struct Listing {
    bool listed = false, named = false, publisher = false, disputed = false, stalled = false;
    bool spare = false;  // It counts as named, and as a publisher, while it passes its checks.
    bool operator==(const Listing&) const = default;
  };
  struct Record {
    Broker broker;
    Listing listing;
    Checked checked;
    std::array<Pause, 2> backoff;  // by Port
    Instant dial_home_at;          // Until then no connection moves there for a Topic's sake.
    Ejection ejection;
    Latencies latencies;
    std::set<std::string, std::less<>> slow_topics;  // They have had a slow publish there.
    Instant storing_until, committing_until, compared_until;
    bool lags = false;  // It looks slow, and is not ejected for that.
    State state = State::well;
    Verdict verdict;

    const Consequences& is() const { return kConsequences[static_cast<std::size_t>(state)]; }
    bool is_stalled() const { return state == State::stalled || state == State::hung; }
    bool has_hung_for(std::int64_t ns) const { return std::cmp_greater_equal(checked.stalled_ms.value_or(0), ns / kMillisecond); }
    bool in_backoff(Port port, Instant now) const { return now < backoff[index(port)].until; }
  };

  // balancer.cc: the choice, and backoff
  static std::size_t index(Port port) { return static_cast<std::size_t>(port); }
  const Record* find(const Broker& broker) const;
  Record* find(const Broker& broker) { return const_cast<Record*>(std::as_const(*this).find(broker)); }
  bool meets(const Record& record, Port port, const Wish& wish, Instant now) const;
  static void begin_pause(Pause& pause, const PauseRule& rule, std::string_view cause, Instant now);

  // balancer_health.cc: the lists, the checks, and the state that follows from them
  Record* another(const Broker& broker, bool (*is_fit)(const Record&));  // a publisher
  void plan_check(Record& record, Instant now);
  bool is_remembered(const Record& record) const { return inventory_.stale() || record.listing.spare; }
  State diagnose(const Record& record) const;
  static std::string_view cause_of(const Record& record);
  static void allow_for(Record& record, std::uint64_t bytes, Instant since);
  static bool may_hang(Port port, const Record& record);
  bool is_hopeless(Port port, const Broker& broker);
  void judge(Instant now);

  // balancer_ejections.cc
  void eject(Record& record, State state, std::string_view cause, Instant now);
  void eject_as_slow(Record& record, std::int64_t took_ns, std::int64_t fastest_ns, Instant now);
  static void readmit(Record& record);
  std::size_t slow_max() const;
  void review_ejections(Instant now);
  void conclude_trial(Record& record, std::int64_t took_ns, Instant now);
  std::optional<std::int64_t> fastest_other(const Record& record, Instant since, Instant now) const;

  io::LogSink& log_;
  Random ties_;
  const Inventory& inventory_;
  const bool ejects_;
  std::vector<Record> records_;   // in the order of the inventory
  std::array<Leases, 2> leases_;  // by Port
  Leases leaving_, tunnels_;
  FullTopics full_topics_;
  Homes homes_;
  std::vector<Broker> checks_;
  std::optional<Broker> incomparable_;  // It takes long, and no other Broker has publishes to compare with.
  Instant second_ends_, compare_at_;
  State best_ = State::well;  // of the publishers
  std::size_t usable_ = 0;
  std::uint64_t turn_ = 0, backoffs_ = 0;
  bool all_well_ = true, has_publishers_ = false, changed_ = false;
};

}  // namespace rq::proxy
