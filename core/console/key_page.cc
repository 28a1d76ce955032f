#include "core/console/key_page.h"

#include "core/base/json_reader.h"

namespace rq::console {

void add_members(JsonObject& object, BlockingJob& out) {
  object.add("id", out.id);
  object.add("state", out.state);
  object.add("attempts", out.attempts);
  object.add("waiting", out.waiting);
  object.add("timestamp_ns", out.timestamp_ns);
  object.add("due_at_ms", out.due_at_ms, JsonObject::Need::optional);
  object.add("key", out.key, JsonObject::Need::optional);
  object.add("error", out.error, JsonObject::Need::optional);
}

std::optional<KeyPage> read_key_page(ConstBuf json) {
  KeyPage page;
  JsonObject document;
  document.add("blocked", page.blocked);
  document.add("complete", page.complete);
  document.add("shows_errors", page.shows_errors);
  document.add("jobs", page.jobs);
  if (read_json(json, document)) return std::nullopt;
  return page;
}

}  // namespace rq::console
