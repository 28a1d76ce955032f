// The HTTP API of a Broker: which request means what for the queue, and how it is answered. http::Server has the connections.
//
//  I1 Publish bytes are reserved before a body is read and given back when it is refused, or when the engine is done with it,
//     even if the client is gone by then. Without a declared length they are reserved as the body's buffer grows, before it
//     does; what does not fit is answered at once, so that half bodies never wait for each other.
//  I2 Each call of the engine has a Waiter until it is answered. The answer to an exchange that is gone is dropped.
//  I3 While the data directory is being opened, only what can do without it is answered; other requests wait for kOpeningWaitNs.
//  I4 A request that the audit log covers is recorded once, with its result, even if its client does not wait for that.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/access/watch.h"
#include "core/base/byte_budget.h"
#include "core/broker/clients/live_feeds.h"
#include "core/broker/clients/session_table.h"
#include "core/broker/http/audit_log.h"
#include "core/broker/http/http_options.h"
#include "core/broker/http/http_publish.h"
#include "core/broker/http/http_routes.h"
#include "core/broker/http/token_classes.h"
#include "core/broker/node/admission.h"
#include "core/broker/node/client_row.h"
#include "core/broker/node/disk_guard.h"
#include "core/broker/node/node_view.h"
#include "core/broker/node/refusals.h"
#include "core/broker/node/scheduler.h"
#include "core/broker/node/server_view.h"
#include "core/broker/node/topics_file.h"
#include "core/broker/node/vitals_watch.h"
#include "core/broker/node/waiter.h"
#include "core/broker/peers/lookup_registration.h"
#include "core/broker/peers/owner_follower.h"
#include "core/broker/pull/pulls.h"
#include "core/broker/stats/stats_view.h"
#include "core/http/server.h"

namespace rq::broker {

// The parts of a Broker that the API uses.
struct HttpApiEnv {
  io::Host& host;
  const Config& config;
  queue::Engine& engine;
  ByteBudget& node_budget;
  BrokerCounters& counters;
  const Gates& gates;
  const DiskGuard& guard;
  VitalsWatch& vitals;
  const TopicsFile& topics_file;
  const Scheduler& scheduler;
  TokenClasses& tokens;
  const ReloadedFile& users_file;
  AuthService& auth;
  access::Watch& access;
  AuditLog& audit;
  LookupRegistration& lookups;
  OwnerFollower& owners;
  const SessionTable& sessions;
  LiveFeeds& feeds;
  Pulls& pulls;
  ServerView& broker;
  std::int64_t start_time_unix;
};

class HttpApi {
 public:
  static constexpr std::int64_t kOpeningWaitNs = 2 * kSecond;
  // A script that has started a new Broker waits only for /ping, and a slow machine needs longer than that for the journal.
  static constexpr std::int64_t kFirstOpeningWaitNs = 60 * kSecond;
  static constexpr std::uint64_t kReservedConnections = 64;       // for probes, beyond limits.max_http_connections
  static constexpr std::uint64_t kOutputBytesMax = 256ull << 20;  // of http::Server; beyond it statistics are refused

  explicit HttpApi(const HttpApiEnv& env);
  HttpApi(const HttpApi&) = delete;

  http::Server& server() { return server_; }
  const http::Server& server() const { return server_; }

  // While the Broker stops, workers can still answer their jobs. Every other request gets closing().
  void take_only_receipts(bool on) { only_receipts_ = on; }
  bool takes_only_receipts() const { return only_receipts_; }
  static http::Response closing() { return http::error_response(503, "E_DRAINING", "closing"); }

  void expire(Now now);
  void settle(Now now);
  Instant next_deadline() const;
  std::uint64_t budget_used() const;  // of the node's, for bodies that come and publishes that the engine has
  wire::AccessState access_state() const;

  // The engine's answers to waiters of WaiterKind::http.
  void on_done(const queue::PublishDone& done);
  void on_done(const queue::AdminDone& done);
  void on_done(const queue::ManagedDone& done);
  void on_done(const queue::ScrubDone& done);
  void on_done(queue::StatsDone& done);
  void on_done(queue::PeekDone& done);
  void on_done(queue::FindDone& done);
  void on_done(const queue::TransferDone& done);
  void on_done(queue::CancelDone& done);
  void answer_pulls(Now now);  // right after Pulls has made replies

 private:
  // A large response on its way to a worker. It keeps its lease's budget until it is sent.
  struct Sending {
    queue::ConsumerId lease;
    Slice body{};  // of a single message, which is sent in parts. A batch is sent as one.
    std::size_t offset = 0;
  };
  // One request, from its head to its answer; by slot of its connection.
  struct Exchange {
    http::ExchangeId id = http::ExchangeId::none;  // none: it is over
    std::optional<Routed> routed;                  // nothing: `refusal` is the answer
    std::optional<HttpRefusal> refusal;            // once the unwanted body is gone
    std::uint64_t charge = 0;                      // of the node's budget, for its body
    std::string operation;                         // for the log: what the management operation under way concerns
    std::uint64_t users_generation = 0;            // of the users that admitted it; 0 if it is not a user's
    std::unique_ptr<AuditLog::Entry> audit;
    std::unique_ptr<Sending> sending;
    std::optional<access::Request::Operation> operation_kind;  // if its failures are recorded
    access::Cause cause = access::Cause::other;                // of its refusal
    bool is_watch = false, user_is_admin = false;
    std::string user;
    bool held_again = false;
    std::uint64_t home = 0;  // for wire::kHomeHeader
  };
  // What a request deletes; without a Channel it is the Topic.
  struct RemovedName {
    std::string topic, channel;
  };
  // An engine call that has not been answered. Outlives its exchange, so that its budget is given back when the engine is done.
  struct Waiter {
    http::ExchangeId exchange = http::ExchangeId::none;
    std::uint64_t charge = 0;  // of the node's budget
    std::uint64_t messages = 0, bytes = 0, dropped_trace_contexts = 0;
    std::unique_ptr<RemovedName> removes;    // the lookups hear of it once it is done
    bool lists_ids = false;                  // of a publish
    bool bodies = false, whole_log = false;  // of a peek
    std::unique_ptr<AuditLog::Entry> audit;
  };

