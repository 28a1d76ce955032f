// Keeps one cluster as its RustQueue says, pass after pass:
//
//   resting -> reading (the RustQueue; Pods, PVCs and StatefulSet, too, before anything disruptive, and the ConfigMaps before
//           their Topics change) -> asking the Brokers -> doing the steps of the plan, one after another -> telling the status
//           and Events -> resting
//
//  I1 Without leading it does nothing; leading that ends in the middle of a pass ends the pass before its next step.
//  I2 A step that failed is followed by none of its plan, but by what after_failure() says. Only a Service whose traffic
//     distribution is refused is first applied again without it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/token_source.h"
#include "core/kube/client.h"
#include "core/operator/broker_history.h"
#include "core/operator/cache.h"
#include "core/operator/interview.h"
#include "core/operator/objects/topic_sources.h"

namespace rq::op {

class Controller {
 public:
  static constexpr std::int64_t kLeastPauseNs = kSecond;    // between two passes that changes ask for
  static constexpr std::int64_t kMissingNs = 10 * kSecond;  // a Pod that is replaced is there again by then

  Controller(io::Host& host, kube::Client& client, Cache& cache, TokenSource& tokens, users::FileParser users_parser,
             declared::FileParser topics_parser, const io::Zones* zones, std::string queue);

  void wake(Now now);  // something changed: the next pass comes soon
  // --- the turn
  void expire(Now now) { interview_.expire(now); }
  bool take(kube::Event& event, Now now);  // false: it belongs to somebody else
  void settle(Now now, bool leads);
  Instant next_deadline() const;
  void stop();
  void finish(Now now) { interview_.settle(now); }  // each turn after stop(), until it is at_rest()
  bool at_rest() const { return interview_.at_rest(); }

  const std::string& queue() const { return queue_; }
  std::uint64_t passes() const { return passes_; }
  std::uint64_t failures() const { return failures_; }
  std::uint64_t topic_merges() const { return topic_sources_.merges(); }
  const std::string& phase() const { return phase_; }
  bool doubts_volumes() const { return doubts_volumes_; }                 // A retained one may hold messages.
  std::optional<bool> external_ready() const { return external_ready_; }  // nothing: external access is off
  const std::string& stall() const { return stall_; }  // the reason of the condition Stalled; empty: it is false
  bool ready() const { return ready_; }
  const std::vector<Pod>& brokers() const { return asked_pods_; }    // of the latest pass
  const std::map<std::string, bool>& down() const { return down_; }  // as in Plan
  bool gone() const { return gone_; }                                // the RustQueue is

 private:
  enum class Stage : std::uint8_t { resting, reading, asking, stepping, telling };

  // What the request in flight asks the API server for. Its response is handled by this alone.
  enum class Asked : std::uint8_t {
    queue,
    stateful_set,
    pods,
    claims,
    config,
    topic_sources,
    unseen,
    broker_refusals,
    proxy_refusals,
    step,
    status,
    event
  };

  void begin(Now now);
  void read_more(Now now);
  // Pods that a controller may not make: it tells that in Events only.
  struct Absence {
    std::optional<Instant> since{};
    std::optional<std::string> refusal{};  // in this pass
  };
  bool ask_for_refusals(const Observation& seen, Now now);
  bool ask_for_refusal(Asked asked, Absence& absence, bool absent, std::string_view kind, const std::string& name, Now now);
  bool find_tokens(const Observation& seen, Now now);
  void ask(Now now);
  void plan(Now now);
  void look_up_unseen(Now now);
  void on_unseen(kube::Event& event, Now now);
  void adopt(Plan plan);
  void step(Now now);
  bool drop_refused_preference(const kube::Failure& failure);
  void step_ended(const std::string& trouble, Now now);
  void tell(Now now);
  void end(Now now);
  void fail(const std::string& why, Now now);
  void start(Asked asked, kube::Request request, Now now);
  void on_answer(kube::Event& event, Now now);
  void on_queue(kube::Event& event, Now now);
  void on_step(kube::Event& event, Now now);
  void on_told(kube::Event& event, Now now);
  void give_up(Now now);  // A read failed, so the pass ends without a plan.
  Observation look(Now now);
  kube::Request event_of(const Event& event, Now now);

  io::Host& host_;
  kube::Client& client_;
  Cache& cache_;
  TokenSource& token_source_;
  const users::FileParser users_parser_;
  const io::Zones* const zones_;
  Interview interview_;
  const std::string queue_;

  Stage stage_ = Stage::resting;
  kube::RequestId request_ = kube::RequestId::none;
  Asked asked_ = Asked::queue;
  std::string uid_;          // of the RustQueue that was known when this pass began
  Json object_;              // the RustQueue of this pass
  std::optional<Json> set_;  // fresh ones
  std::optional<std::vector<Pod>> pods_;
  std::optional<std::vector<Json>> claims_, sources_;
  std::optional<Json> config_;
  std::map<ObjectKey, Json> looked_up_;  // objects that the watches do not show; null: there is none
  std::map<ObjectKey, Json> admitted_;   // the content of each object as the last write left it; kept between passes
  BrokerHistory history_;
  TopicSources topic_sources_;
  Absence absent_brokers_, absent_proxies_;
  std::vector<Pod> asked_pods_;
  std::map<std::string, Answer> answers_;
  std::map<std::string, Tokens> tokens_;  // by Pod
  std::vector<std::string> new_tokens_;
  Plan plan_;
  std::size_t next_step_ = 0, next_event_ = 0;
  bool told_ = false, failing_ = false, fresh_ = false, woken_ = false, gone_ = false, ready_ = false;
  Instant next_at_{}, ended_at_{};
  std::map<std::string, bool> down_;
  bool doubts_volumes_ = false;
  std::optional<bool> external_ready_;
  std::string phase_, stall_, trouble_;  // trouble_: the one that was logged last
  std::uint64_t passes_ = 0, failures_ = 0, events_ = 0;
};

}  // namespace rq::op
