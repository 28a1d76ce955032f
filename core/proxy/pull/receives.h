// The receives that wait at the proxy. Those with the same Topic, Channel, credential and scheme form a line, and share one watch
// on each Broker (line.h). receives.cc faces the workers, receives_watches.cc finds messages, and receives_calls.cc fetches them.
//
//  I1 A receive is in its line's queue, or at one Broker. If the messages do not suffice for the whole queue, the newest receive
//     goes first, because a load balancer may keep a request open long after its worker has left. Otherwise the oldest does.
//  I2 A job that no worker has seen a byte of is given back, also if it arrives late (give_backs.h).
//  I3 A 204 means that at least one Broker has said that it has nothing. Without that, the response is an error. It comes before
//     kPatienceNs only if every Broker rests or is known to be empty.
//  I4 A large message or batch is relayed in parts, as fast as the worker reads it, and counts against no byte budget.
//  I5 Watches and polls are renewed only while a receive waits. At most kIdleLinesMax lines have no receive.
//  I6 The leases of such a response are extended while the worker reads. The Broker cannot do that, because the sockets in
//     between take megabytes from it long before the worker has them.
//  I7 A line's watches and polls name its workers, to each Broker at most once in kRollCallNs. A new worker causes one poll, so
//     that it shows in the statistics before the watches end.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/http/client.h"
#include "core/http/server.h"
#include "core/proxy/brokers/broker_tls.h"
#include "core/proxy/pull/give_backs.h"
#include "core/proxy/pull/line.h"
#include "core/proxy/pull/watch_budget.h"
#include "core/pull/recent_workers.h"
#include "core/pull/request.h"

namespace rq::proxy {

class Receives {
 public:
  // A Broker may take 5 ms to wake a watch. Waiting twice as long lets a client publish a message and then receive it.
  static constexpr std::int64_t kWaitNsMin = 10 * kMillisecond;
  static constexpr std::int64_t kPatienceNs = kSecond;      // for Brokers that have not reported, however short the wait
  static constexpr std::int64_t kOvertimeNs = 5 * kSecond;  // beyond its wait, in which a receive may still try further Brokers
  static constexpr std::int64_t kIdleLineNs = 900 * kSecond;
  static constexpr std::size_t kIdleLinesMax = 1'024;
  static constexpr std::int64_t kRefusalsEndNs = 60 * kSecond;  // Workers ask again much sooner.

  static constexpr std::int64_t kRollCallNs = 2 * kSecond;

  // `via` is this process in a Via header.
  Receives(io::Host& host, http::Server& server, BrokerTls& broker_tls, std::string via, std::uint64_t connections_max);

  struct Brokers {
    std::vector<std::string> addresses{};     // sorted, without those whose disk hangs
    bool whole = false;                       // No Broker is missing from them.
    std::optional<http::Response> refusal{};  // for every receive
  };
  void set_brokers(Brokers brokers);

  // --- workers. From add() on, the exchange is answered here, and its events belong in on_event().
  void add(http::ExchangeId id, pull::Request request, Now now);
  void on_event(const http::Arrived& arrived, Now now);

  // --- the turn
  void expire(Now now) { client_.expire(now); }
  void settle(Now now);
  Instant next_deadline() const;

  void stop();  // Waiting receives end, so that their workers move to another proxy. Later ones wait at most kPatienceNs.
  void close_all();
  bool at_rest() const { return client_.at_rest(); }

  std::size_t size() const { return receives_.size(); }
  std::uint64_t messages() const { return messages_; }
  std::uint64_t batches() const { return batches_; }
  std::uint64_t timeouts() const { return timeouts_; }
  std::uint64_t given_back() const { return give_backs_.messages(); }
  std::uint64_t refusals() const { return refusals_; }  // for lack of room
  std::uint64_t recent_refusals(Instant now) const { return now - refused_at_ < kRefusalsEndNs ? recent_refusals_ : 0; }
  const WatchBudget& budget() const { return budget_; }
  void check_invariants() const;

 private:
  using LineKey = std::string;
  struct Queue {
    const LineKey* key = nullptr;
    std::uint64_t number = 0;  // It orders the sets below.
    std::string topic{}, channel{};
    bool tls = false;
    http::Headers headers{};  // of a recent receive, for the requests that the proxy makes itself
    Line line{};
    pull::RecentWorkers workers{};
    bool has_new_worker = false;  // No Broker has been told about it.
    std::uint64_t brokers_version = 0;
    std::set<http::ExchangeId> waiting{};
    std::set<http::ExchangeId> overdue{};  // of those; they end once the line is known to be empty
    std::size_t short_waits = 0;           // of those, too
    std::uint64_t wanted = 0;              // messages, by all of `waiting`
    std::size_t receives = 0;              // with those at a Broker
    Instant wake_at = Instant::never(), idle_since{};
  };
  struct Receive {
    Queue* queue;
    pull::Request request;  // as the Broker gets it, without a wait and a `max`
    std::optional<std::uint32_t> max;
    bool waits_shortly;  // less than kPatienceNs
    Instant wait_ends, deadline;
    Instant due{};  // in deadlines_: first the one, and then the other
    http::CallId call = http::CallId::none;

