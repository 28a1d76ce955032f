// The findings about publishes and subscriptions that Brokers keep refusing to clients whom they have admitted.
#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "core/diagnosis/diagnoser.h"

namespace rq::diagnosis {
namespace {

constexpr std::uint64_t kStaleSeconds = 30;  // After a cure, no such request may come to that Broker for a while.

// One series, over all Brokers that have it.
struct Refused {
  wire::FailingRequests series;
  std::vector<std::string_view> brokers{};

  void add(std::string_view broker, const wire::FailingRequests& one) {
    brokers.push_back(broker);
    if (brokers.size() == 1) return;
    series.failures += one.failures;
    series.seconds = std::max(series.seconds, one.seconds);
    if (one.idle_seconds < series.idle_seconds) series.error = one.error;
    series.idle_seconds = std::min(series.idle_seconds, one.idle_seconds);
  }
};

Text requests_text(const wire::FailingRequests& series) {
  const Text by = series.user.empty() ? Text{} : say(" by user {}", "用户 {} ", series.user);
  if (series.operation == wire::FailingRequests::kPublish)
    return say("publishes to {0}{1}", "{1}向 {0} 的发布", series.topic, by);
  return say("subscriptions to {0}/{1}{2}", "{2}对 {0}/{1} 的订阅", series.topic, series.channel, by);
}

Text refused_text(const Refused& refused) {
  const wire::FailingRequests& series = refused.series;
  const Text latest = series.idle_seconds < kStaleSeconds
                          ? Text{}
                          : say(", the last one {} ago", "，最近一次在 {}前", period(series.idle_seconds));
  const Text cure = series.user.empty()
                        ? say("fix the client, or the setting that the error names", "请修正客户端或错误中提到的设置")
                        : say("give that user the grant, or fix the client", "请为该用户授权，或修正客户端");
  return quoting(say("all {0} {1} have failed on {2} for {3}{4}; {5}", "{1}在 {2} 上已连续失败 {0} 次，持续 {3}{4}；{5}",
                     series.failures, requests_text(series), listed(refused.brokers), period(series.seconds), latest, cure),
                 series.error);
}

}  // namespace

void Diagnoser::judge_requests(std::vector<Finding>& out) const {
  const auto key_of = [](const wire::FailingRequests& one) { return std::tie(one.operation, one.topic, one.channel, one.user); };
  std::vector<Refused> all;
  for (const BrokerReport& broker : brokers_) {
    if (broker.health == nullptr) continue;
    for (const wire::FailingRequests& one : broker.health->access.failing_requests) {
      const auto same = std::ranges::find_if(all, [&](const Refused& other) { return key_of(other.series) == key_of(one); });
      (same != all.end() ? *same : all.emplace_back(Refused{one})).add(broker.name, one);
    }
  }
  std::ranges::stable_sort(all, std::greater(), [](const Refused& one) { return one.series.failures; });
  for (const Refused& refused : std::span(all).first(std::min(all.size(), kFindingsPerCodeMax))) {
    const std::string_view subject = refused.brokers.size() == 1 ? refused.brokers.front() : "cluster";
    out.push_back(about({.name = subject}, kWarning, "clients_refused", refused_text(refused)));
  }
}

bool Diagnoser::refuses_subscription(std::string_view topic, std::string_view channel) const {
  const auto matches = [&](const wire::FailingRequests& one) { return one.topic == topic && one.channel == channel; };
  return std::ranges::any_of(brokers_, [&](const BrokerReport& broker) {
    return broker.health != nullptr && std::ranges::any_of(broker.health->access.failing_requests, matches);
  });
}

}  // namespace rq::diagnosis
