// The state of one call of diagnose(). diagnosis.cc judges Brokers and Topics, and channels.cc judges Channels.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/diagnosis/diagnosis.h"

namespace rq::diagnosis {

class Diagnoser {
 public:
  Diagnoser(std::span<const BrokerReport> brokers, std::span<const wire::MergedTopic> topics, const Options& options);
  std::vector<Finding> run();

 private:
  using Topic = wire::MergedTopic;
  using Channel = wire::MergedChannel;

  std::optional<Finding> judge_broker(const BrokerReport& broker) const;
  std::optional<Finding> judge_level(const BrokerReport& broker) const;
  void judge_dead_letters(const Topic& letters);
  void judge_topic(const Topic& topic);
  void judge_policies(const Topic& topic);
  void judge_channel_owners(const Topic& topic, const Channel& channel);
  void judge_delivery(const Topic& topic, const Channel& channel);

  // `channel` is empty for a finding about the Topic. `arguments` are those of rustqueuectl.
  void report(std::string_view code, std::string_view topic, std::string_view channel, std::uint64_t count, std::string detail,
              const std::string& arguments);
  std::string command(const std::string& arguments) const;
  std::uint64_t age_seconds(std::string_view broker, std::optional<std::uint64_t> since_ms) const;
  static std::string partly_paused_text(std::size_t paused, std::size_t owners);
  static std::string duration_text(std::uint64_t seconds);

  const std::span<const BrokerReport> brokers_;
  const std::span<const Topic> topics_;
  const Options& options_;
  std::string_view dead_letter_suffix_ = ".DLQ";
  std::map<std::string_view, std::uint64_t> counted_at_ms_;                                    // by Broker
  std::map<std::string, std::pair<std::string_view, std::string_view>, std::less<>> sources_;  // by dead-letter Topic
  std::map<std::string_view, std::vector<Finding>> by_code_;
};

}  // namespace rq::diagnosis
