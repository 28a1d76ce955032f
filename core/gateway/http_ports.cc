#include "core/gateway/http_ports.h"

#include <algorithm>
#include <utility>

#include "core/base/text.h"
#include "core/http/query.h"
#include "core/proxy/http_rules.h"

namespace rq::gateway {
namespace {

// Kodo takes a 404 that says CHANNEL_NOT_FOUND for success, and then goes on to delete the Channel on every node.
http::Response channel_delete_refusal(std::string_view query_text) {
  const auto query = http::Query::parse(query_text);
  for (const std::string_view key : {"topic", "channel"}) {
    const std::string* value = query ? query->find(key) : nullptr;
    if (value == nullptr || value->empty()) return proxy::proxy_error(400, "E_BAD_REQUEST topic and channel are required");
  }
  return proxy::proxy_error(404, "E_NOT_FOUND Kodo cleanup compatibility is disabled");
}

}  // namespace

HttpPorts::HttpPorts(io::Host& host, ByteBudget& budget, std::vector<std::string> origins)
    : stats_(host, budget), origins_(std::move(origins)) {
  for (auto& server : servers_)
    server = std::make_unique<http::Server>(host, http::ServerLimits{.connections_max = kConnectionsMax, .odd_heads = true});
}

void HttpPorts::listen(std::string_view address) {
  const std::size_t port_at = address.rfind(':') + 1;
  const std::optional<std::uint64_t> first = parse_decimal(address.substr(port_at));
  if (!first) return servers_.front()->listen(address);  // which fails, and says why
  for (std::size_t i = 0; i < servers_.size(); ++i)
    servers_[i]->listen(std::string(address.substr(0, port_at)) + std::to_string(*first + kPortOffsets[i]));
}

bool HttpPorts::listening() const {
  return std::ranges::all_of(servers_, [](const auto& server) { return server->listening(); });
}

const std::string* HttpPorts::failure() const {
  for (const auto& server : servers_)
    if (server->failed()) return &server->failure();
  return nullptr;
}

// --- the turn

void HttpPorts::expire(Now now) {
  for (const auto& server : servers_) server->expire(now);
  stats_.expire(now);
}

std::optional<HttpPorts::Own> HttpPorts::next_own(const proxy::Inventory& inventory, Now now) {
  for (std::size_t port = 0; port < servers_.size(); ++port) {
    while (const auto arrived = servers_[port]->next()) {
      if (arrived->what != http::Arrived::What::request) continue;
      if (auto own = route(port, arrived->id, inventory, now)) return own;
    }
  }
  return std::nullopt;
}

void HttpPorts::settle(Now now) {
  stats_.settle(now);
  while (auto result = stats_.next()) respond(result->shard, result->id, std::move(result->response));
  std::uint64_t unwritten = 0;
  for (const auto& server : servers_) {
    server->settle(now);
    unwritten += server->output_bytes();
  }
  stats_.note_unwritten(unwritten);
}

Instant HttpPorts::next_deadline() const {
  Instant next = stats_.next_deadline();
  for (const auto& server : servers_) next = std::min(next, server->next_deadline());
  return next;
}

// --- a request

std::optional<HttpPorts::Own> HttpPorts::route(std::size_t port, http::ExchangeId id, const proxy::Inventory& inventory,
                                               Now now) {
  const http::Request& request = servers_[port]->request(id);
  const auto reply = [&](http::Response response) {
    respond(port, id, std::move(response));
    return std::nullopt;
  };
  auto target = http::parse_target(request.target);
  if (!target) return reply(proxy::proxy_error(400, "E_BAD_REQUEST invalid proxy request"));
  const std::string& path = target->path;
  if (proxy::refuses_page(request, path, origins_)) return reply(proxy::proxy_error(403, proxy::kForeignPage));
  if (port >= StatsShards::kShards && path != "/ping" && path != "/metrics") return reply(proxy::proxy_error(404, ""));
  const std::string_view method = proxy::only_method(path);
  if (method.empty()) return reply(proxy::proxy_error(404, "E_NOT_FOUND Kodo Gateway HTTP forwarding is disabled"));
  if (request.method != method) {
    http::Response response = proxy::proxy_error(405, "E_METHOD_NOT_ALLOWED");
    response.headers.add("Allow", method);
    return reply(std::move(response));
  }
  if (path == "/channel/delete") return reply(channel_delete_refusal(target->query));
  if (path != "/stats") return Own{port, id, std::move(target->path)};
  stats_.start(port, id, target->query, inventory.all(), now);
  return std::nullopt;
}

void HttpPorts::respond(std::size_t port, http::ExchangeId id, http::Response response) {
  if (!keeps_alive_) response.close = true;
  servers_[port]->answer(id, std::move(response));
}

// --- shutdown

void HttpPorts::stop_accepting() {
  for (const auto& server : servers_) server->stop_accepting();
}

std::size_t HttpPorts::connections() const {
  std::size_t count = 0;
  for (const auto& server : servers_) count += server->connections();
  return count;
}

void HttpPorts::close_all() {
  for (const auto& server : servers_) server->close_all();
  stats_.cancel_all();
}

}  // namespace rq::gateway
