#include "sim/console/names.h"

#include <fmt/format.h>

#include <utility>

namespace rq::sim::desk {
namespace {

constexpr std::int64_t kTrialNs = 5 * kSecond;

}  // namespace

Names::Names(Site& site, SimDisk& disk) : site_(site) {
  for (const Site::Broker& broker : site.brokers())
    trials_.push_back({broker.name, std::make_unique<Caller>(site.world(), disk, "tries-" + broker.name)});
}

void Names::on_gone(const manage::Target& target, std::int64_t until_ms) {
  const Instant now = site_.world().now();
  fenced_[target] = {now, until_ms};
  const std::string path = target.is_channel() ? fmt::format("/channel/create?topic={}&channel={}", target.topic, target.channel)
                                               : "/topic/create?topic=" + target.topic;
  for (Trial& trial : trials_) {
    if (std::exchange(trial.busy, true)) continue;
    trial.caller->ask(trial.broker + ":4151", http_request("POST", path, "", {}), kTrialNs,
                      [this, &trial, target, now](const HttpReply& reply) {
                        trial.busy = false;
                        judge(trial.broker, target, now, reply);
                      });
  }
}

void Names::on_deleting(const manage::Target& target) {
  std::erase_if(made_, [&](const auto& entry) {
    return entry.first == target || (!target.is_channel() && entry.first.topic == target.topic);
  });
}

void Names::judge(const std::string& broker, const manage::Target& target, Instant sent, const HttpReply& reply) {
  if (reply.status == 200) {
    judge_fence(broker, target, {target.topic, {}}, sent);
    if (target.is_channel()) judge_fence(broker, target, target, sent);
  }
  if (reply.status != 409 || reply.body.find("_TOMBSTONED") == std::string::npos) return;
  if (const auto made = made_.find(target); made != made_.end() && made->second <= sent)
    site_.fail(fmt::format("MN2: {} was made, and {} refuses it: {}", target.text(), broker, reply.body));
}

void Names::judge_fence(const std::string& broker, const manage::Target& used, const manage::Target& fenced, Instant sent) {
  const auto fence = fenced_.find(fenced);
  if (fence == fenced_.end() || sent < fence->second.since || site_.wall().ms() >= fence->second.until_ms) return;
  site_.fail(fmt::format("MN1: {} lets a client use {} although {} was deleted", broker, used.text(), fenced.text()));
}

}  // namespace rq::sim::desk
