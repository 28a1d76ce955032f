// Changes Topics and Channels on all their Brokers, on behalf of people, and remembers in Kubernetes what it does:
//
//   preview() -> a token for exactly that change -> apply(): it stands in an object from now on, and people have their answer
//   take() after each round over the Brokers: the next owner of each operation is asked, and what clients did is taken over
//
//  I1 One thing at a time is written or asked, so what a decision was made from holds until it is made.
//  I2 Whatever this program does may be its last: an operation goes on from its object, under the same name at each Broker.
//  I3 Nothing is decided on a round that is old or not complete.
//  I4 Nothing is decided while it is unknown whether Kubernetes recorded a person's change: the watch may lag behind it.
//  I5 An empty takes its tails from a round that began after it was ordered, so it removes all that was published before.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/admin/broker_client.h"
#include "core/kube/client.h"
#include "core/manage/adoption.h"
#include "core/manage/fences.h"
#include "core/manage/operation.h"
#include "core/manage/rules.h"
#include "core/manage/sessions.h"

namespace rq::manage {

struct Options {
  kube::Config kube;
  std::string queue;      // name of the RustQueue object
  std::string discovery;  // "host:port" of the registry that new Topics are found in
  std::int64_t tombstone_ns = 600 * kSecond;
  std::int64_t stale_ns = 8 * kSecond;  // of a round
};

class Manager {
 public:
  static constexpr std::int64_t kConnectNs = 500 * kMillisecond, kAskNs = 15 * kSecond, kProbeNs = 1'500 * kMillisecond;
  static constexpr std::size_t kAdoptedAtOnce = 64, kWaitingMax = 64;

  Manager(io::Host& host, Sessions& sessions, Options options);

  // --- rounds
  void start(Now now);
  void begin_round();  // asks the registry how it is
  bool probing() const { return probing_; }
  const Fences* fences() const { return fences_.serial == 0 ? nullptr : &fences_; }  // null: they are not known yet
  const std::string& registry_trouble() const { return registry_trouble_; }          // of this round; empty: it is well
  bool fresh() const {
    return adoption_trouble_.empty() && records_.known() && records_.trouble().empty();
  }                                     // objects say what there is
  std::optional<Listed> take_listed();  // what the page shows, when it changed
  void take(Seen seen, std::string_view queue_uid, std::string_view token, Now now);
  bool needs_fresh_round() const;                                   // An empty waits for a round that reads all Topics anew.
  bool hurries() const { return hurries_ || needs_fresh_round(); }  // something went on: the next round is worth making now

  // --- people
  struct Offered {
    std::string token;
    std::int64_t expires_ms = 0;
    Preview preview;
  };
  std::expected<Offered, Refusal> preview(const Session& session, const ChangeRequest& request, Now now);
  struct Order {
    ChangeRequest request;
    std::string token, confirmation;
    Person person;
  };
  void apply(std::uint64_t id, const Session& session, Order order, Now now);  // its answer comes by next()
  struct Answer {
    std::uint64_t id = 0;
    std::string operation;
    std::uint64_t revision = 0;
    std::optional<Refusal> refusal{};
  };
  std::optional<Answer> next();

  // --- the turn
  void expire(Now now);
  void settle(Now now);
  Instant next_deadline() const { return std::min(kube_.next_deadline(), brokers_.next_deadline()); }
  void stop();
  bool at_rest() const { return kube_.at_rest() && brokers_.at_rest(); }

 private:
  struct Waiting {
    std::uint64_t id = 0;
    Offer offer;
    Instant ends;  // of its token
    std::string operation;
    Person person;
    std::optional<Instant> round_after;  // of an empty: when it was ordered
  };
  // What is on its way. Whoever waits for it goes on in on_written() or on_answer().
  enum class Work : std::uint8_t { none, applying, checking, adopting, asking, recording, ending };

  enum Tag : std::uint64_t { kProbe, kOperation };  // of a request

  std::optional<Refusal> trouble(Now now) const;  // why nothing can be changed at present
  void serve(Now now);
  void on_probe(const admin::Reply& reply);
  void on_answer(const admin::Reply& reply, Now now);
  void on_written(kube::Event& event, Now now);

  void refresh(Now now);
  void work(Now now);
  bool awaits_round(const Waiting& order) const;
  void begin_check(Now now);
  void end_check(const kube::Event& event);
  void begin_apply(Now now);
  void end_apply(const kube::Failure* failure, Now now);
  void begin_adoption(Now now);
  void remove(const Resource& resource, Now now);
  void end_adopted(kube::Event& event, const Target& target);
  void go_on_with(const Target& target, Now now);
  void ask(const Resource& resource, const SeenBroker& broker);
  void finish(const Resource& resource, Now now);
  void write(const Resource& resource, Work work, Now now);
  void answer(std::uint64_t id, Refusal refusal);
  void tell(std::string_view reason, const Resource& resource, std::string_view detail, Now now);

  io::Host& host_;
  const Options options_;
  Queue queue_;
  kube::Client kube_;
  admin::BrokerClient brokers_;
  Records records_;
  Fences fences_;
  std::uint64_t fenced_changes_ = 0, listed_changes_ = 0;  // of the records, that these are made of
  Sessions& sessions_;

  std::optional<Seen> seen_;
  std::string token_;
  std::string registry_trouble_ = "it was not asked yet";
  bool probing_ = false;

  Work work_ = Work::none;
  std::map<kube::RequestId, Target> writes_;
  std::optional<Resource> at_work_;                 // as it is being written, or was when its Broker was asked
  Act doing_ = Act::create;                         // with it
  std::map<std::string, std::uint64_t> revisions_;  // of registries that moved on since the round
  std::deque<Target> todo_;                         // pending ones of this round
  std::deque<Waiting> waiting_;
  std::deque<Answer> answers_;
  std::optional<Target> in_doubt_;  // The write of an order failed, but may have happened.
  bool check_due_ = false;          // Its object is read once in each round, until that succeeds.
  Settled settled_;
  bool to_adopt_ = false, hurries_ = false, stopped_ = false;
  bool moves_ = false;    // an operation does, once what is being written is written
  bool adopted_ = false;  // something, of those that are being written
  std::string adoption_trouble_ = "Topics and Channels are being taken over";  // empty: all were
  std::string adoption_failure_;                                               // of the latest attempt
  std::uint64_t events_ = 0;
};

}  // namespace rq::manage