  // http_api.cc: from the head to the whole request, and back
  void serve();
  void on_head(http::ExchangeId id);
  void begin(Exchange& exchange);
  void begin_body(Exchange& exchange);
  std::uint64_t body_limit(Route route) const;
  bool charge_body(Exchange& exchange, std::uint64_t bytes);
  void on_bad_head(http::ExchangeId id, int status);
  void on_bad_body(Exchange& exchange, int status);
  Exchange* find(http::ExchangeId id);
  Exchange* find_alive(http::ExchangeId id);
  void allow_origin(const Exchange& exchange, http::Response& response) const;
  void respond(Exchange& exchange, http::Response response, std::string_view key = {});  // `key`: of a refusal's setting
  void respond(Exchange& exchange, HttpRefusal refusal);
  void refuse(Exchange& exchange, const queue::Outcome& outcome);  // what the Engine has refused
  void respond_closing(Exchange& exchange, HttpRefusal refusal);
  void respond(Exchange& exchange, std::unique_ptr<http::Rendering> text, std::string_view content_type,
               std::uint64_t source_bytes);
  void end(Exchange& exchange);
  std::optional<http::Response> refusal(Exchange& exchange);

  // http_access.cc: web pages, tokens, users, and the record of refusals
  std::optional<http::Response> refuse_web_page(const Exchange& exchange);
  bool is_certified(const Exchange& exchange) const;
  std::optional<http::Response> check_credential(Exchange& exchange);
  std::optional<http::Response> check_user(Exchange& exchange, const AuthGrants& grants);
  bool may_see_errors(const Exchange& exchange);
  void check_user_again(Exchange& exchange);
  void note_response(const Exchange& exchange, const http::Response& response, std::string_view setting = {});
  void act_users(Exchange& exchange);

  // http_actions.cc: what each route does
  void act(Exchange& exchange);
  void act_publish(Exchange& exchange);
  bool admit_envelopes(Exchange& exchange, const PublishRequest& request);  // False: it has responded.
  void act_admin(Exchange& exchange);
  void act_config(Exchange& exchange);
  void act_log_level(Exchange& exchange);
  void act_drain(Exchange& exchange);
  void act_managed(Exchange& exchange);
  void act_fences(Exchange& exchange);
  void act_live_feed(Exchange& exchange);
  void hand_over_feed(Exchange& exchange, std::optional<std::string> secret);
  bool refuse_after_fault(Exchange& exchange);
  queue::WaiterId wait(Exchange& exchange) { return wait(exchange, Waiter()); }
  queue::WaiterId wait(Exchange& exchange, Waiter waiter);
  Waiter take_waiter(queue::WaiterId id, const queue::Outcome& outcome);
  void note_removal(const Waiter& waiter, const queue::Outcome& outcome);

  // http_backlog.cc: peek, dead letters, cancels, rewinds and policies
  void act_find(Exchange& exchange);
  void act_key_retry(Exchange& exchange);
  http::Response blocked_keys_response(queue::PeekDone page, const Routed& routed) const;
  bool shows_errors(const Routed& routed) const;  // and keys
  void act_peek(Exchange& exchange);
  void act_transfer(Exchange& exchange);
  void act_cancel(Exchange& exchange);
  void act_rewind(Exchange& exchange);
  void act_policy(Exchange& exchange);
  void answer_policy(Exchange& exchange, const queue::AdminDone& done);

  // http_failed.cc: dead letters, for applications
  void act_failed_list(Exchange& exchange);
  void answer_failed_list(Exchange& exchange, queue::PeekDone done);
  void answer_failed_change(Exchange& exchange, const queue::TransferDone& done);

  // http_pull.cc: workers that pull
  void act_pull(Exchange& exchange);
  std::optional<HttpRefusal> refuse_pull(const Exchange& exchange, const pull::Request& request);
  void send_messages(Exchange* exchange, const Pulls::Reply& reply);
  void send_batch(Exchange& exchange, const Pulls::Reply& reply);
  void send_alone(Exchange& exchange, const Pulls::Reply& reply);
  void send_part(Exchange& exchange);
  void end_sending(Exchange& exchange);
  void on_gone(Exchange& exchange);

  // http_documents.cc: what the Broker says about itself
  void act_stats(Exchange& exchange);
  void act_registry(Exchange& exchange);
  void answer_native(Exchange& exchange, std::vector<queue::TopicStats> topics, std::uint64_t bytes);
  http::Response native_head(Route route, std::uint64_t revision) const;
  StatsView stats_view(const Exchange& exchange, std::vector<queue::TopicStats> topics) const;
  std::unique_ptr<http::Rendering> metrics(std::vector<queue::TopicStats> topics) const;
  http::Response health() const;
  http::Response info() const;
  NodeView node() const;
  std::optional<ClientRow> client_of(queue::ConsumerId consumer) const;

  HttpApiEnv env_;
  http::Server server_;
  std::vector<Exchange> exchanges_;
  boost::unordered_flat_map<std::uint64_t, Waiter> waiters_;  // by number
  std::uint64_t waiter_ = 0;                                  // number of the latest one
  Now now_{};
  bool only_receipts_ = false;
};

}  // namespace rq::broker
