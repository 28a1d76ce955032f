#include "core/proxy/http_rules.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <vector>

#include "core/base/attributes.h"
#include "core/base/check.h"
#include "core/base/text.h"
#include "core/http/web_pages.h"
#include "core/pull/request.h"
#include "core/wire/cancellation.h"
#include "core/wire/error_body.h"
#include "core/wire/failed_jobs.h"

namespace rq::proxy {
namespace {

constexpr std::string_view kHopByHop[] = {"Connection",        "Keep-Alive", "TE",   "Trailer",
                                          "Transfer-Encoding", "Upgrade",    "Host", "Content-Length"};

bool is_hop_by_hop(const http::Headers& headers, std::string_view name) {
  const auto same = [&](std::string_view other) { return equal_ignoring_case(name, other); };
  return std::ranges::any_of(kHopByHop, same) || equal_ignoring_case(name.substr(0, 6), "Proxy-") ||
         headers.lists("Connection", name);
}

bool is_own_path(std::string_view path) {
  return path == "/ping" || path == "/v1/health" || path == "/metrics" || path == wire::kProxyStatusPath;
}

bool is_lookup(std::string_view path) {
  return path == "/lookup" || path == "/topics" || path == "/channels" || path == "/nodes";
}
bool is_statistics(std::string_view path) { return path == "/stats" || path == "/v1/stats"; }

bool is_overview(std::string_view path) {
  constexpr std::string_view kPrefixes[] = {"/v1/observe", "/v1/registry", "/v1/capabilities", "/v1/users",
                                            "/v1/drain",   "/config/",     "/v1/ws/topics/"};
  return is_lookup(path) || is_statistics(path) ||
         std::ranges::any_of(kPrefixes, [path](std::string_view prefix) { return path.starts_with(prefix); });
}

bool is_failed_path(std::string_view path) {
  return path == wire::kFailedListPath || path == wire::kFailedRetryPath || path == wire::kFailedDiscardPath;
}

bool is_made_for_pages(std::string_view path) { return path == "/lookup" || path.starts_with("/v1/ws/topics/"); }

std::string find_long_line(std::string_view text, std::uint64_t bytes_max) {
  for (std::size_t at = 0, line = 1; at < text.size(); ++line) {
    const std::size_t end = std::min(text.find('\n', at), text.size());
    if (end - at > bytes_max) return fmt::format("line {} ({} bytes)", line, end - at);
    at = end + 1;
  }
  return {};
}

// A count, then the size and the bytes of each message. Its attributes don't count, and their form begins with four more bytes.
std::string find_long_entry(ConstBuf body, std::uint64_t bytes_max, std::string_view form) {
  const bool has_attributes = form == "attributes" || form == "unique";
  if (has_attributes) body = body.subspan(std::min<std::size_t>(body.size(), 4));
  if (body.size() < 4) return {};
  const std::uint32_t count = load32(body.data());
  for (std::uint64_t at = 4, number = 1; number <= count && at + 4 <= body.size(); ++number) {
    const std::uint64_t size = load32(body.data() + at);
    std::string_view rest = text_of(body.subspan(at + 4));
    if (has_attributes) take_attributes(rest);
    if (form == "unique") take_short_text(rest);
    const std::uint64_t attribute_bytes = body.size() - (at + 4) - rest.size();
    if (size > bytes_max + attribute_bytes)
      return fmt::format("message {} of {} ({} bytes)", number, count, size - attribute_bytes);
    at += 4 + size;
  }
  return {};
}

std::string failure_text(const BrokerResult& result) {
  if (result.response) return fmt::format("{} (HTTP {} {:.200})", result.broker, result.response->status, result.response->body);
  return fmt::format("{} ({}{})", result.broker, result.failure, result.in_doubt ? ", outcome unknown" : "");
}

}  // namespace

HttpRoute route_of(std::string_view method, std::string_view path) {
  if (is_own_path(path)) return HttpRoute::own;
  if (path == wire::kFailedListPath) return HttpRoute::failed_list;
  if (is_failed_path(path)) return HttpRoute::failed_change;
  if (path == "/v1/peek" || path.starts_with("/v1/dead-letters") || path.starts_with("/v1/blocked-keys") ||
      path == "/v1/topics/policy" || path == "/v1/channels/rewind" || path == "/v1/manage/dead-letters" ||
      path == "/v1/manage/blocked-keys" || pull::verb_of(path) == pull::Verb::watch)
    return HttpRoute::only_broker;
  if (method == "GET" && path == "/v1/find") return HttpRoute::find;
  if (method == "GET" && is_overview(path)) return HttpRoute::overview;
  if (method == "PUT" && path.starts_with("/config/")) return HttpRoute::only_broker;
  if (method != "POST") return HttpRoute::any_broker;
  if (path == "/pub" || path == "/mpub") return HttpRoute::publish;
  if (path == wire::kCancelPath) return HttpRoute::cancel;
  if (const auto verb = pull::verb_of(path)) return verb == pull::Verb::receive ? HttpRoute::receive : HttpRoute::receipt;
  if (path.starts_with("/topic/") || path.starts_with("/channel/")) return HttpRoute::every_broker;
  if (path == "/v1/drain" || path == "/v1/storage/scrub" || path.starts_with("/v1/manage/")) return HttpRoute::only_broker;
  return HttpRoute::any_broker;
}

std::string_view only_method(std::string_view path) {
  if (path == "/channel/delete" || is_failed_path(path)) return "POST";
  return path == "/stats" || is_own_path(path) ? "GET" : "";
}

bool is_for_applications(std::string_view path) {
  constexpr std::string_view kPaths[] = {"/pub",     "/mpub", wire::kCancelPath, "/topic/create", "/channel/create",
                                         "/v1/find", "/ping", "/v1/health"};
  if (const auto verb = pull::verb_of(path)) return verb != pull::Verb::watch;
  return std::ranges::count(kPaths, path) > 0 || is_failed_path(path);
}

std::string advice_for(std::string_view path, std::string_view broker) {
  if (is_lookup(path)) return "send it to discovery, usually on port 4161";
  if (is_statistics(path))
    return fmt::format("use rustqueuectl stats, or ask every broker and add them up, for example {}", broker);
  return fmt::format("send it to that broker directly, for example {}", broker);
}

bool is_safe(std::string_view method) { return method == "GET" || method == "HEAD" || method == "OPTIONS"; }

std::string origin_form(std::string_view target) {
  const std::size_t scheme_end = target.starts_with('/') ? std::string_view::npos : target.find("://");
  if (scheme_end == std::string_view::npos) return std::string(target);
  const std::string_view rest = target.substr(std::min(target.find_first_of("/?", scheme_end + 3), target.size()));
  return rest.starts_with('/') ? std::string(rest) : "/" + std::string(rest);
}

http::Headers end_to_end(const http::Headers& headers) {
  http::Headers out;
  for (const http::Header& header : headers) {
    if (!is_hop_by_hop(headers, header.name)) out.add(header.name, header.value);
  }
  return out;
}

bool refuses_page(const http::Request& request, std::string_view path, std::span<const std::string> origins) {
  return http::is_from_foreign_page(request, origins) && !is_made_for_pages(path);
}

void vouch_for_page(http::Headers& forwarded, const http::Request& request, std::string_view path,
                    std::span<const std::string> origins) {
  if (!is_made_for_pages(path)) forwarded.remove("Origin");
  if (!is_safe(request.method)) return;
  forwarded.remove("X-Forwarded-Host");
  if (const std::string_view host = request.header("Host"); http::is_foreign_host(host, {}, origins))
    forwarded.add("X-Forwarded-Host", host);
}

std::string find_long_message(const http::Target& target, ConstBuf body, std::uint64_t bytes_max) {
  if (body.size() <= bytes_max) return {};
  if (target.path == "/pub") return "the message";
  const auto query = http::Query::parse(target.query);
  const std::string* binary = query ? query->find("binary") : nullptr;
  const bool lines = binary == nullptr || *binary == "0" || *binary == "false";
  return lines ? find_long_line(text_of(body), bytes_max) : find_long_entry(body, bytes_max, *binary);
}

std::string topic_of(const http::Target& target) {
  const auto query = http::Query::parse(target.query);
  const std::string* topic = query ? query->find("topic") : nullptr;
  return topic != nullptr ? *topic : std::string();
}

std::optional<Rejection> rejection_of(const http::Response& response) {
  using nsq::Subcode;
  if (response.status == 404 || response.status == 405 || response.status == 501)
    return Rejection{"the server there is not a Broker"};
  if (response.status == 508) return Rejection{"its advertised address leads back to this proxy"};
  if (response.status != 429 && response.status != 503) return std::nullopt;
  const wire::ErrorBody error = wire::read_error_body(response.body);
  if (response.status == 429) return Rejection{"E_THROTTLED", error.subcode, error.home};
  if (error.subcode == Subcode::opening) return Rejection{"its data directory is being opened", error.subcode};
  // Other 503s, such as a plain E_STORAGE, can follow a write.
  for (const std::string_view code :
       {"E_DRAINING", "E_THROTTLED", "E_MANAGEMENT_UNAVAILABLE", "E_CONNECTION_LIMIT", "E_NO_BROKER"})
    if (error.code == code) return Rejection{code};
  return std::nullopt;
}

http::Response proxy_error(int status, std::string_view text) {
  http::Response response = http::text_response(text);
  response.status = status;
  response.nsq_header = false;
  if (status == 429 || status == 503) response.headers.add("Retry-After", "1");
  return response;
}

void put_error_in_json(http::Response& response) {
  if (response.status < 400 || response.headers.find(kBrokerHeader) != nullptr || !response.body.starts_with("E_")) return;
  const std::string_view text = response.body, code = nsq::code_of(text);
  http::Response json = http::error_response(response.status, code, text.substr(std::min(text.size(), code.size() + 1)));
  response.content_type = json.content_type;
  response.body = std::move(json.body);
}

http::Response merge_results(std::span<const BrokerResult> results) {
  RQ_CHECK(!results.empty());
  std::vector<const BrokerResult*> applied, failed;
  for (const BrokerResult& result : results) {
    const int status = result.response ? result.response->status : 0;
    if (status != 404) (status / 100 == 2 ? applied : failed).push_back(&result);
  }
  if (failed.empty()) return *(applied.empty() ? results.front() : *applied.front()).response;

  const auto as_first = [&](const BrokerResult* other) {
    return other->response && other->response->status == failed.front()->response->status;
  };
  if (applied.empty() && failed.front()->response && std::ranges::all_of(failed, as_first)) return *failed.front()->response;

  std::vector<std::string> applied_on, failed_on;
  for (const BrokerResult* result : applied) applied_on.push_back(result->broker);
  for (const BrokerResult* result : failed) failed_on.push_back(failure_text(*result));
  const std::string failures = fmt::format("failed on {}", fmt::join(failed_on, ", "));
  if (!applied.empty())
    return proxy_error(502, fmt::format("E_PARTIAL applied on {}; {}", fmt::join(applied_on, ", "), failures));
  if (std::ranges::any_of(failed, &BrokerResult::in_doubt)) return proxy_error(502, "E_AMBIGUOUS " + failures);
  const bool any_response = std::ranges::any_of(results, [](const BrokerResult& result) { return result.response.has_value(); });
  return proxy_error(503, (any_response ? "E_BROKER_FAILED " : "E_NO_BROKER ") + failures);
}

}  // namespace rq::proxy
