#include "core/proxy/cancel_rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "core/base/check.h"
#include "core/base/hex.h"
#include "core/proxy/node_ids.h"
#include "core/wire/message_ids.h"

namespace rq::proxy {
namespace {

using wire::CancelResult;

// The Broker judges all other arguments, so they stay as they were sent.
std::string query_without_ids(std::string_view query) {
  std::string rest;
  for (bool dropped = false; !query.empty();) {
    const std::string_view pair = query.substr(0, query.find('&'));
    if (!pair.starts_with("id=") || std::exchange(dropped, true)) rest.append("&").append(pair);
    query.remove_prefix(std::min(query.size(), pair.size() + 1));
  }
  return rest;
}

// What one Broker's response means for its ids. Without results, `otherwise` applies to all of them.
struct Reading {
  std::vector<CancelResult> results;
  CancelResult otherwise;
  bool refusal = false;  // It can stand for the whole request.
};

Reading read(const BrokerResult& from, std::uint64_t node_id) {
  const auto all = [&](std::string_view result, std::string_view why, bool refusal = false) {
    return Reading{{}, {.result = std::string(result), .detail = fmt::format("{}: {:.200}", from.broker, why)}, refusal};
  };
  if (!from.response) return all(CancelResult::kUnresolved, from.failure);
  const int status = from.response->status;
  std::optional<wire::Cancellation> said = wire::read_cancellation(from.response->body);
  if (!said) return all(CancelResult::kUnresolved, fmt::format("HTTP {} with an unreadable body", status));
  if (said->node_id != 0 && said->node_id != node_id)
    return all(CancelResult::kUnresolved, fmt::format("the Broker there has the node id {}", said->node_id));
  if (status == 200 || said->message == wire::kNoneKnown)
    return {std::move(said->results), all(CancelResult::kUnresolved, "its response lacks this id").otherwise};
  const std::string why = fmt::format("HTTP {} {}{}{}", status, said->message, said->detail.empty() ? "" : ": ", said->detail);
  if (status / 100 != 4) return all(CancelResult::kUnresolved, why);
  if (said->message == "TOPIC_NOT_FOUND") return all(CancelResult::kUnknown, why, true);
  return all(status == 429 ? CancelResult::kUnresolved : CancelResult::kRefused, why, true);
}

}  // namespace

std::expected<CancelPlan, http::Response> plan_cancel(const http::Target& target, const Inventory& inventory) {
  const auto query = http::Query::parse(target.query);
  if (!query) return std::unexpected(http::error_response(400, "INVALID_REQUEST"));
  const std::string* list = query->find("id");
  auto ids = list != nullptr && !list->empty() ? wire::parse_ids(*list)
                                               : std::unexpected<std::string>("id must name the message to cancel");
  if (!ids) return std::unexpected(http::error_response(400, "E_BAD_ARGUMENT", ids.error()));
  if (auto refusal = refusal_of_shared_node_id(inventory)) return std::unexpected(std::move(*refusal));
  CancelPlan plan{std::move(*ids), {}, {}};
  std::map<std::uint64_t, std::vector<std::uint64_t>> by_node;
  for (const std::uint64_t id : plan.ids) {
    const std::uint64_t node_id = wire::node_of(id);
    CancelResult& result = plan.results.emplace_back(CancelResult{.id = hex16(id)});
    if (broker_of(node_id, inventory) != nullptr) {
      by_node[node_id].push_back(id);
      continue;
    }
    const bool certain = inventory.rules_out(node_id);
    result.result = certain ? CancelResult::kUnknown : CancelResult::kUnresolved;
    result.detail = fmt::format("{} with the node id {}", certain ? "there is no Broker" : "discovery lists no Broker", node_id);
  }
  for (const auto& [node_id, own] : by_node)
    plan.parts.push_back({*broker_of(node_id, inventory),
                          fmt::format("{}?id={}{}", wire::kCancelPath, wire::ids_text(own), query_without_ids(target.query))});
  return plan;
}

http::Response merge_cancel(CancelPlan plan, std::span<const BrokerResult> results) {
  RQ_CHECK(results.size() == plan.parts.size());
  bool same_refusal = !results.empty() && std::ranges::count(plan.results, CancelResult::kUnresolved, &CancelResult::result) == 0;
  for (std::size_t part = 0; part < results.size(); ++part) {
    const std::uint64_t node_id = plan.parts[part].broker.node_id;
    Reading reading = read(results[part], node_id);
    same_refusal = same_refusal && reading.refusal && results[part].response->body == results.front().response->body;
    for (std::size_t i = 0; i < plan.ids.size(); ++i) {
      if (wire::node_of(plan.ids[i]) != node_id) continue;
      const auto said = std::ranges::find(reading.results, plan.results[i].id, &CancelResult::id);
      reading.otherwise.id = plan.results[i].id;
      plan.results[i] = said != reading.results.end() ? std::move(*said) : reading.otherwise;
    }
  }
  if (same_refusal) return *results.front().response;

  wire::Cancellation merged{.results = std::move(plan.results)};
  http::Response response = proxy_error(200, {});
  const auto fail = [&](int status, std::string_view code, std::string_view result) {
    response = proxy_error(status, {});
    merged.message = code;
    merged.detail = std::ranges::find(merged.results, result, &CancelResult::result)->detail;
  };
  if (merged.any(CancelResult::kUnresolved)) {
    fail(503, "E_UNRESOLVED", CancelResult::kUnresolved);
  } else if (merged.any(CancelResult::kRefused)) {
    fail(409, "E_REFUSED", CancelResult::kRefused);
  } else if (merged.all(CancelResult::kUnknown)) {
    fail(404, wire::kNoneKnown, CancelResult::kUnknown);
  }
  response.content_type = http::kJson;
  response.body = wire::cancellation_json(merged);
  return response;
}

}  // namespace rq::proxy
