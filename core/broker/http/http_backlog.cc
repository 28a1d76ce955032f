// The routes for the engineer on call: peek, dead letters, cancels, rewinds and a Topic's policy.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/hex.h"
#include "core/base/json_writer.h"
#include "core/broker/http/http_api.h"
#include "core/broker/http/http_arguments.h"
#include "core/broker/http/http_publish.h"
#include "core/broker/http/peek_json.h"
#include "core/broker/node/refusals.h"

namespace rq::broker {
namespace {

http::Response peeks_unread() { return http::error_response(429, "E_THROTTLED", "too many unread answers"); }

// The caller may have no grant for the other Channels. The entry without a name is that of a Topic that has no Channel yet.
void narrow_to(const std::string& channel, wire::Whereabouts& message) {
  std::erase_if(message.channels, [&](const wire::Fate& fate) { return !fate.channel.empty() && fate.channel != channel; });
  message.letter_topics.clear();
}

}  // namespace

void HttpApi::act_find(Exchange& exchange) {
  auto request = parse_find(exchange.routed->target.query);
  if (!request) return respond(exchange, std::move(request.error()));
  if (request->unique_id) {
    exchange.home = env_.engine.home_of(request->topic);
    const std::expected<storage::MessageId, queue::Outcome> job = env_.engine.job_named(request->topic, request->unique_id);
    if (!job) return refuse(exchange, job.error());
    request->id = *job;
  }
  env_.engine.find(std::move(request->topic), request->id, wait(exchange));
}

void HttpApi::on_done(queue::FindDone& done) {
  Exchange* exchange = find_alive(take_waiter(done.waiter, done.outcome).exchange);
  if (exchange == nullptr) return;
  if (!done.outcome.ok()) return refuse(*exchange, done.outcome);
  if (server_.output_bytes() > kOutputBytesMax) return respond(*exchange, peeks_unread());
  for (std::size_t i = 0; i < done.holders.size(); ++i) {
    const std::optional<ClientRow> client = client_of(done.holders[i]);
    if (!client) continue;
    const std::string& name = client->hostname.empty() ? client->client_id : client->hostname;
    const bool named = !name.empty() && name.size() <= 255;  // The client chooses it.
    done.message.channels[i].holder = named ? fmt::format("{} ({})", name, client->remote_address) : client->remote_address;
  }
  if (const std::string channel = parse_find(exchange->routed->target.query).value().channel; !channel.empty()) {
    const auto has_job = [&](const std::string& name) { return name.empty() || name == channel; };
    if (done.message.status != "elsewhere" && std::ranges::none_of(done.channels, has_job))
      return refuse(*exchange, {queue::Code::channel_not_found, {}});
    narrow_to(channel, done.message);
  }
  respond(*exchange, http::json_response(wire::whereabouts_json(done.message)));
}

bool HttpApi::shows_errors(const Routed& routed) const {
  return routed.for_console ? env_.config.security.shows_console_errors() : env_.config.security.shows_bodies();
}

void HttpApi::act_peek(Exchange& exchange) {
  const Routed& routed = *exchange.routed;
  auto request = routed.for_console && routed.route == Route::dead_letters
                     ? parse_console_list(routed.target.query, env_.config.node.id)
                     : parse_peek(routed.route, routed.target.query);
  if (!request) return respond(exchange, std::move(request.error()));
  if (server_.output_bytes() > kOutputBytesMax) return respond(exchange, peeks_unread());
  if (!env_.config.security.shows_bodies()) request->body_bytes = 0;
  if (!shows_errors(routed)) {
    // Which letters match would give their errors away.
    if (request->filters_errors())
      return respond(exchange, http::error_response(403, "E_ERRORS_HIDDEN", "a search by error needs security.console_errors"));
    request->errors = false;
  }
  Waiter waiter;
  waiter.bodies = request->body_bytes > 0;
  if (!waiter.bodies && !request->errors && !request->filters_errors()) exchange.audit.reset();
  waiter.whole_log = request->scope == queue::PeekRequest::Scope::log;
  env_.engine.peek(std::move(*request), wait(exchange, std::move(waiter)));
}

void HttpApi::on_done(queue::PeekDone& done) {
  const Waiter waiter = take_waiter(done.waiter, done.outcome);
  Exchange* exchange = find_alive(waiter.exchange);
  if (exchange == nullptr) return;
  if (!done.outcome.ok()) return refuse(*exchange, done.outcome);
  if (server_.output_bytes() > kOutputBytesMax) return respond(*exchange, peeks_unread());  // many may have asked at once
  if (exchange->routed->route == Route::blocked_keys)
    return respond(*exchange, blocked_keys_response(std::move(done), *exchange->routed));
  if (exchange->routed->route == Route::failed_list) return answer_failed_list(*exchange, std::move(done));
  std::uint64_t bytes = 0;
  std::vector<queue::ConsumerId> holders;
  for (const queue::PeekedMessage& message : done.messages) {
    bytes += sizeof(message) + message.body.size();
    if (message.holder != queue::ConsumerId::none) holders.push_back(message.holder);
  }
  std::sort(holders.begin(), holders.end());
  holders.erase(std::unique(holders.begin(), holders.end()), holders.end());
  PeekView view{std::move(done), env_.config.node.id, env_.engine.tail(), waiter.bodies, waiter.whole_log, {}};
  if (exchange->routed->for_console) view.console = {env_.engine.start_id(), env_.config.security.shows_console_errors()};
  for (const queue::ConsumerId holder : holders)
    if (std::optional<ClientRow> client = client_of(holder)) view.holders.push_back(std::move(*client));
  respond(*exchange, peek_json(std::move(view)), http::kJson, bytes);
}

void HttpApi::act_transfer(Exchange& exchange) {
  const Route route = exchange.routed->route;
  const std::string& query = exchange.routed->target.query;
  auto request = exchange.routed->for_console ? parse_console_transfer(route, query) : parse_transfer(route, query);
  if (!request) return respond(exchange, std::move(request.error()));
  if (takes_body(route)) {
    const Slice body = server_.body(exchange.id);
    if (auto refusal = refuse_arguments_in_body(text_of(body.bytes()))) return respond(exchange, std::move(*refusal));
  }
  // A draining Broker takes no new messages, but its own letters must have a way out: they would keep it from becoming empty.
  // A redrive can turn letters into free space, so the Engine allows it a part of what is left.
  request->disk_pressure = env_.gates.disk_pressure;
  env_.engine.transfer(std::move(*request), wait(exchange));
}

void HttpApi::on_done(const queue::TransferDone& done) {
  Exchange* exchange = find_alive(take_waiter(done.waiter, done.outcome).exchange);
  if (exchange == nullptr) return;
  if (is_for_failed_jobs(exchange->routed->route)) return answer_failed_change(*exchange, done);
  if (exchange->routed->route == Route::letters_move && done.outcome.code == queue::Code::busy && env_.gates.disk_pressure)
    return respond(*exchange, disk_pressure_refusal(env_.gates));
  if (!done.outcome.ok()) return refuse(*exchange, done.outcome);
  std::string body;
  JsonWriter json(body);
  json.begin_object().key("dead_letter_topic").value(done.dead_letter_topic).key("tail").value(hex16(done.tail));
  json.key(is_purge(exchange->routed->route) ? "purged" : "moved").value(done.count);
  if (done.refused > 0) json.key(is_purge(exchange->routed->route) ? "purged_refused" : "revived").value(done.refused);
  json.key("remaining").value(done.remaining);
  if (!done.stopped_by.ok())
    json.key("stopped").value(done.stopped_by.detail.empty() ? "the next batch was refused" : done.stopped_by.detail);
  if (const nsq::Subcode subcode = subcode_of(done.stopped_by); subcode != nsq::Subcode::none)
    json.key("subcode").value(nsq::name_of(subcode));
  if (!done.not_found.empty()) {
    json.key("not_found").begin_array();
    for (const storage::MessageId id : done.not_found) json.value(hex16(id));
    json.end_array();
  }
  json.end_object();
  respond(*exchange, http::json_response(std::move(body)));
}

void HttpApi::act_cancel(Exchange& exchange) {
  const Slice body = server_.body(exchange.id);
  if (auto refusal = refuse_arguments_in_body(text_of(body.bytes()))) return respond(exchange, std::move(*refusal));
  auto request = parse_cancel(exchange.routed->target.query);
  if (!request) return respond(exchange, std::move(request.error()));
  if (request->unique_id) exchange.home = env_.engine.home_of(request->topic);
  if (server_.output_bytes() > kOutputBytesMax) return respond(exchange, peeks_unread());
  env_.engine.cancel_messages(std::move(*request), wait(exchange));
}

void HttpApi::on_done(queue::CancelDone& done) {
  wire::Cancellation answer{.node_id = env_.config.node.id, .results = std::move(done.results)};
  const bool none_known = done.outcome.ok() && answer.all(wire::CancelResult::kUnknown);
  const queue::Outcome outcome = none_known ? queue::Outcome{queue::Code::message_not_found, {}} : done.outcome;
  if (const auto& audit = waiters_.at(waiter_number(done.waiter)).audit) {
    audit->cancelled = done.cancelled;
    if (audit->ids.empty() && !answer.results.empty())
      audit->ids = " id=" + answer.results.front().id;  // No log has a unique ID.
  }
  Exchange* exchange = find_alive(take_waiter(done.waiter, outcome).exchange);
  if (exchange == nullptr) return;
  if (!done.outcome.ok()) return refuse(*exchange, done.outcome);
  if (none_known) {
    answer.message = wire::kNoneKnown;
    answer.detail = "the Topic has no message with such an id on this Broker, or no longer stores it";
  }
  http::Response response = http::json_response(wire::cancellation_json(answer));
  if (none_known) response.status = 404;
  respond(*exchange, std::move(response));
}

// A drain may already have found the Channel empty, and would then delete it with the messages that the rewind brought back.
void HttpApi::act_rewind(Exchange& exchange) {
  auto parsed = parse_rewind(exchange.routed->target.query);
  if (!parsed) return respond(exchange, std::move(parsed.error()));
  const Slice body = server_.body(exchange.id);
  if (auto refusal = refuse_arguments_in_body(text_of(body.bytes()))) return respond(exchange, std::move(*refusal));
  if (!env_.gates.accepting())
    return respond(exchange, http::error_response(503, "E_DRAINING", "a draining Broker rewinds nothing"));
  env_.engine.rewind(parsed->topic, parsed->channel, parsed->request, wait(exchange), now_);
}

void HttpApi::act_policy(Exchange& exchange) {
  auto request = parse_policy(exchange.routed->target.query);
  if (!request) return respond(exchange, std::move(request.error()));
  exchange.operation = fmt::format("topic={} {}", request->topic, request->policy.log_fields());
  env_.engine.configure(request->topic, request->policy, request->create, wait(exchange), now_);
}

void HttpApi::answer_policy(Exchange& exchange, const queue::AdminDone& done) {
  if (!done.outcome.ok()) return refuse(exchange, done.outcome);
  if (done.changed) env_.host.log.log(io::Level::info, "policy_set", exchange.operation);
  respond(exchange, http::json_response(done.changed ? R"({"changed":true})" : R"({"changed":false})"));
}

}  // namespace rq::broker
