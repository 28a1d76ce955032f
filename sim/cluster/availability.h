// The rule of availability, which holds in every seed. Its only sources are the plan and the injector's record.
//
//  V1 (timing) Once a Broker and the way to it have been free of faults and commands for kSettleNs, publishes succeed within
//     kAnswerNs. A Broker that has just started counts at once, if another one served until then.
//  V2 (timing) A fault elsewhere costs only what meets it. A crash fails the publishes that were on their way to that Broker. A
//     Broker or a way that falls silent costs each producer one connection, and a publish kSilenceNs. A reset fails the
//     publishes that were on their way through that proxy.
//  V3 (timing) Once a Broker and a discovery that reaches it have been free of faults for as long, its messages arrive by the
//     consumers' next lookups.
//  V4 (timing) A proxy without room for a copy refuses a publish that has missed its home, but it learns from that. So a client
//     that keeps trying gets through within kTriesMax refusals by each proxy.
//
// These outages are by design, and the manual's table of faults has them too:
//  - A proxy uses only the Brokers that a discovery lists, and those that it remembers while none answers.
//  - Discovery needs the API server to recognise a Broker that broadcasts an IP address, after either has restarted.
//  - A Gateway remembers no Broker, waits for none to appear, and does not avoid a sick one. It gives up a commit that a
//    throttled volume holds for kSilenceNs.
//  - A Topic with a home needs that Broker, and the same topics file on all of them. An NSQ connection returns to a home that has
//    fallen silent, with the publishes of its other Topics.
//  - A Broker admits nobody while its auth server fails.
//  - The user's own limits refuse publishes: a fence of their Topic, a budget that cannot hold what the producers have on its
//    way, and two heartbeat intervals for one publish.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "sim/cluster/excuses.h"
#include "sim/cluster/load.h"
#include "sim/cluster/plan.h"

namespace rq::sim::cluster {

class Availability {
 public:
  static constexpr std::int64_t kSettleNs = 15 * kSecond, kAnswerNs = 10 * kSecond, kSilenceNs = 15 * kSecond;
  static constexpr std::int64_t kListedNs = 8 * kSecond;  // By then the proxies know of a Broker that has started.
  static constexpr std::int64_t kLargeCommitNs = 13 * kSecond;
  static constexpr std::int64_t kTriesMax = 3;
  static constexpr std::int64_t kTickNs = 500 * kMillisecond;

  Availability(const Plan& plan, const Load& load, Recorder& recorder)
      : absences(recorder, "absent"), faults(recorder, "troubled"), plan_(plan), load_(load) {}

  // --- the injector's record
  Excuses absences;  // Programs that are down or drained.
  Excuses faults;    // Brokers and ways that are silent or fail, and "api", "auth", "volumes" and reset connections.
  std::set<std::string, std::less<>> fenced_topics;
  static constexpr const char* kTopicsFiles = "the topics file";  // It is troubled while the Brokers' copies may differ.
  void set_home(const std::string& topic, std::uint64_t broker);
  void on_reset(std::string_view one, std::string_view other, Instant now);  // of a connection between these processes
  void on_fault(const std::string& part, Instant from, Instant until = Instant::never());  // of a Broker or a way
  // `connected` says whether a client had a connection to that Broker. The proxies must know of the crash by `noticed_by`.
  void on_crash(const std::function<bool(const std::string& client_id)>& connected, Instant noticed_by);

  // --- what the clients see
  struct Publish {
    std::string producer;
    std::optional<std::uint64_t> proxy;  // None: it may have used any.
    Instant sent_at;
    std::string_view error{};       // Empty: it succeeded.
    bool refused = false;           // The error proves that it is not stored.
    std::string_view topic{};       // Empty: the error concerns no particular publish.
    bool shares_connection = true;  // with the producer's other publishes
  };
  void add_client_id(const std::string& producer) { client_ids_.insert(producer); }  // Brokers know it by that name.
  void on_result(const Publish& publish, Instant now);
  void on_first_delivery(std::uint64_t broker, Instant acknowledged_at, Instant now);

  void tick(Instant now, bool publishing);
  bool lists(std::uint64_t discovery, std::uint64_t broker, Instant from, Instant until) const;  // Nothing keeps it from that.
  bool reaches(std::uint64_t proxy, std::uint64_t broker, Instant from, Instant until) const;    // likewise
  bool any_fault_behind(std::uint64_t proxy, Instant from, Instant until) const;
  bool any_proxy_troubled(Instant from, Instant until) const;

  const std::string& finding() const { return finding_; }
  std::int64_t ticks = 0, demanding_ticks = 0;  // for each proxy, while the producers publish

 private:
  struct Fault {
    std::string part;
    Instant until;
    std::map<std::string, std::vector<Fault*>> victims{};  // each with all faults that could explain its error
  };
  struct Crash {
    Instant noticed_by;
    std::set<std::string> spared;
  };
  using Pair = std::pair<std::uint64_t, std::uint64_t>;

  bool clear(const std::string& part, Instant from, Instant until) const;
  bool api_answers(std::uint64_t discovery, Instant from, Instant until) const;
  bool is_told(std::uint64_t proxy, std::uint64_t broker, Instant from, Instant until) const;
  bool is_told_nothing(std::uint64_t proxy, Instant now) const;
  bool remembers(std::uint64_t proxy, std::uint64_t broker, Instant from, Instant until) const;
  bool demands(std::uint64_t proxy, Instant sent_at, Instant now) const;
  bool lacks_a_home(const Publish& publish, std::uint64_t proxy, Instant now) const;
  bool reaches_home(const Publish& publish, std::uint64_t proxy, Instant now) const;
  void count_try(const Publish& publish, Instant now);
  bool lacks_room_for_copies(Load::Sum load) const;
  bool met_a_limit(const Publish& publish, Instant now) const;
  bool may_exceed_a_budget(std::uint64_t proxy, Instant sent_at, Instant now, bool throttled, Load::Sum more = {}) const;
  bool met_a_reset(std::uint64_t proxy, Instant sent_at, Instant now) const;
  bool met_a_crash(const Publish& publish) const;
  std::vector<Fault*> faults_in_its_time(const Publish& publish, Instant now);
  static bool charge(const std::string& victim, const std::vector<Fault*>& suspects, std::set<const Fault*> taken = {});

  const Plan& plan_;
  const Load& load_;
  std::deque<Fault> each_fault_;
  std::vector<Crash> crashes_;
  std::set<std::string> client_ids_;
  std::map<std::string, std::uint64_t, std::less<>> homes_;  // by Topic
  std::set<std::uint64_t> ever_homes_;
  struct Tries {
    std::int64_t count = 0;
    Instant refused_at{};
  };
  std::map<std::pair<std::string, std::string>, Tries> tries_;  // by producer and Topic, since its last success
  std::map<Pair, Instant> told_at_, vouched_at_;                // the last time, by a proxy or a discovery and a Broker
  std::map<std::uint64_t, Instant> heard_at_;                   // when a proxy could last have had any list
  std::map<std::uint64_t, Instant> delivered_;                  // What a Broker acknowledged before this must have arrived.
  std::string finding_;
};

}  // namespace rq::sim::cluster
