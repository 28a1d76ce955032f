#include "core/console/answers.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/base/attributes.h"
#include "core/base/hex.h"
#include "core/base/json_writer.h"
#include "core/base/text.h"
#include "core/http/query.h"
#include "core/nsq/names.h"

namespace rq::console {
namespace {

using What = Asked::What;

constexpr std::string_view kManagement = "/api/v1/management";

Asked refused(int status, std::string_view code, std::string_view detail) {
  Asked out;
  out.what = What::refused;
  out.refusal = refusal(status, code, detail);
  return out;
}

Asked refused_method() {
  Asked out = refused(405, "E_METHOD", "this address is read with GET");
  out.refusal.headers.add("Allow", "GET, HEAD");
  return out;
}

Asked read_manage(std::string_view method, std::string_view name) {
  constexpr std::pair<std::string_view, ManageRoute> kRoutes[] = {{"unlock", ManageRoute::unlock},
                                                                  {"lock", ManageRoute::lock},
                                                                  {"preview", ManageRoute::preview},
                                                                  {"apply", ManageRoute::apply},
                                                                  {"dead-letters", ManageRoute::letters},
                                                                  {"dead-letters/progress", ManageRoute::letters_progress},
                                                                  {"dead-letters/preview", ManageRoute::letters_preview},
                                                                  {"dead-letters/apply", ManageRoute::letters_apply},
                                                                  {"blocked-keys", ManageRoute::blocked_keys}};
  for (const auto& [known, route] : kRoutes) {
    if (name != known) continue;
    const bool reads =
        route == ManageRoute::letters || route == ManageRoute::letters_progress || route == ManageRoute::blocked_keys;
    if (reads && method != "GET" && method != "HEAD") return refused_method();
    if (!reads && method != "POST") {
      Asked out = refused(405, "E_METHOD", "this address is used with POST");
      out.refusal.headers.add("Allow", "POST");
      return out;
    }
    Asked out;
    out.what = What::manage;
    out.route = route;
    return out;
  }
  return refused(404, "E_NOT_FOUND", "there is no such address");
}

Asked read_snapshot(const std::optional<http::Query>& query) {
  if (!query) return refused(400, "E_QUERY", "the query cannot be read");
  Asked out;
  out.what = What::snapshot;
  if (const std::string* stamp = query->find("catalog")) {
    out.with_stamp = true;
    out.stamp = *stamp;
  }
  return out;
}

Asked read_clients(const std::optional<http::Query>& query) {
  Asked out;
  out.what = What::clients;
  const std::string* topic = query ? query->find("topic") : nullptr;
  const std::string* channel = query ? query->find("channel") : nullptr;
  if (topic == nullptr || !nsq::valid_name(*topic)) return refused(400, "E_BAD_TOPIC", "topic= is the name of a Topic");
  if (channel == nullptr || !nsq::valid_name(*channel)) return refused(400, "E_BAD_CHANNEL", "channel= is the name of a Channel");
  out.topic = *topic;
  out.channel = *channel;
  return out;
}

Asked read_find(const std::optional<http::Query>& query) {
  const std::string* topic = query ? query->find("topic") : nullptr;
  const std::string* id = query ? query->find("id") : nullptr;
  if (topic != nullptr && !nsq::valid_name(*topic)) return refused(400, "E_BAD_TOPIC", "topic= is the name of a Topic");
  if (const std::string* unique_id = query ? query->find("unique_id") : nullptr) {
    if (topic == nullptr || id != nullptr) return refused(400, "E_QUERY", "unique_id= needs topic=, and no id=");
    if (const std::string_view defect = defect_of_unique_id(*unique_id); !defect.empty()) return refused(400, "E_QUERY", defect);
    return {.what = What::find, .topic = *topic, .unique_id = *unique_id};
  }
  if (id == nullptr || !parse_hex16(*id)) return refused(400, "E_QUERY", "id= is 16 lowercase hexadecimal digits");
  return {.what = What::find, .topic = topic != nullptr ? *topic : "", .id = *id};
}

// "/queue" itself has to end with "/", or the page's relative addresses would mean others.
Asked to_folder(std::string_view base) {
  Asked out;
  out.what = What::refused;
  out.refusal = http::text_response("");
  out.refusal.status = 308;
  out.refusal.headers.add("Location", std::string(base) + "/");
  return out;
}

}  // namespace

Asked read_question(const http::Request& request, std::string_view base) {
  const auto target = http::parse_target(request.target);
  if (!target) return refused(400, "E_ADDRESS", "the address cannot be read");
  std::string_view path = target->path;
  if (!base.empty() && path == base) return to_folder(base);
  if (!base.empty() && path.starts_with(base) && path.substr(base.size()).starts_with('/')) path.remove_prefix(base.size());
  const bool reads = request.method == "GET" || request.method == "HEAD";
  if (path.starts_with(kManagement) && path.substr(kManagement.size()).starts_with('/'))
    return read_manage(request.method, path.substr(kManagement.size() + 1));
  if (!reads) return refused_method();
  if (path == "/api/v1/snapshot") return read_snapshot(http::Query::parse(target->query));
  if (path == "/api/v1/find") return read_find(http::Query::parse(target->query));
  if (path == "/api/v1/clients") return read_clients(http::Query::parse(target->query));
  Asked out;
  if (path == kManagement) {
    out.what = What::management;
  } else if (path == "/healthz") {
    out.what = What::health;
  } else if (path == "/readyz") {
    out.what = What::readiness;
  } else if (path == "/metrics") {
    out.what = What::metrics;
  } else if (path.starts_with("/api/")) {
    return refused(404, "E_NOT_FOUND", "there is no such address");
  }
  out.path = path;
  return out;
}

http::Response refusal(int status, std::string_view code, std::string_view detail) {
  std::string body;
  JsonWriter(body).begin_object().key("code").value(code).key("detail").value(detail).end_object();
  return plain_json(status, std::move(body));
}

http::Response plain_json(int status, std::string body) {
  http::Response response = http::json_response(std::move(body));
  response.status = status;
  response.headers.add("Cache-Control", "no-store");
  secure(response);
  return response;
}

void secure(http::Response& response) {
  response.nsq_header = false;
  response.headers.set("X-Content-Type-Options", "nosniff");
  response.headers.set("Referrer-Policy", "no-referrer");
  response.headers.set("X-Frame-Options", "DENY");
  // Charts set styles on their elements, and their exports are images made in the page.
  response.headers.set("Content-Security-Policy",
                       "default-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self' data: blob:; object-src 'none'; "
                       "base-uri 'self'; form-action 'self'; frame-ancestors 'none'");
}

// A coding with the weight 0 is one that is not wanted.
bool takes_gzip(const http::Request& request) {
  const std::string all = request.headers.joined("Accept-Encoding");
  std::string_view list = all;
  while (!list.empty()) {
    const std::size_t end = std::min(list.find(','), list.size());
    const std::string_view item = list.substr(0, end);
    list.remove_prefix(std::min(end + 1, list.size()));
    const std::size_t semicolon = std::min(item.find(';'), item.size());
    if (!equal_ignoring_case(trimmed(item.substr(0, semicolon), " \t"), "gzip")) continue;
    std::string weight(item.substr(semicolon));
    std::erase_if(weight, [](char c) { return c == ' ' || c == '\t' || c == ';'; });
    return weight.find_first_not_of("qQ=0.") != std::string::npos || weight.empty();
  }
  return false;
}

Slice choose(http::Response& head, const Text& text, bool gzip) {
  if (text.packed.empty()) return text.plain;
  head.headers.add("Vary", "Accept-Encoding");
  if (!gzip) return text.plain;
  head.headers.add("Content-Encoding", "gzip");
  return text.packed;
}

}  // namespace rq::console
