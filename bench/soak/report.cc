#include "bench/soak/report.h"

#include "core/base/json_writer.h"
#include "core/base/time.h"
#include "core/base/utc.h"

namespace rq::soak {

std::string Report::json() const {
  std::string out;
  JsonWriter json(out);
  json.begin_object().key("topic").value(topic);
  json.key("acknowledged").value(acknowledged).key("consumed_unique").value(unique).key("duplicate").value(duplicates);
  json.key("missing").value(missing).key("unconfirmed_consumed").value(unconfirmed).key("publish_errors").value(publish_errors);
  json.key("unexpected").value(unexpected).key("duration_seconds").value(duration_ns / kSecond);
  // The same by the names that the ledgers of the compatibility client use.
  json.key("expected").value(acknowledged).key("received_unique").value(unique).key("duplicates").value(duplicates);
  json.key("connections").value(connections).key("max_connections").value(connections_max);
  json.key("first_attempt_errors").value(first_attempt_errors);
  json.key("longest_silence_ms").value(longest_silence_ns / kMillisecond);
  if (!missing_ranges.empty()) {
    json.key("missing_ranges").begin_array();
    for (const MissingRange& range : missing_ranges) {
      json.begin_object().key("first").value(range.first).key("last").value(range.last).key("count").value(range.count);
      json.key("address").value(addresses.at(range.address));
      json.key("acknowledged_from").value(rfc3339_seconds(range.from_ms / 1'000));
      json.key("acknowledged_to").value(rfc3339_seconds(range.to_ms / 1'000)).end_object();
    }
    json.end_array();
  }
  json.end_object();
  return out;
}

}  // namespace rq::soak
