// The proxy's HTTP and HTTPS ports. It forwards each request to the Brokers that its route asks for (http_rules.h) and relays the
// response. forwarder.cc faces the clients, and forwarder_attempts.cc the Brokers. forwarder_pull.cc has the requests of workers,
// and the question for a job's state.
//
//  I1 A request that a Broker may have acted on is never sent again, unless its method is safe. The client can tell the cases
//     apart: after the proxy's 503 nothing has happened, and after its 502 the outcome is unknown.
//  I2 retry.h decides whether a publish goes to another Broker. A round tries each Broker once, and rounds go on for kPatienceNs.
//     With `Prefer: wait=0` there is only one.
//  I3 A declared body length is charged before the body is read, and a chunked body as it arrives. A response is charged from its
//     first byte until it is written. Large responses get half of the budget, so that slow readers cannot stop publishing.
//  I4 At most kAttemptsPerBrokerMax requests are in flight to one Broker. Further ones wait, the oldest first, for any Broker.
//  I5 If a Topic is full everywhere, a publish asks one Broker, so a flood costs no more than it did before the limit.
//  I6 A publish to a Topic with a home waits for that Broker alone (forwarder_homes.cc), in a queue of its own. It never
//     stands in the way of a request that another Broker could take.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/histogram.h"
#include "core/http/client.h"
#include "core/http/server.h"
#include "core/proxy/balancer.h"
#include "core/proxy/brokers/broker_tls.h"
#include "core/proxy/brokers/inventory.h"
#include "core/proxy/cancel_rules.h"
#include "core/proxy/http_rules.h"
#include "core/proxy/pull/receives.h"
#include "core/proxy/retry.h"

namespace rq::proxy {

struct ForwardLimits {
  std::uint64_t connections_max = 10'000;
  std::uint64_t body_bytes_max = 64 * 1024 * 1024;
  std::uint64_t inflight_bytes_max = 512 * 1024 * 1024;
  std::int64_t body_ns = 30 * kSecond;
  std::uint64_t message_bytes_max = 0;  // 0: only the Brokers limit a message
  bool refuses_channel_delete = false;  // under the Kodo profile
  std::vector<std::string> origins{};   // of the web pages that may send requests
};

class Forwarder {
 public:
  static constexpr std::int64_t kConnectNs = 500 * kMillisecond;
  static constexpr std::int64_t kLastConnectNs = 3 * kSecond;  // when no other Broker can take the request
  static constexpr std::int64_t kRequestNs = 30 * kSecond;
  static constexpr std::int64_t kReceiptNs = 5 * kSecond;
  static constexpr std::int64_t kLostBrokerNs =
      60 * kSecond;                                       // in which receipts still go to a Broker that discovery has dropped
  static constexpr std::int64_t kQueueNs = 30 * kSecond;  // the longest wait for a connection to a Broker
  static constexpr std::int64_t kPatienceNs = 8 * kSecond, kPauseNs = 500 * kMillisecond;
  static constexpr std::uint32_t kAttemptsPerBrokerMax = 256;
  static constexpr std::uint32_t kAnswerBytesMax = 16 * 1024 * 1024;
  // Responses up to this size are relayed even when the budget is full, because the OK of a stored publish must not be lost.
  static constexpr std::uint32_t kSmallAnswerBytes = 4 * 1024;

  Forwarder(io::Host& host, const Inventory& inventory, Balancer& balancer, const ForwardLimits& limits);

  void listen(std::string_view address) { server_.listen(address); }
  void listen_with_tls(std::string_view address) { server_.listen_with_tls(address); }
  const http::Server& server() const { return server_; }

  // --- the turn
  void take_lists();  // after each round of the inventory
  void expire(Now now);
  // Returns a request for the proxy itself, which needs an answer(). Call it until it returns none, then settle().
  http::ExchangeId next_own(Now now);
  const http::Target& target_of(http::ExchangeId own) const { return exchanges_.at(http::slot_of(own)).target; }
  void answer(http::ExchangeId id, http::Response response);
  void settle(Now now);
  Instant next_deadline() const;

  void stop_keep_alive();  // from now on, each response ends its connection
  void stop_accepting() { server_.stop_accepting(); }
  void close_all();
  bool at_rest() const { return server_.connections() == 0 && client_.at_rest() && receives_.at_rest(); }

  std::uint64_t budget_used() const { return request_bytes_ + response_bytes(); }
  std::uint64_t ambiguous() const { return ambiguous_; }  // requests with an unknown outcome
  std::uint64_t retries() const { return retries_; }      // requests that went to a further Broker
  const Histogram& attempts() const { return durations_; }
  const Receives& receives() const { return receives_; }
  const BrokerTls& broker_tls() const { return broker_tls_; }

