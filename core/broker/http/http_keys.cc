// The routes for blocked keys. Skipping a job is a move to the dead letters.
#include <algorithm>
#include <functional>
#include <utility>

#include "core/base/hex.h"
#include "core/base/json_writer.h"
#include "core/broker/http/http_api.h"
#include "core/broker/http/http_arguments.h"

namespace rq::broker {

void HttpApi::act_key_retry(Exchange& exchange) {
  auto request = parse_key_retry(exchange.routed->target.query);
  if (!request) return respond(exchange, std::move(request.error()));
  env_.engine.retry_blocking_job(request->topic, request->channel, request->id, wait(exchange), now_);
}

http::Response HttpApi::blocked_keys_response(queue::PeekDone page, const Routed& routed) const {
  std::ranges::stable_sort(page.messages, std::greater(), &queue::PeekedMessage::waiting);
  std::string body;
  JsonWriter json(body);
  json.begin_object().key("node_id").value(env_.config.node.id).key("blocked").value(page.blocked);
  json.key("complete").value(page.complete).key("shows_errors").value(shows_errors(routed));
  json.key("jobs").begin_array();
  for (const queue::PeekedMessage& job : page.messages) {
    json.begin_object().key("id").value(hex16(job.id));
    if (!job.key.empty()) json.key("key").value(job.key);
    json.key("state").value(queue::kMessageStates[static_cast<std::size_t>(job.state)]);
    json.key("attempts").value(std::uint32_t{job.attempts}).key("waiting").value(job.waiting);
    json.key("timestamp_ns").value(job.timestamp_ns);
    if (job.due_at_ms) json.key("due_at_ms").value(*job.due_at_ms);
    if (!job.error.empty()) json.key("error").value(job.error);
    json.end_object();
  }
  json.end_array().end_object();
  return http::json_response(std::move(body));
}

}  // namespace rq::broker
