#include "core/kube/object_event.h"

#include <fmt/format.h>

#include "core/base/hash.h"
#include "core/base/hex.h"
#include "core/base/short_text.h"
#include "core/base/utc.h"

namespace rq::kube {
namespace {

using boost::json::object;

Json json_text(std::string_view value) { return boost::json::string_view(value.data(), value.size()); }

}  // namespace

Request event_request(const ObjectEvent& event, WallTime now, std::uint64_t serial) {
  const std::string time = rfc3339_seconds(now.ns / kSecond);
  const std::string name =
      fmt::format("{}.{}", event.name, hex16(hash64(fmt::format("{} {} {}", now.ns, serial, event.message))));
  object about{{"apiVersion", json_text(event.api_version)},
               {"kind", json_text(event.kind)},
               {"name", json_text(event.name)},
               {"namespace", json_text(event.name_space)}};
  if (!event.uid.empty()) about["uid"] = json_text(event.uid);
  object body{{"apiVersion", "v1"},
              {"kind", "Event"},
              {"metadata", object{{"name", json_text(name)}, {"namespace", json_text(event.name_space)}}},
              {"involvedObject", std::move(about)},
              {"reason", json_text(event.reason)},
              {"message", json_text(shortened(event.message, ObjectEvent::kMessageBytesMax))},
              {"type", event.warning ? "Warning" : "Normal"},
              {"source", object{{"component", json_text(event.component)}}},
              {"reportingComponent", json_text(event.component)},
              {"reportingInstance", json_text(event.component)},
              {"firstTimestamp", json_text(time)},
              {"lastTimestamp", json_text(time)},
              {"count", 1}};
  if (!event.action.empty()) body["action"] = json_text(event.action);
  return {.verb = Verb::create,
          .resource = {"", "v1", "events"},
          .name_space = std::string(event.name_space),
          .body = std::move(body)};
}

}  // namespace rq::kube
