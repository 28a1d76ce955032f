#include "core/pull/response.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "core/base/json_reader.h"
#include "core/base/json_writer.h"
#include "core/pull/request.h"
#include "core/wire/error_body.h"

namespace rq::pull {
namespace {

// 0.17.0 has no subcode for this 403, and tells it from the one for a missing grant by these words.
constexpr std::string_view kSwitchedOff = "receiving over HTTP is off";

struct ListedResult {
  std::uint64_t status = 0;
};
void add_members(JsonObject& object, ListedResult& result) { object.add("status", result.status); }

struct EndingRow {
  std::string_view reason, detail;
};
// In the order of Ending.
constexpr EndingRow kEndings[] = {
    {"answered", "nothing changed: this job was already finished, requeued or rejected with this receipt"},
    {"expired", "nothing changed: the lease has run out; ask for a longer lease, or extend it while the job runs"},
    {"limit",
     "nothing changed: the lease reached its limit; raise the Topic's max_lease_seconds or queue.max_message_timeout_ms"},
    {"removed",
     "nothing changed: the job was cancelled, moved to the dead letters or dropped by its TTL, "
     "or its Channel was emptied, rewound or deleted"},
    {"unknown", "nothing changed: the receipt belongs to another Channel, or its lease ended long ago or with a restart"},
};

const EndingRow& row_of(Ending ending) { return kEndings[static_cast<std::size_t>(ending)]; }

}  // namespace

http::Response no_message(bool lacks_topic) {
  http::Response response = http::empty_response();
  response.status = 204;
  if (lacks_topic) response.headers.add(kNoTopicHeader, "true");
  return response;
}

http::Response lease_over(Ending ending) {
  std::string body;
  JsonWriter json(body);
  json.begin_object().key("message").value("E_LEASE_OVER");
  json.key("detail").value(row_of(ending).detail);
  json.key("reason").value(row_of(ending).reason).end_object();
  http::Response response = http::json_response(std::move(body));
  response.status = 410;
  return response;
}

http::Response receipt_response(const Result& result) {
  if (result.ending) return lease_over(*result.ending);
  return http::text_response(result.lease_ms ? std::to_string(*result.lease_ms) : "OK");
}

http::Response receipts_response(std::span<const Result> results) {
  std::string body = R"({"results":[)";
  for (const Result& result : results) {
    if (&result != results.data()) body += ',';
    if (result.ending) {
      body += fmt::format(R"({{"status":410,"reason":"{}"}})", row_of(*result.ending).reason);
    } else if (result.lease_ms) {
      body += fmt::format(R"({{"status":200,"lease_ms":{}}})", *result.lease_ms);
    } else {
      body += R"({"status":200})";
    }
  }
  body += "]}";
  return http::json_response(std::move(body));
}

std::uint64_t successes_in(std::string_view results) {
  std::vector<ListedResult> list;
  JsonObject document;
  document.add("results", list);
  if (read_json(bytes_of(results), document)) return 0;
  return static_cast<std::uint64_t>(std::ranges::count(list, 200u, &ListedResult::status));
}

http::Response unavailable(std::string_view why) {
  http::Response response = http::error_response(503, "E_UNAVAILABLE", why);
  response.headers.add("Retry-After", "1");
  return response;
}

http::Response switched_off(std::string_view broker) {
  const std::string detail = fmt::format("{}{}{}; set queue.http_consumers (in the chart, queue.httpConsumers)", kSwitchedOff,
                                         broker.empty() ? "" : " on the Broker ", broker);
  http::Response response = http::error_response(403, "E_FORBIDDEN");
  response.body = wire::write_error_body({"E_FORBIDDEN", nsq::Subcode::pulling_off}, detail);
  return response;
}

bool says_switched_off(const http::Response& response) {
  return response.status == 403 &&
         (wire::read_error_body(response.body).subcode == nsq::Subcode::pulling_off || response.body.contains(kSwitchedOff));
}

http::Response watch_response(std::uint64_t waiting, bool lacks_topic) {
  http::Response response = http::json_response(fmt::format(R"({{"waiting":{}}})", waiting));
  if (lacks_topic) response.headers.add(kNoTopicHeader, "true");
  return response;
}

std::optional<std::uint64_t> waiting_of(std::string_view watch_body) {
  std::uint64_t waiting = 0;
  JsonObject document;
  document.add("waiting", waiting);
  return read_json(bytes_of(watch_body), document) ? std::nullopt : std::optional(waiting);
}

}  // namespace rq::pull