 private:
  struct Exchange {
    http::ExchangeId id = http::ExchangeId::none;
    HttpRoute route = HttpRoute::own;
    http::Target target;
    std::string topic;   // of a publish, or of a request by unique ID
    std::string caller;  // of an administrative request or a denied publish, for the log
    int status = 0;      // of the response
    bool safe = false;
    bool tls = false;         // on both hops
    bool wants_json = false;  // for the errors of the proxy itself
    bool patient = false;     // It's a publish that may wait for another round.
    Slice body;
    std::uint64_t charge = 0;  // for the body
    Instant began{};           // when the request was complete
    Instant attempted_at{}, paused_until{};
    Setbacks setbacks;
    std::uint64_t waits_for_home = 0;  // its queue in home_queues_
    std::vector<http::CallId> calls;
    std::vector<wire::Producer> tried;
    std::uint32_t unanswered = 0;           // Brokers that received a safe request and did not respond
    std::optional<http::Response> refusal;  // the response if it is given up
    std::vector<BrokerResult> results;      // of a request to several Brokers, in the order of `tried`
    std::size_t listed_receipts = 0;        // of a request with `receipts`
    bool at_lost_broker = false;            // of a receipt: the address may be another Broker's by now
    std::unique_ptr<CancelPlan> cancel;
    bool by_unique_id = false, asked_all = false;  // of a cancel or a lookup (unique_id_rules.h)
    std::uint64_t results_charge = 0;
  };
  struct Attempt {
    http::ExchangeId exchange = http::ExchangeId::none;
    std::size_t number = 0;    // its Broker in Exchange::tried
    std::string body;          // of the response, so far
    std::uint64_t charge = 0;  // for it
  };

  // forwarder.cc
  Exchange* find(http::ExchangeId id);
  void begin(http::ExchangeId id);
  bool charge_body(Exchange& exchange, std::uint64_t bytes);
  bool charge_response(Attempt& attempt, std::uint64_t bytes);
  std::uint64_t response_bytes() const { return gathered_bytes_ + server_.output_bytes(); }
  void on_bad_body(Exchange& exchange, int status);
  void forward(Exchange& exchange, Now now);
  void forward_cancel(Exchange& exchange, Now now);
  void refuse(Exchange& exchange, int status, std::string_view text, bool close = false);
  void respond(Exchange& exchange, http::Response response);
  static bool is_denied_publish(const Exchange& exchange);
  void log_caller(const Exchange& exchange) const;
  void end(Exchange& exchange);

  // forwarder_pull.cc
  void forward_pull(Exchange& exchange, Now now);
  void forward_for_refusal(Exchange& exchange, Now now);
  void on_receipt_response(Exchange& exchange, http::Response response);
  void forward_find(Exchange& exchange, Now now);
  void on_find_response(Exchange& exchange, http::Response response);

  // forwarder_failed.cc
  void forward_failed(Exchange& exchange, Now now);

  // forwarder_homes.cc
  std::optional<Balancer::Choice> choose_for_home(const Exchange& exchange, std::uint64_t home, Instant now);
  static http::Response home_is_away(std::uint64_t home);
  void wait_for_home(Exchange& exchange, std::uint64_t home);
  void dispatch_home_queues(Instant began_before, Now now);
  void forward_by_unique_id(Exchange& exchange, Now now);
  void ask_by_unique_id(Exchange& exchange, const wire::Producer& broker, Now now);
  void advance_by_unique_id(Exchange& exchange, Now now);

  // forwarder_attempts.cc
  std::uint64_t home_of(const Exchange& exchange) {
    return exchange.route == HttpRoute::publish ? balancer_.homes().of(exchange.topic) : 0;
  }
  std::optional<Balancer::Choice> choose(const Exchange& exchange, Instant now);
  bool dispatch(Exchange& exchange, Now now);
  bool may_try(Exchange& exchange, bool has_broker, Instant now);
  void dispatch_or_wait(Exchange& exchange, Now now);
  void dispatch_waiting(Now now);
  void stop_waiting(Exchange& exchange);
  void start_attempt(Exchange& exchange, const wire::Producer& broker, bool last, Now now);
  Attempt end_attempt(Exchange& exchange, http::CallId call);
  void watch_publishes(Instant now);
  void serve_calls(Now now);
  std::string_view take_part(const http::CallEvent& event, Attempt& attempt);
  http::Response response_of(const Exchange& exchange, http::CallId call, Attempt&& attempt) const;
  void on_response(Exchange& exchange, std::size_t number, http::Response response, Now now);
  void on_rejection(Exchange& exchange, const wire::Producer& broker, const Rejection& rejection, http::Response response,
                    Now now);
  void on_failure(Exchange& exchange, std::size_t number, const http::CallFailure& failure, Now now);
  void on_failed_handshake(Exchange& exchange, std::size_t number, const http::CallFailure& failure, Now now);
  void conclude_fan_out(Exchange& exchange, Now now);

  io::Host& host_;
  const Inventory& inventory_;
  Balancer& balancer_;
  const ForwardLimits limits_;
  http::Server server_;
  http::Client client_;
  const std::string via_;  // this process in a Via header, by which it recognises its own requests
  BrokerTls broker_tls_;
  Receives receives_;
  std::vector<Exchange> exchanges_;  // by slot
  std::map<http::CallId, Attempt> attempts_;
  std::set<std::pair<Instant, http::ExchangeId>> waiting_;  // for a Broker with room, by Exchange::began
  std::set<std::pair<Instant, http::ExchangeId>> paused_;   // between two rounds, by Exchange::paused_until
  std::map<std::uint64_t, std::set<std::pair<Instant, http::ExchangeId>>> home_queues_;  // as waiting_, by the home's node ID
  Instant watch_at_{};
  bool has_publishers_ = false;
  Instant patient_until_{};  // kPatienceNs after the last publisher has left
  std::uint64_t request_bytes_ = 0, gathered_bytes_ = 0;
  bool keeps_alive_ = true;
  std::uint64_t ambiguous_ = 0, retries_ = 0;
  Histogram durations_;
};

}  // namespace rq::proxy
