// The state of one call of diagnose(). diagnosis.cc judges Brokers and Topics, disks.cc volumes, channels.cc Channels, and
// declarations.cc the topics file.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/diagnosis/diagnosis.h"
#include "core/diagnosis/letters.h"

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
  std::optional<Finding> judge_disk(const BrokerReport& broker) const;  // which has responded
  std::optional<Finding> judge_topics_file(const BrokerReport& broker) const;
  void judge_history(const Topic& topic);
  void judge_limit(const Topic& topic);
  void judge_dead_letters(const DeadLetters& letters);
  void judge_topic(const Topic& topic);
  void judge_policies(const Topic& topic);
  void judge_channel_owners(const Topic& topic, const Channel& channel);
  void judge_delivery(const Topic& topic, const Channel& channel);

  struct Advice {
    std::string fix, last_resort{};  // arguments of rustqueuectl
    std::uint64_t seconds = 0;
  };
  // `channel` is empty for a finding about the Topic.
  void report(std::string_view code, std::string_view topic, std::string_view channel, std::uint64_t count, std::string detail,
              const Advice& advice);
  std::string command(const std::string& arguments) const;
  std::uint64_t age_seconds(std::string_view broker, std::optional<std::uint64_t> since_ms) const;
  static std::string partly_paused_text(std::size_t paused, std::size_t owners);

  const std::span<const BrokerReport> brokers_;
  const std::span<const Topic> topics_;
  const Options& options_;
  std::string_view dead_letter_suffix_ = ".DLQ";
  std::map<std::string_view, std::uint64_t> counted_at_ms_;  // by Broker
  std::map<std::string_view, std::vector<Finding>> by_code_;
};

}  // namespace rq::diagnosis
