// Any bytes as a request target, a query, a proxy's list of workers, and the body of a publish or in a batch.
#include <boost/json/parse.hpp>
#include <cstdint>
#include <string>

#include "core/base/base64.h"
#include "core/base/check.h"
#include "core/broker/http/http_arguments.h"
#include "core/broker/http/http_publish.h"
#include "core/http/query.h"
#include "core/nsq/names.h"
#include "core/pull/batch.h"
#include "core/pull/recent_workers.h"
#include "core/pull/request.h"
#include "core/pull/response.h"

namespace {

// What the routes for peek, dead letters and policies accept is within their limits.
void check_arguments(std::string_view query) {
  using namespace rq::broker;
  for (const Route route : {Route::peek, Route::dead_letters, Route::blocked_keys})
    if (const auto peek = parse_peek(route, query))
      RQ_CHECK(rq::nsq::valid_name(peek->topic) && peek->limit >= 1 && peek->limit <= kPeekMessagesMax);
  for (const Route route : {Route::letters_redrive, Route::letters_redrive_ids, Route::letters_purge, Route::letters_move})
    if (const auto transfer = parse_transfer(route, query))
      RQ_CHECK(rq::nsq::valid_name(transfer->channel) && transfer->limit >= 1 && transfer->limit <= kRedriveMessagesMax);
  if (const auto list = parse_console_list(query, 2)) RQ_CHECK(list->strict && list->body_bytes == 0 && list->via.empty());
  const Routed of_console{
      .target = {.path = "", .query = std::string(query)}, .argument = "", .parameters = "topic, channel, tail"};
  if (const auto purge = parse_console_transfer(Route::letters_purge, query); purge && !refuse_parameters(of_console))
    RQ_CHECK(purge->strict && purge->via.empty() && !purge->with_refused);
  if (const auto cancel = parse_cancel(query)) RQ_CHECK(rq::nsq::valid_name(cancel->topic) && !cancel->ids.empty());
  if (const auto find = parse_find(query)) RQ_CHECK(rq::nsq::valid_name(find->topic) || (find->topic + find->channel).empty());
  if (const auto policy = parse_policy(query)) RQ_CHECK(policy->policy.valid());
}

// The proxy writes a worker's request anew, so the Broker must read the same from it.
void check_worker(std::string_view query) {
  using namespace rq::pull;
  for (const Verb verb : {Verb::receive, Verb::watch, Verb::finish, Verb::requeue, Verb::reject, Verb::extend}) {
    const auto request = parse(verb, query, "");
    if (!request) continue;
    RQ_CHECK(rq::nsq::valid_name(request->channel) && request->wait_ms <= kWaitMsMax && request->defer_ms >= 0);
    const auto target = rq::http::parse_target(request->target());
    RQ_CHECK(target && verb_of(target->path) == verb);
    const auto again = parse(verb, target->query, "");
    RQ_CHECK(again && *again == *request);
  }
  (void)waiting_of(query);
}

// The workers that one header has named survive the next one.
void check_roll_call(std::string_view header) {
  const rq::Instant now{}, until = now + rq::kSecond;
  rq::pull::RecentWorkers first, second;
  first.note_header(header, until, now);
  second.note_header(first.header(SIZE_MAX, now), until, now);
  RQ_CHECK(second.list(now) == first.list(now) && second.is_complete(now) == first.is_complete(now));
}

// Any body comes out of a batch as it went in.
void check_batch(std::string_view body) {
  const rq::pull::BatchMessage message{.receipt = {}, .body = body};
  const boost::json::value batch = boost::json::parse(rq::pull::batch_json(std::span(&message, 1)));
  const boost::json::object& fields = batch.at("messages").at(0).as_object();
  if (const boost::json::value* text = fields.if_contains("body")) {
    RQ_CHECK(std::string_view(text->as_string()) == body);
  } else {
    RQ_CHECK(rq::from_base64(fields.at("body_base64").as_string()) == body);
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto target = rq::http::parse_target(text)) {
    RQ_CHECK(target->path == "*" || target->path.starts_with('/'));
    (void)rq::http::Query::parse(target->query);
  }
  check_arguments(text);
  check_worker(text);
  check_roll_call(text);
  check_batch(text);
  const std::size_t cut = text.find('\n');
  if (cut == std::string_view::npos) return 0;
  const rq::broker::PublishLimits limits{64, 4'096, 1'000};
  const rq::Slice body = rq::Slice::copy_of(rq::bytes_of(text.substr(cut + 1)));
  for (const auto& parsed :
       {rq::broker::parse_pub(text.substr(0, cut), body, limits), rq::broker::parse_mpub(text.substr(0, cut), body, limits)}) {
    if (parsed.refusal) continue;
    RQ_CHECK(parsed.request.defer_ms >= 0 && parsed.request.defer_ms <= 1'000);
    for (const rq::Slice& message : parsed.request.bodies) RQ_CHECK(!message.empty());
    for (const rq::Attributes& attributes : parsed.request.attributes()) RQ_CHECK(rq::defect_of(attributes).empty());
    RQ_CHECK(parsed.request.dropped_traceparents() <= parsed.request.bodies.size());
  }
  return 0;
}
