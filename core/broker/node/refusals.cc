#include "core/broker/node/refusals.h"

#include <fmt/format.h>

#include "core/wire/error_body.h"

namespace rq::broker {

std::string_view key_of(queue::Limit limit, const Gates& gates) {
  using queue::Limit;
  switch (limit) {
    case Limit::topics:
      return "queue.max_topics";
    case Limit::workers:
      return "queue.max_publish_workers";
    case Limit::consumers:
      return "limits.max_channel_consumers";
    case Limit::leases:
      return "limits.max_rdy_count";
    case Limit::backlog:
      return "max_backlog_bytes";
    case Limit::unique_ids:
      return "limits.node_unique_bytes";
    case Limit::disk_pressure:
      return gates.disk_key;
    case Limit::none:
    case Limit::delays:
    case Limit::room_for_copies:
      break;
  }
  return {};
}

nsq::Subcode subcode_of(const queue::Outcome& outcome) {
  using nsq::Subcode;
  using queue::Limit;
  if (outcome.code == queue::Code::topic_tombstoned) return Subcode::fenced;
  if (outcome.code == queue::Code::not_home) return Subcode::not_home;
  if (outcome.limit == Limit::backlog) return Subcode::topic_full;
  if (outcome.limit == Limit::delays) return Subcode::too_many_delays;
  if (outcome.limit == Limit::unique_ids) return Subcode::too_many_unique_ids;
  const bool lacks_room = outcome.limit == Limit::disk_pressure || outcome.limit == Limit::room_for_copies;
  return lacks_room ? Subcode::no_room_for_copies : Subcode::none;
}

void log_refusal(io::Host& host, std::string_view key) {
  if (!key.empty()) host.log.log(io::Level::warn, "refused_by_setting", fmt::format("key={}", key));
}

access::Cause cause_of(queue::Code code) {
  using queue::Code;
  const bool covered = code == Code::exiting || code == Code::topic_full || code == Code::not_home || code == Code::storage ||
                       code == Code::management_unavailable;
  return covered ? access::Cause::covered : access::Cause::other;
}

void record_failure(access::Watch& watch, const access::Request& request, access::Cause cause, std::string_view error,
                    std::string_view key, Instant now) {
  if (key.empty() || error.find(key) != std::string_view::npos) return watch.requests().failed(request, error, cause, now);
  watch.requests().failed(request, fmt::format("{} ({})", error, key), cause, now);
}

http::Response error_with_subcode(int status, std::string_view code, std::string_view detail, nsq::Subcode subcode,
                                  std::uint16_t home) {
  http::Response response = http::error_response(status, code, detail);
  if (subcode != nsq::Subcode::none) response.body = wire::write_error_body({std::string(code), subcode, home}, detail);
  return response;
}

HttpRefusal disk_pressure_refusal(const Gates& gates) {
  std::string_view cause = gates.disk_key.empty() ? "the volume does not report its usage" : gates.disk_key;
  if (gates.disk_starved) cause = "a write waits for space: check the volume's inodes and quotas";
  return {http::error_response(429, "E_THROTTLED", fmt::format("disk pressure ({})", cause)), gates.disk_key};
}

}  // namespace rq::broker
