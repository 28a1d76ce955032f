// The state of one call of diagnose(). diagnosis.cc judges Topics, brokers.cc Brokers, disks.cc volumes, channels.cc Channels,
// readers.cc each owner of a Channel, refused_letters.cc its dead letters, and declarations.cc the topics file.
// leases.cc judges a Channel's HTTP workers, and homes.cc homes and what needs one: limits and schedules.
// holds.cc judges what a few unfinished messages, or a Channel that does not exist, hold up.
// vitals.cc judges the faults that make no call fail, and proxies.cc what the proxies report.
// access.cc judges what keeps clients out, and requests.cc the publishes and subscriptions that keep failing.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/diagnosis/diagnosis.h"
#include "core/diagnosis/flow.h"
#include "core/diagnosis/letters.h"
#include "core/diagnosis/text.h"

namespace rq::diagnosis {

inline constexpr std::uint64_t kLossSeconds = 3'600;  // A loss is reported for so long after it has ended.

inline constexpr std::uint64_t kGapPercentWarned = 50;
inline bool blocked_by_gaps(const wire::ChannelCounts& counts) {
  return counts.blocked_by_ack_window && counts.gap_percent >= kGapPercentWarned;
}

class Diagnoser {
 public:
  Diagnoser(std::span<const BrokerReport> brokers, std::span<const wire::MergedTopic> topics, const Options& options);
  std::vector<Finding> run(std::span<const ProxyReport> proxies);

 private:
  using Topic = wire::MergedTopic;
  using Channel = wire::MergedChannel;

  std::optional<Finding> judge_outage() const;
  std::optional<Finding> judge_discovery() const;
  std::optional<Finding> judge_broker(const BrokerReport& broker) const;
  std::optional<Finding> judge_stall(const BrokerReport& broker) const;
  std::optional<Finding> judge_speed(const BrokerReport& broker) const;
  std::optional<Finding> judge_return(const BrokerReport& broker) const;
  std::optional<Finding> judge_timestamps(const BrokerReport& broker) const;
  std::optional<Finding> judge_loop(const BrokerReport& broker) const;
  void judge_proxies(std::span<const ProxyReport> proxies, std::vector<Finding>& out) const;
  void judge_avoided(std::span<const ProxyReport> proxies, std::vector<Finding>& out) const;
  std::optional<Finding> judge_fences(const BrokerReport& broker) const;
  std::optional<Finding> judge_extension(const BrokerReport& broker) const;
  std::optional<Finding> judge_level(const BrokerReport& broker) const;
  std::optional<Finding> judge_disk(const BrokerReport& broker) const;
  std::optional<Finding> judge_topics_file(const BrokerReport& broker) const;
  std::optional<Finding> judge_users_file(const BrokerReport& broker) const;
  std::optional<Finding> judge_admission(const BrokerReport& broker) const;
  void judge_proxy_admission(std::span<const ProxyReport> proxies, std::vector<Finding>& out) const;
  void judge_requests(std::vector<Finding>& out) const;
  bool refuses_subscription(std::string_view topic, std::string_view channel) const;
  void judge_names(std::span<const ProxyReport> proxies, std::vector<Finding>& out) const;
  std::optional<Finding> judge_declared(const BrokerReport& broker) const;
  std::optional<Finding> judge_unique_ids(const BrokerReport& broker) const;
  std::optional<Finding> judge_evictions(const BrokerReport& broker) const;
  void judge_homes(std::vector<Finding>& out) const;
  void judge_strays(const Topic& topic);
  void judge_schedule(const Topic& topic);
  static Text limit_text(const Channel& channel);
  static Text held_slots_text(const Channel& channel, const Text& trouble);
  static std::optional<Text> lease_trouble_text(const Flow& flow);
  static Text busy_workers_text(const Flow& flow);
  void judge_history(const Topic& topic);
  void judge_limit(const Topic& topic);
  void judge_dead_letters(const DeadLetters& letters);
  void judge_topic(const Topic& topic);
  void judge_policies(const Topic& topic);
  void judge_absent_owner(const Topic& topic, const Channel& channel);
  void judge_channel_owners(const Topic& topic, const Channel& channel);
  void judge_delivery(const Topic& topic, const Channel& channel);
  void judge_backlog(const Topic& topic, const Channel& channel, std::span<const Share> shares, const Flow& flow,
                     std::uint64_t seconds);
  void judge_gaps(const Topic& topic, const Channel& channel);
  void judge_proxied(const Topic& topic, const Channel& channel);
  void judge_refused_letters(const Topic& topic, const Channel& channel);
  // These return whether they have found something.
  bool judge_keys(const Topic& topic, const Channel& channel, std::span<const Share> shares);
  bool judge_readers(const Topic& topic, const Channel& channel, std::span<const Share> shares, const Flow& flow);
  bool judge_consumers(const Topic& topic, const Channel& channel, const Flow& flow);
  bool judge_expiries(const Topic& topic, const Channel& channel, const Flow& flow);
  bool judge_hung_jobs(const Topic& topic, const Channel& channel, const Flow& flow, bool has_backlog);
  bool judge_pace(const Topic& topic, const Channel& channel, std::span<const Share> shares, const Flow& flow);
  bool judge_drops(const Topic& topic, const Text& cure);
  bool judge_held_topic(const Topic& topic, std::uint64_t seconds);
  using TopicsByChannel = std::map<std::string_view, std::string_view>;
  static TopicsByChannel topics_with_leases(std::span<const Topic> topics);  // one for each name of a Channel
  Text idle_workers_text(const Topic& topic, const Channel& channel) const;
  std::vector<Share> shares_of(const Topic& topic, const Channel& channel) const;

  struct Advice {
    std::string fix, last_resort{};  // arguments of rustqueuectl
    std::uint64_t seconds = 0;
    std::string_view severity = kWarning;
  };
  // `channel` is empty for a finding about the Topic.
  void report(std::string_view code, std::string_view topic, std::string_view channel, std::uint64_t count, const Text& detail,
              const Advice& advice);
  Finding about(const BrokerReport& broker, std::string_view severity, std::string_view code, const Text& detail,
                const std::string& fix = {}) const;
  std::string command(const std::string& arguments) const;
  std::uint64_t age_seconds(std::string_view broker, std::optional<std::uint64_t> since_ms) const;
  static Text partly_paused_text(std::size_t paused, std::size_t owners);

  const std::span<const BrokerReport> brokers_;
  const std::span<const Topic> topics_;
  const TopicsByChannel busy_topics_ = topics_with_leases(topics_);
  const Options& options_;
  std::string_view dead_letter_suffix_ = ".DLQ";
  std::map<std::string_view, std::uint64_t> counted_at_ms_;  // by Broker
  std::set<std::string_view> not_serving_, stalled_;
  std::set<std::string_view> out_of_space_, short_for_checkpoints_;
  std::map<std::string_view, std::vector<Finding>> by_code_;
};

}  // namespace rq::diagnosis