    std::uint32_t wants() const { return max.value_or(1); }
  };
  struct Call {
    enum class Kind : std::uint8_t { watch, poll, receive };
    Kind kind;
    Queue* queue;
    std::string broker;
    http::ExchangeId receive = http::ExchangeId::none;
    Instant began{};
    std::int64_t head_ns = 0;
    bool at_broker = false;  // It counts as in flight there.
    std::string body{};      // of a response that is gathered
    bool has_head = false, streams = false, writing = false, part_waits = false;
    Instant extended_at{};  // of a message that is relayed in parts
  };

  // receives.cc
  void refuse_for_room(http::ExchangeId id, Instant now);
  Queue& queue_for(http::ExchangeId id, const pull::Request& request);
  void put_back(http::ExchangeId id, Now now);
  void leave_queue(http::ExchangeId id, const Receive& receive);
  void serve(Queue& queue, Now now);
  bool has_worker(Queue& queue, Now now);
  void on_due(http::ExchangeId id, Now now);
  void respond(http::ExchangeId id, http::Response response, Now now);
  void forget(http::ExchangeId id, Now now);
  void forget_idle_queues(Now now);

  // receives_watches.cc
  void observe(Queue& queue, Line::Broker& broker, Now now);
  void announce_workers(Queue& queue, Now now);
  void add_poll(Queue& queue, Line::Broker& broker, const WatchBudget::Poll& poll);
  void start_polls(Now now);
  http::CallId start_watch(Call::Kind kind, Queue& queue, const std::string& broker, Now now);
  void end_watch(Line::Broker& broker);
  void end_poll(Line::Broker& broker);
  void stop_observing(Line::Broker& broker);
  void on_watch_response(const Call& call, http::Response response, Now now);

  // receives_calls.cc
  http::Headers headers_of(http::ExchangeId id) const;
  http::Call call_for(http::ExchangeId id, const std::string& broker, const pull::Request& request) const;
  http::CallId start(http::Call call, const Queue& queue, Now now);
  void forward(http::ExchangeId id, const Line::Broker& broker, Now now);
  void extend_lease(http::CallId id, Call& call, Now now);
  void serve_calls(Now now);
  bool is_awaited(http::CallId id, Now now);
  void on_extension_event(const http::CallEvent& event);
  void on_head(http::CallId id, Call& call, Now now);
  void on_part(http::CallId id, Call& call, Now now);
  void on_end(http::CallId id, Now now);
  void on_failure(http::CallId id, const http::CallFailure& failure, Now now);
  void on_head_overdue(http::CallId id, Now now);
  void on_no_response(const Call& call, std::string_view reason, Now now);
  Call end_call(http::CallId id);
  Call abandon(http::CallId id, Now now);
  static GiveBacks::Source source_of(const Call& call);
  void count_messages(const http::ResponseHead& head);
  http::Response relayed(http::CallId id, const Call& call) const;

  io::LogSink& log_;
  http::Server& server_;
  BrokerTls& broker_tls_;
  const std::string via_;
  const std::uint64_t receives_max_;
  http::Client client_;
  WatchBudget budget_;
  GiveBacks give_backs_{client_, broker_tls_};
  Brokers brokers_;
  std::uint64_t brokers_version_ = 0;
  std::map<LineKey, Queue> queues_;
  std::map<std::uint64_t, Queue*> by_number_, dirty_;
  std::map<std::pair<Instant, std::uint64_t>, Queue*> wakes_, idle_;  // by Queue::wake_at and idle_since
  std::map<http::ExchangeId, Receive> receives_;
  std::set<std::pair<Instant, http::ExchangeId>> deadlines_;  // of the receives in a queue
  std::map<http::CallId, Call> calls_;
  std::set<std::pair<Instant, http::CallId>> head_deadlines_;  // of the receives at a Broker
  std::set<http::CallId> extensions_;                          // Nobody waits for their responses.
  std::uint64_t last_number_ = 0, messages_ = 0, batches_ = 0, timeouts_ = 0;
  std::uint64_t refusals_ = 0, recent_refusals_ = 0;
  Instant refused_at_{};
  bool stopping_ = false;
};

}  // namespace rq::proxy
