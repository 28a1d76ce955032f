#include "core/admin/broker_client.h"

#include <fmt/format.h>

#include <utility>

#include "core/base/check.h"
#include "core/base/json_reader.h"
#include "core/base/short_text.h"

namespace rq::admin {
namespace {

constexpr std::size_t kDetailBytesMax = 512;

// A Broker explains a refusal as {"message":"CODE","detail":"..."}. Any other body explains nothing.
struct Explanation {
  std::string code, detail;
};

Explanation explanation_in(const Slice& body) {
  Explanation out;
  JsonObject document;
  document.add("message", out.code);
  document.add("detail", out.detail, JsonObject::Need::optional);
  if (read_json(body.bytes(), document) || out.code.size() > kDetailBytesMax) return {};
  out.detail.resize(shortened(out.detail, kDetailBytesMax).size());
  return out;
}

}  // namespace

std::string Reply::code() const { return outcome == Outcome::refused ? explanation_in(body).code : std::string(); }

std::string Reply::failure() const {
  if (outcome != Outcome::refused) return std::string(reason);
  const auto [name, detail] = explanation_in(body);
  return fmt::format("HTTP {}{}{}{}{}", status, name.empty() ? "" : " ", name, detail.empty() ? "" : ": ", detail);
}

BrokerClient::BrokerClient(io::Host& host, const ClientLimits& limits)
    : in_flight_max_(limits.in_flight_max),
      http_(host, {.connections_max = limits.connections_max,
                   .connections_by_origin_max = limits.connections_per_broker_max,
                   .calls_max = limits.in_flight_max + 1}) {  // The call that ended last keeps its slot until the next turn.
  RQ_CHECK(in_flight_max_ > 0);
}

void BrokerClient::start(Request request, Broker broker) { waiting_.push_back({std::move(request), std::move(broker)}); }

void BrokerClient::start(const Request& request, std::span<const Broker> brokers) {
  for (const Broker& broker : brokers) start(request, broker);
}

std::optional<Reply> BrokerClient::next() {
  collect();
  if (replies_.empty()) return std::nullopt;
  Reply reply = std::move(replies_.front());
  replies_.pop_front();
  return reply;
}

std::vector<std::string> BrokerClient::in_flight() const {
  std::vector<std::string> names;
  for (const auto& [id, reply] : in_flight_) names.push_back(reply.broker);
  return names;
}

void BrokerClient::settle(Now now) {
  collect();
  for (; can_send(); waiting_.pop_front()) send(std::move(waiting_.front()), now);
  http_.settle(now);
}

Instant BrokerClient::next_deadline() const { return can_send() || !replies_.empty() ? Instant{} : http_.next_deadline(); }

void BrokerClient::cancel_all() {
  waiting_.clear();
  in_flight_.clear();
  replies_.clear();
  http_.close_all();
}

void BrokerClient::send(Waiting waiting, Now now) {
  Request& request = waiting.request;
  Reply reply{.tag = request.tag, .broker = std::move(waiting.broker.name)};
  if (waiting.broker.address.empty()) {
    reply.reason = "its Pod has no address yet";
    return replies_.push_back(std::move(reply));
  }
  http::Call call{.origin = {std::move(waiting.broker.address)},
                  .method = request.method,
                  .target = std::move(request.target),
                  .gather_bytes_max = request.response_bytes_max,
                  .repeatable = request.idempotent || request.method == "GET",
                  .limits = {.connect_ns = request.connect_ns, .all_ns = request.timeout_ns}};
  call.origin.tls = waiting.broker.tls.has_value();
  if (waiting.broker.tls) call.origin.tls_options = std::move(*waiting.broker.tls);
  if (!request.token.empty()) call.headers.add("Authorization", "Bearer " + request.token);
  if (!request.body.empty()) call.headers.add("Content-Type", request.content_type);
  call.body = std::move(request.body);
  in_flight_.emplace(http_.start(std::move(call), now), std::move(reply));
}

void BrokerClient::collect() {
  while (const auto event = http_.next()) {
    auto entry = in_flight_.extract(event->id);
    if (entry.empty()) continue;
    Reply& reply = replies_.emplace_back(std::move(entry.mapped()));
    if (event->what == http::CallEvent::What::failed) {
      reply.outcome = event->failure.may_have_arrived() ? Outcome::unknown : Outcome::not_sent;
      reply.reason = event->failure.reason;
      continue;
    }
    reply.status = http_.head(event->id).status;
    reply.outcome = reply.status / 100 == 2 ? Outcome::done : Outcome::refused;
    reply.body = http_.body(event->id);
  }
}

}  // namespace rq::admin
