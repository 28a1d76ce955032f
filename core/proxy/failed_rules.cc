#include "core/proxy/failed_rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/hex.h"
#include "core/base/text.h"
#include "core/pull/response.h"
#include "core/wire/error_body.h"
#include "core/wire/failed_jobs.h"
#include "core/wire/message_ids.h"

namespace rq::proxy {
namespace {

constexpr std::size_t kFailedPageBytesMax = 6 << 20;  // of encoded bodies, which is about a Broker's 4 MiB

struct FailedSource {
  wire::FailedPage page;
  std::size_t taken = 0;

  bool has_rows() const { return taken < page.jobs.size(); }
  bool holds_back() const { return !has_rows() && !page.next.empty(); }
};

std::string parameter_of(const http::Target& target, std::string_view key) {
  const auto query = http::Query::parse(target.query);
  const std::string* value = query ? query->find(key) : nullptr;
  return value != nullptr ? *value : std::string();
}

std::string code_in(const BrokerResult& result) {
  return result.response && result.response->status != 200 ? wire::read_error_body(result.response->body).code : std::string();
}

bool lacks_channel(const BrokerResult& result) {
  const std::string code = code_in(result);
  return code == "TOPIC_NOT_FOUND" || code == "CHANNEL_NOT_FOUND";
}

// The caller has to change the request, the token or the Broker's settings.
bool is_callers_fault(const BrokerResult& result) {
  const int status = result.response ? result.response->status : 0;
  return status == 400 || status == 401 || status == 403 || status == 409;
}

std::string why_missing(const BrokerResult& result) {
  if (!result.response) return fmt::format("{}: {}", result.broker, result.failure);
  if (result.response->status == 200) return result.broker + ": another server responds at this address";
  if (code_in(result) == "NOT_FOUND") return result.broker + ": the Broker is older than 0.18.0";
  return fmt::format("{}: HTTP {} {:.64}", result.broker, result.response->status, code_in(result));
}

std::vector<wire::FailedJob> take_oldest(std::vector<FailedSource>& sources, std::uint64_t limit) {
  std::vector<wire::FailedJob> jobs;
  const auto age = [](const FailedSource& source) {
    return std::pair(source.has_rows() ? source.page.jobs[source.taken].failed_at_ms : INT64_MAX, source.page.node_id);
  };
  for (std::size_t bytes = 0; jobs.size() < limit && std::ranges::none_of(sources, &FailedSource::holds_back);) {
    const auto oldest = std::ranges::min_element(sources, {}, age);
    if (oldest == sources.end() || !oldest->has_rows()) break;
    wire::FailedJob& job = oldest->page.jobs[oldest->taken];
    bytes += job.body_base64.size();
    if (bytes > kFailedPageBytesMax && !jobs.empty()) break;
    jobs.push_back(std::move(job));
    ++oldest->taken;
  }
  return jobs;
}

std::string next_cursor(wire::FailedCursor cursor, std::span<const FailedSource> sources) {
  bool has_more = false;
  for (const FailedSource& source : sources) {
    const std::uint64_t node_id = source.page.node_id;
    has_more = has_more || source.has_rows() || source.holds_back();
    if (source.has_rows()) {
      cursor[node_id] = source.page.jobs[source.taken].position;
    } else if (source.holds_back()) {
      cursor[node_id] = wire::parse_failed_cursor(source.page.next).value_or(wire::FailedCursor{})[node_id];
    } else if (source.taken > 0) {
      cursor[node_id] = source.page.jobs.back().position + 1;
    }
  }
  return has_more ? wire::failed_cursor_text(cursor) : std::string();
}

}  // namespace

std::optional<std::uint64_t> node_named_by(const http::Target& target) {
  const std::string ids = parameter_of(target, "id");
  return parse_hex16(std::string_view(ids).substr(0, ids.find(','))).transform(wire::node_of);
}

http::Response merge_failed_pages(const http::Target& target, std::span<const wire::Producer> brokers,
                                  std::span<const BrokerResult> results) {
  if (const auto refused = std::ranges::find_if(results, is_callers_fault); refused != results.end()) return *refused->response;
  const auto is_too_old = [](const BrokerResult& result) { return code_in(result) == "NOT_FOUND"; };
  if (std::ranges::all_of(results, lacks_channel) || std::ranges::all_of(results, is_too_old)) return *results.front().response;

  wire::FailedPage merged;
  std::vector<FailedSource> sources;
  for (std::size_t i = 0; i < results.size(); ++i) {
    const bool is_ok = results[i].response && results[i].response->status == 200;
    std::optional<wire::FailedPage> page = is_ok ? wire::read_failed_page(results[i].response->body) : std::nullopt;
    if (page && page->node_id == brokers[i].node_id) {
      merged.total += page->total;
      sources.push_back({std::move(*page)});
    } else if (!lacks_channel(results[i])) {
      merged.missing.push_back(why_missing(results[i]));
    }
  }
  if (merged.missing.size() == results.size()) return pull::unavailable(merged.missing.front());

  // A Broker has accepted both parameters.
  merged.jobs = take_oldest(sources, parse_decimal(parameter_of(target, "limit")).value_or(wire::kFailedJobsDefault));
  merged.next = next_cursor(wire::parse_failed_cursor(parameter_of(target, "after")).value_or(wire::FailedCursor{}), sources);
  merged.partial = !merged.missing.empty();
  return http::json_response(wire::failed_page_json(merged));
}

// The address may be another Broker's by now, and that one would call every id unknown.
http::Response relay_failed_change(const wire::Producer& broker, const BrokerResult& result) {
  if (result.response && result.response->status != 200) return *result.response;
  const std::optional<wire::FailedChange> change =
      result.response ? wire::read_failed_change(result.response->body) : std::nullopt;
  return change && change->node_id == broker.node_id ? *result.response : pull::unavailable(why_missing(result));
}

}  // namespace rq::proxy
