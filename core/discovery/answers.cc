#include "core/discovery/answers.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "core/base/json_writer.h"
#include "core/discovery/metrics.h"
#include "core/http/cors.h"
#include "core/http/query.h"
#include "core/nsq/identify.h"
#include "core/wire/producers.h"

namespace rq::discovery {
namespace {

using Who = Catalog::Who;

constexpr std::string_view kSelf = "rustqueue-discovery";

class TopicsText final : public http::Rendering {
 public:
  explicit TopicsText(const Catalog& catalog) : catalog_(catalog) { text_ = R"({"topics":[)"; }

 private:
  static constexpr std::size_t kNamesPerStep = 256;
  bool step() override {
    if (catalog_.put_next_topics(text_, last_, kNamesPerStep)) return true;
    text_ += "]}";
    return false;
  }
  const Catalog& catalog_;
  std::string last_;
};

class NodesText final : public http::Rendering {
 public:
  explicit NodesText(const Catalog& catalog) : catalog_(catalog) { text_ = R"({"producers":[)"; }

 private:
  bool step() override {
    if (catalog_.put_next_node(text_, last_)) return true;
    text_ += "]}";
    return false;
  }
  const Catalog& catalog_;
  Catalog::NodeCursor last_;
};

http::Response with_status(int status) {
  http::Response response = http::empty_response();
  response.status = status;
  return response;
}

// The ports and node ids by which producers tell the three apart.
std::string gateways_json(const std::string& address) {
  static constexpr std::uint16_t kTcp[] = {4150, 4152, 4153}, kHttp[] = {4151, 4154, 4155};
  std::string json = R"({"producers":[)";
  for (std::uint64_t i = 0; i < 3; ++i) {
    if (i > 0) json.push_back(',');
    json.append(wire::open_producer_json({address, kTcp[i], kHttp[i], 1'000'000 + i})).push_back('}');
  }
  return json + "]}";
}

std::string info_json(const View& view) {
  std::string out;
  JsonWriter json(out);
  json.begin_object().key("version").value(nsq::server_version()).key("broadcast_address").value(kSelf);
  json.key("hostname").value(kSelf).key("tcp_port").value(std::uint64_t{0}).key("http_port").value(std::uint64_t{view.http_port});
  json.key("broker_count").value(std::uint64_t{view.catalog.count(Who::consumers)}).end_object();
  return out;
}

http::Response health(const View& view) {
  std::string out;
  JsonWriter json(out);
  json.begin_object().key("status").value(view.stopping ? "stopping" : view.source_ready ? "ready" : "source-unavailable");
  json.key("broker_count").value(std::uint64_t{view.catalog.count(Who::consumers)});
  json.key("lookup_ready").value(lookup_ready(view)).end_object();
  http::Response response = http::json_response(std::move(out));
  if (!view.source_ready || view.stopping) response.status = 503;
  return response;
}

// Without its closing brace.
std::string open_producers_json(const Catalog& catalog, Who who) {
  std::string out = R"({"revision":)" + std::to_string(catalog.revision()) + R"(,"producers":)";
  catalog.put_producers(out, who);
  return out;
}

std::string brokers_json(const View& view) {
  std::string out = open_producers_json(view.catalog, Who::all);
  if (view.owners != nullptr && view.owners->expected()) out += R"(,"expected":)" + std::to_string(*view.owners->expected());
  bool begun = false;
  if (view.endpoints != nullptr) {
    for (const std::string& endpoint : *view.endpoints) {
      if (view.catalog.knows(endpoint)) continue;
      out += std::exchange(begun, true) ? "," : R"(,"unreachable":[)";
      put_json_string(out, endpoint);
    }
  }
  return out + (begun ? "]}" : "}");
}

std::string head_json(const Catalog& catalog) {
  return R"({"revision":)" + std::to_string(catalog.revision()) + R"(,"broker_count":)" +
         std::to_string(catalog.count(Who::offered)) + "}";
}

std::string lookup_json(const Catalog& catalog, std::string_view topic, bool producers) {
  std::string out = R"({"channels":)";
  catalog.put_channels(out, topic);
  if (producers) {
    out += R"(,"producers":)";
    catalog.put_owners(out, topic);
  }
  return out + "}";
}

enum class Path : std::uint8_t {
  ping,
  info,
  lookup,
  topics,
  channels,
  nodes,
  head,
  publishers,
  brokers,
  owners,
  health,
  metrics
};
constexpr std::pair<std::string_view, Path> kPaths[] = {
    {"/ping", Path::ping},
    {"/info", Path::info},
    {"/lookup", Path::lookup},
    {"/topics", Path::topics},
    {"/channels", Path::channels},
    {"/nodes", Path::nodes},
    {"/v1/publishers/head", Path::head},
    {"/v1/publishers", Path::publishers},
    {"/v1/brokers", Path::brokers},
    {"/v1/owners", Path::owners},
    {"/v1/health", Path::health},
    {"/metrics", Path::metrics},
};

// What can be said whether or not the Brokers are known.
std::optional<http::Response> answer_always(Path path, const View& view) {
  switch (path) {
    case Path::ping:
      return http::text_response("OK");
    case Path::info:
      return http::json_response(info_json(view));
    case Path::health:
      return health(view);
    case Path::metrics:
      return http::text_response(metrics_text(view));
    default:
      return std::nullopt;
  }
}

Answer answer_of(Path path, const std::string* topic, const View& view) {
  const Catalog& catalog = view.catalog;
  switch (path) {
    case Path::topics:
      return {http::json_response({}), std::make_unique<TopicsText>(catalog)};
    case Path::nodes:
      if (view.gateways.enabled) return {http::json_response(gateways_json(view.gateways.address)), nullptr};
      return {http::json_response({}), std::make_unique<NodesText>(catalog)};
    case Path::head:
      return {http::json_response(head_json(catalog)), nullptr};
    case Path::publishers:
      return {http::json_response(open_producers_json(catalog, Who::offered) + "}"), nullptr};
    case Path::brokers:
      return {http::json_response(brokers_json(view)), nullptr};
    default:
      return {http::json_response(lookup_json(catalog, *topic, path == Path::lookup)), nullptr};
  }
}

Answer owners_answer(std::string_view query_text, const View& view) {
  const std::optional<http::Query> query = http::Query::parse(query_text);
  if (!query) return {http::error_response(400, "INVALID_REQUEST"), nullptr};
  if (view.owners == nullptr) return {with_status(404), nullptr};
  if (view.owners->too_long())
    return {http::error_response(507, "E_TOO_LARGE", "the list of Topics and Channels is longer than 16 MiB"), nullptr};
  const std::string* revision = query->find("revision");
  Owners::Text text = view.owners->json(revision != nullptr ? *revision : "", view.now);
  return {http::json_response(std::move(text.head)), nullptr, std::move(text.list)};
}

Answer route(const http::Request& request, const View& view) {
  const auto target = http::parse_target(request.target);
  if (!target) return {http::error_response(400, "INVALID_REQUEST"), nullptr};
  if (target->path == "/channel/delete") {
    if (request.method != "POST") return {with_status(405), nullptr};
    http::Response response = http::text_response("E_NOT_FOUND Kodo cleanup compatibility is disabled");
    response.status = 404;
    return {std::move(response), nullptr};
  }
  const auto* entry = std::find_if(std::begin(kPaths), std::end(kPaths), [&](const auto& e) { return e.first == target->path; });
  if (entry == std::end(kPaths)) return {with_status(404), nullptr};
  const Path path = entry->second;
  if (request.method == "OPTIONS" && path == Path::lookup && !view.allowed_origins.empty())
    return {http::empty_response(), nullptr};
  if (request.method != "GET" && request.method != "HEAD") return {with_status(405), nullptr};

  if (auto response = answer_always(path, view)) return {std::move(*response), nullptr};
  std::optional<http::Query> query;
  const std::string* topic = nullptr;
  if (path == Path::lookup || path == Path::channels) {
    query = http::Query::parse(target->query);
    topic = query ? query->find("topic") : nullptr;
    if (topic == nullptr || topic->empty()) return {http::error_response(400, "MISSING_ARG_TOPIC"), nullptr};
  }
  if (!view.source_ready) return {http::error_response(503, "discovery source is not ready"), nullptr};
  if (path == Path::owners) return owners_answer(target->query, view);
  return answer_of(path, topic, view);
}

std::string external_lookup_json(std::string_view topic, const View& view) {
  std::string out = R"({"channels":)";
  view.catalog.put_channels(out, topic);
  out += R"(,"producers":[)";
  for (const wire::Producer* owner : view.catalog.owners(topic)) {
    const std::optional<wire::Producer> outside = view.external->of(*owner);
    if (!outside) continue;
    if (out.back() != '[') out.push_back(',');
    out.append(wire::open_producer_json(*outside)).push_back('}');
  }
  return out + "]}";
}

http::Response route_external(const http::Request& request, const View& view) {
  const auto target = http::parse_target(request.target);
  if (!target) return http::error_response(400, "INVALID_REQUEST");
  if (target->path != "/lookup" && target->path != "/ping") return with_status(404);
  if (request.method != "GET" && request.method != "HEAD") return with_status(405);
  if (target->path == "/ping") return http::text_response("OK");
  const std::optional<http::Query> query = http::Query::parse(target->query);
  const std::string* topic = query ? query->find("topic") : nullptr;
  if (topic == nullptr || topic->empty()) return http::error_response(400, "MISSING_ARG_TOPIC");
  if (!view.source_ready) return http::error_response(503, "discovery source is not ready");
  if (view.external == nullptr) return http::error_response(503, "the external addresses are not known");
  return http::json_response(external_lookup_json(*topic, view));
}

}  // namespace

http::Response external_answer(const http::Request& request, const View& view) {
  http::Response response = route_external(request, view);
  if (view.stopping) response.close = true;
  return response;
}

bool lookup_ready(const View& view) {
  if (!view.source_ready || !view.gateways.enabled) return view.source_ready;
  const std::vector<std::uint64_t> ids = view.catalog.node_ids(Who::consumers);
  if (view.source_stale || ids.size() != 3 || ids.front() == 0) return false;
  bool shards[3] = {};
  for (const std::uint64_t id : ids) shards[(id - 1) % 3] = true;
  return shards[0] && shards[1] && shards[2];
}

Answer answer(const http::Request& request, const View& view) {
  Answer made = route(request, view);
  const std::string_view target = request.target;
  if (target.substr(0, target.find('?')) == "/lookup") http::allow_origin(made.response, request, view.allowed_origins);
  if (view.stopping) made.response.close = true;  // the client's next connection goes to another replica
  return made;
}

}  // namespace rq::discovery
