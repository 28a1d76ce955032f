// The routes by which applications list, retry and discard dead letters. http_access.cc says who may use them.
#include <utility>

#include "core/base/base64.h"
#include "core/base/hex.h"
#include "core/broker/http/http_api.h"
#include "core/broker/http/http_arguments.h"
#include "core/wire/failed_jobs.h"

namespace rq::broker {
namespace {

wire::FailedJob failed_job_of(queue::PeekedMessage&& letter, bool shows_error) {
  wire::FailedJob job{.id = hex16(letter.first_id != 0 ? letter.first_id : letter.id),
                      .dead_letter_id = hex16(letter.id),
                      .position = letter.position,
                      .failed_at_ms = letter.timestamp_ns / kMillisecond,
                      .size = letter.size,
                      .key = std::move(letter.key),
                      .traceparent = std::move(letter.traceparent),
                      .body_base64 = to_base64(text_of(letter.body.bytes()))};
  if (shows_error) job.error = std::move(letter.error);
  if (letter.letter) {
    job.attempts = letter.letter->deliveries;
    job.cause = queue::kLetterCauses[static_cast<std::size_t>(letter.letter->cause)];
  }
  return job;
}

}  // namespace

void HttpApi::act_failed_list(Exchange& exchange) {
  auto request = parse_failed_list(exchange.routed->target.query, env_.config.node.id);
  if (!request) return respond(exchange, std::move(request.error()));
  // The Topic of a prefix exists only once it has been used.
  const declared::Entry* entry = env_.engine.declarations().find(request->topic, env_.config.queue.dead_letter_suffix);
  if (entry != nullptr && entry->channel(request->channel) != nullptr && !env_.engine.has_topic(request->topic))
    return answer_failed_list(exchange, {});
  env_.engine.peek(std::move(*request), wait(exchange));
}

void HttpApi::answer_failed_list(Exchange& exchange, queue::PeekDone done) {
  wire::FailedPage page{.node_id = env_.config.node.id, .total = done.depth};
  if (done.next) page.next = wire::failed_cursor_text({{page.node_id, *done.next}});
  const bool shows_errors = may_see_errors(exchange);
  for (queue::PeekedMessage& letter : done.messages) page.jobs.push_back(failed_job_of(std::move(letter), shows_errors));
  respond(exchange, http::json_response(wire::failed_page_json(page)));
}

// A caller repeats a request whose response was lost, so it is no error if none of its dead letters is left. For the same
// reason, one that has stopped early is simply refused.
void HttpApi::answer_failed_change(Exchange& exchange, const queue::TransferDone& done) {
  if (!done.outcome.ok() && done.outcome.code != queue::Code::message_not_found) return refuse(exchange, done.outcome);
  if (!done.stopped_by.ok()) return refuse(exchange, done.stopped_by);
  wire::FailedChange change{.node_id = env_.config.node.id, .count = done.count};
  for (const storage::MessageId id : done.not_found) change.not_found.push_back(hex16(id));
  respond(exchange, http::json_response(wire::failed_change_json(change)));
}

}  // namespace rq::broker
