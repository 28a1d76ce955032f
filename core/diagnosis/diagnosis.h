// Finds what is wrong with a cluster from what its Brokers report. The Console's anomalies and `rustqueuectl doctor` are both
// this function. It is pure and keeps no history: ages come from the Brokers, and rates from two readings (wire::set_rates).
//
//  I1 A Broker that does not respond is a finding of its own. Nothing is concluded from what it reported earlier.
//  I2 A Channel has at most one finding about its delivery, which names the first cause that applies. Owners that its consumers
//     leave out are reported beside it.
//  I3 A finding's `fix` never discards a message. A command that does is its `last_resort`, and comes after a harmless one.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/wire/broker_status.h"
#include "core/wire/proxy_status.h"
#include "core/wire/topic_merge.h"

namespace rq::diagnosis {

struct BrokerReport {
  std::string_view name;
  const wire::Health* health = nullptr;  // null: it did not respond, and `error` says why
  std::string_view error{};
  std::uint64_t counted_at_ms = 0;  // when it counted its Topics, by its own clock
  std::uint64_t node_id = 0;        // by which proxies know it
  std::string_view node{};          // the Kubernetes Node of its Pod, if it has one
};

struct ProxyReport {
  std::string name;
  std::expected<wire::ProxyStatus, std::string> status;  // or why it does not serve
};

struct Options {
  std::uint64_t grace_seconds = 60;  // A backlog younger than this is normal.
  bool kubernetes = false;           // The operator runs the Brokers, so other commands apply.
  std::string flags{};               // appended to each command so that it reaches this cluster, such as "-n prod"
  std::string leaving{};             // the Broker that the operator is emptying for a scale-down
};

inline constexpr std::string_view kCritical = "critical", kWarning = "warning";  // An outage or a loss is critical.
// The codes that can be critical. scripts/alerts demands an alert of the chart for each.
inline constexpr std::string_view kCriticalCodes[] = {"admits_nobody",       "broker_fences_stale",    "broker_frozen",
                                                      "broker_not_ready",    "broker_returned_empty",  "broker_unreachable",
                                                      "certificate_expired", "certificate_lacks_name", "discovery_unreachable",
                                                      "disk_pressure",       "home_unavailable",       "messages_evicted",
                                                      "proxy_unreachable",   "proxy_without_broker",   "publishes_refused",
                                                      "storage_stalled",     "storage_unhealthy",      "topic_dropping",
                                                      "topic_full",          "topics_not_created",     "unique_ids_filling"};

struct Finding {
  std::string_view severity, code;  // docs/reference/alerts.md lists the codes
  std::string subject;              // a Broker, a Topic or "topic/channel"
  std::string detail;               // in English
  std::string topic{}, channel{};   // of the subject, if it has them
  std::string fix{};                // the command that fixes it, or that shows whom to fix; empty if rustqueuectl cannot help
  std::uint64_t count = 0;          // the messages concerned
  std::uint64_t seconds = 0;        // for how long it has been so, where the detail says that
  std::string last_resort{};
  std::string detail_zh{}, quote{};  // the detail in Chinese, and its end in the words of another program
};

inline constexpr std::size_t kFindingsPerCodeMax = 20;  // about Topics and Channels; those with the most messages are kept

// The most harmful findings come first. `topics` is the merge of the same Brokers' statistics.
std::vector<Finding> diagnose(std::span<const BrokerReport> brokers, std::span<const wire::MergedTopic> topics,
                              const Options& options, std::span<const ProxyReport> proxies = {});

}  // namespace rq::diagnosis
