#include "core/ctl/common/message.h"

#include <boost/json/value.hpp>

#include "core/base/base64.h"
#include "core/base/utf8.h"
#include "core/ctl/common/excerpt.h"
#include "core/ctl/common/holding.h"
#include "core/ctl/common/json_text.h"

namespace rq::ctl {

Message message_of(std::string_view broker, const kube::Json& row) {
  Message out{.broker = std::string(broker),
              .id = std::string(kube::text_at(row, {"id"})),
              .position = count_at(row, "position"),
              .attempts = count_at(row, "attempts"),
              .size = count_at(row, "size"),
              .timestamp_ns = kube::number_at(row, {"timestamp_ns"}).value_or(0),
              .state = std::string(kube::text_at(row, {"state"})),
              .due_at_ms = kube::number_at(row, {"due_at_ms"})};
  out.first_id = kube::text_at(row, {"first_id"});
  out.error = kube::text_at(row, {"error"});
  out.key = kube::text_at(row, {"key"});
  out.traceparent = kube::text_at(row, {"traceparent"});
  out.cause = kube::text_at(row, {"cause"});
  out.deliveries = count_at(row, "deliveries");
  if (const kube::Json* holder = kube::find(row, {"holder"})) out.holder = *holder;
  if (kube::find(row, {"body_base64"}) != nullptr) out.body = from_base64(kube::text_at(row, {"body_base64"}));
  return out;
}

std::string message_json(const Message& message) {
  boost::json::object out;
  out["id"] = message.id;
  out["broker"] = message.broker;
  out["timestamp_ns"] = message.timestamp_ns;
  if (!message.state.empty()) {
    out["state"] = message.state;
    out["attempts"] = message.attempts;
    out["holder"] = message.holder;
    out["due_at_ms"] = message.due_at_ms ? kube::Json(*message.due_at_ms) : kube::Json();
  }
  if (!message.cause.empty()) {
    out["cause"] = message.cause;
    out["deliveries"] = message.deliveries;
  }
  if (!message.first_id.empty()) out["first_id"] = message.first_id;
  if (!message.error.empty()) out["error"] = message.error;
  if (!message.key.empty()) out["key"] = message.key;
  if (!message.traceparent.empty()) out["traceparent"] = message.traceparent;
  out["size"] = message.size;
  if (message.body) {
    const bool truncated = message.body->size() < message.size;
    const std::string text(truncated ? whole_characters(*message.body) : *message.body);
    out["truncated"] = truncated;
    out["body"] = is_utf8(text) ? kube::Json(text) : kube::Json();
    out["body_base64"] = to_base64(*message.body);
  }
  return compact(out);
}

}  // namespace rq::ctl
