#include "core/kube/pod_client.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/check.h"

namespace rq::kube {

void PodClient::start(PodRequest request, Now now) {
  Link& link = links_[request.to];
  RQ_CHECK(!link.exchange);
  link.until = now.mono + request.limit_ns;
  link.exchange.emplace(Exchange{.request = std::move(request)});
  started_ = true;
}

std::optional<PodReply> PodClient::next() {
  if (replies_.empty()) return std::nullopt;
  PodReply reply = std::move(replies_.front());
  replies_.pop_front();
  return reply;
}

void PodClient::settle(Now now) {
  started_ = false;
  std::size_t idle = 0;
  for (auto& [port, link] : links_) {
    if (link.connection) link.connection->settle(now);
    if (link.connection) take_input(link, now);
    if (link.connection && link.connection->end()) take_end(link);
    if (link.exchange && now.mono >= link.until) fail(link, {.message = http::kTimedOut});
    if (link.exchange) {
      send(link, now);
    } else if (link.connection && (now.mono >= link.until || ++idle > kKeptMax)) {
      disconnect(link);
    }
  }
  std::erase_if(links_, [](const auto& entry) { return !entry.second.exchange && !entry.second.connection; });
  std::erase_if(closing_, [](const auto& connection) { return connection->at_rest(); });
}

Instant PodClient::next_deadline() const {
  if (started_ || !replies_.empty()) return Instant{};
  Instant next = Instant::never();
  for (const auto& [port, link] : links_) next = std::min({next, link.until, link.connection->next_deadline()});
  return next;
}

void PodClient::send(Link& link, Now now) {
  const PodRequest& request = link.exchange->request;
  if (!link.connection)
    link.connection = std::make_unique<PodConnection>(host_, config_, chunks_, request.to, Random(random_.next()), now);
  if (link.connection->open() && !std::exchange(link.exchange->sent, true)) {
    std::string head = fmt::format("{} {} HTTP/1.1\r\nHost: localhost:{}\r\n", request.method, request.target, request.to.port);
    request.headers.write(head);
    if (request.method != "GET") http::write_header(head, "Content-Length", std::to_string(request.body.size()));
    link.connection->send(head + "\r\n");
    link.connection->send(request.body);
  }
  link.connection->settle(now);
}

void PodClient::take_input(Link& link, Now now) {
  using Stage = http::ResponseParser::Stage;
  const std::string data = link.connection->take_data();
  if (!link.exchange || !link.exchange->sent)
    return data.empty() ? void() : link.connection->close(unusable("unasked data", false));
  Exchange& exchange = *link.exchange;
  http::ResponseParser& response = exchange.response;
  exchange.heard = exchange.heard || !data.empty();
  ConstBuf rest = bytes_of(data);
  if (response.stage() == Stage::head) {
    rest = rest.subspan(response.feed(rest, exchange.body));
    if (response.has_head()) exchange.body = http::BodyBuffer(exchange.request.response_bytes_max, response.head().body_bytes);
  }
  rest = rest.subspan(response.feed(rest, exchange.body));
  if (exchange.body.overflow()) return fail(link, unusable(http::kAnswerTooLong, false));
  if (response.stage() == Stage::failed) return fail(link, unusable(http::kUnusableAnswer, false));
  if (response.stage() != Stage::complete) return;
  replies_.push_back({.from = exchange.request.to, .status = response.head().status, .body = exchange.body.take()});
  // A refusal may come before the Pod has read the whole request.
  const bool keeps =
      rest.empty() && response.head().keep_alive && (response.head().status < 300 || exchange.request.body.empty());
  link.exchange.reset();
  link.used = true;
  link.until = now.mono + kIdleNs;
  if (!keeps) disconnect(link);
}

void PodClient::take_end(Link& link) {
  Failure why = *link.connection->end();
  const bool was_kept = link.used;
  disconnect(link);
  if (!link.exchange) return;
  Exchange& exchange = *link.exchange;
  if (was_kept && !exchange.heard && (exchange.request.repeatable || !exchange.sent)) {
    exchange.sent_before = std::exchange(exchange.sent, false);
    return;
  }
  // The runtime connects only after the upgrade, and reports a failure to do so in the words of Go.
  if (!was_kept && !exchange.heard && why.message.contains("dial tcp")) exchange.sent = false;
  fail(link, std::move(why));
}

void PodClient::fail(Link& link, Failure why) {
  why.may_have_happened = link.exchange->sent || link.exchange->sent_before;
  replies_.push_back({.from = link.exchange->request.to, .failure = std::move(why)});
  link.exchange.reset();
  disconnect(link);
}

void PodClient::disconnect(Link& link) {
  link.used = false;
  if (!link.connection) return;
  link.connection->close({});
  closing_.push_back(std::move(link.connection));
}

}  // namespace rq::kube
