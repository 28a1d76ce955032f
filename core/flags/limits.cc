#include "core/flags/limits.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>

#include "core/base/time.h"
#include "core/storage/format/types.h"

namespace rq::flags {
namespace {

constexpr std::int64_t kYearMs = 365LL * 24 * 3'600 * 1'000;
constexpr std::int64_t kUnbounded = std::numeric_limits<std::int64_t>::max();

struct FlagRange {
  std::string_view flag;
  std::int64_t least = 0, most = kUnbounded;
};

constexpr FlagRange kFlagRanges[] = {
    {"broadcast-tcp-port", 0, 65'535},
    {"broadcast-http-port", 0, 65'535},
    {"http-client-request-timeout", 1},
    {"max-msg-size", 1},
    {"max-body-size", 1},
    {"msg-timeout", 1},
    {"max-msg-timeout", 1'000},
    {"max-rdy-count", 1},
    {"max-heartbeat-interval", 0, kYearMs},
    {"min-output-buffer-timeout", 1},
    {"statsd-interval", broker::kStatsdIntervalMsMin},
    {"statsd-udp-packet-size", 1, broker::kStatsdPacketBytesMax},
    {"e2e-processing-latency-window-time", 1},
};

void raise_to(std::uint64_t& value, std::uint64_t least) { value = std::max(value, least); }

}  // namespace

std::int64_t within_range(const Flag& flag, std::int64_t value, std::vector<std::string>& warnings) {
  const bool duration = flag.type == Type::duration;
  if (duration) value = value / kMillisecond + (value % kMillisecond > 0 ? 1 : 0);
  const auto found = std::ranges::find(kFlagRanges, flag.name, &FlagRange::flag);
  const FlagRange range = found == std::end(kFlagRanges) ? FlagRange{} : *found;
  // To an HTTP client of Go, a timeout of 0 is no limit.
  if (flag.name == "http-client-request-timeout" && value == 0) return kYearMs;
  const std::int64_t used = std::clamp(value, range.least, std::min(range.most, duration ? 50 * kYearMs : kUnbounded));
  if (used != value)
    warnings.push_back(
        fmt::format("-{0} is {1}{3}, which is out of range, so {2}{3} is used", flag.name, value, used, duration ? "ms" : ""));
  return used;
}

void fit_sizes(broker::Config& config, std::vector<std::string>& warnings) {
  const std::uint64_t level = config.storage.feature_level;
  const auto lower_to = [&](const char* flag, std::uint64_t& value, std::uint64_t most) {
    if (value <= most) return;
    warnings.push_back(fmt::format("-{} is {}, but feature level {} stores at most {} bytes", flag, value, level, most));
    value = most;
  };
  std::uint64_t &message = config.queue.max_message_bytes, &body = config.limits.max_body_bytes;
  lower_to("max-msg-size", message, level >= 2 ? broker::kMessageBytesCeiling : storage::kPayloadBytesMaxLevel1 - 24);
  lower_to("max-body-size", body, level >= 2 ? broker::kBatchBytesCeiling : storage::kPayloadBytesMaxLevel1 - (1 << 20));

  broker::Config::Limits& limits = config.limits;
  raise_to(config.storage.max_segment_bytes, std::max(message, body) + 64);
  raise_to(config.websocket.frame_inflight_bytes, message + 24);
  raise_to(limits.connection_publish_inflight_bytes, broker::publish_working_set(config));
  raise_to(limits.node_publish_inflight_bytes, limits.connection_publish_inflight_bytes);
  raise_to(limits.connection_delivery_inflight_bytes, level == 2 ? broker::kMessageBytesCeiling : message);
  raise_to(limits.node_delivery_inflight_bytes, 2 * limits.connection_delivery_inflight_bytes);
}

}  // namespace rq::flags
