#include "core/operator/pass/hand_over.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/admin/changes.h"
#include "core/nsq/names.h"
#include "core/operator/pass/rollout.h"

namespace rq::op {
namespace {

using admin::Change;

struct Heir {
  const Pod* pod;
  const wire::Registry* registry;
  bool able;  // to create Topics and Channels

  const wire::RegistryTopic* find(const std::string& name) const {
    const auto at = std::ranges::lower_bound(registry->topics, name, {}, &wire::RegistryTopic::name);
    return at != registry->topics.end() && at->name == name ? &*at : nullptr;
  }
  bool lists(const std::string& topic, const std::string& channel) const {
    const wire::RegistryTopic* found = find(topic);
    return found != nullptr && std::ranges::binary_search(found->channels, channel);
  }
  bool has_decided_pause(const std::string& topic, const std::string& channel) const {
    return lists(topic, channel) && !std::ranges::binary_search(find(topic)->pause_pending_channels, channel);
  }
};

const wire::Registry* registry_of(const Observation& seen, const Pod& pod) {
  const Answer* answer = seen.answer(pod);
  return answer != nullptr && answer->registry ? &*answer->registry : nullptr;
}

// A failure only delays the hand-over: the next pass sees what is still missing.
Step admin_call(const Pod& pod, std::string target) {
  return {.what = Step::What::command, .command = {.pod = pod.name, .target = std::move(target)}, .best_effort = true};
}

// False: something is missing, and no heir is able to create it. A pause is missing until an heir has decided on it, because a
// Broker that only holds a Topic or Channel for the leaving Broker's pause would deliver once that is gone.
bool add_creations(const wire::RegistryTopic& topic, const std::vector<Heir>& heirs, std::vector<Step>& steps) {
  const auto owns = [&](const Heir& heir) { return heir.find(topic.name) != nullptr; };
  const auto has_decided = [&](const Heir& heir) { return owns(heir) && !heir.find(topic.name)->pause_pending; };
  const bool pause_missing = topic.paused && std::ranges::none_of(heirs, has_decided);
  const auto lacks_pause = [&](const std::string& channel) {
    return std::ranges::binary_search(topic.paused_channels, channel) &&
           std::ranges::none_of(heirs, [&](const Heir& heir) { return heir.has_decided_pause(topic.name, channel); });
  };
  std::vector<std::string> missing = topic.channels;
  std::erase_if(missing, [&](const std::string& channel) {
    const bool listed = std::ranges::any_of(heirs, [&](const Heir& heir) { return heir.lists(topic.name, channel); });
    return nsq::ephemeral_name(channel) || (listed && !lacks_pause(channel));
  });
  if (missing.empty() && !pause_missing && std::ranges::any_of(heirs, owns)) return true;
  const Heir& heir = *std::ranges::max_element(heirs, {}, [&](const Heir& one) { return std::pair(one.able, owns(one)); });
  if (!heir.able) return false;
  if (!owns(heir)) {
    const bool ttl = topic.policy && topic.policy->ttl_discard;
    steps.push_back(
        admin_call(*heir.pod, ttl ? admin::policy_target(topic.name, *topic.policy) : change_target(Change::create, topic.name)));
  }
  if (pause_missing) steps.push_back(admin_call(*heir.pod, change_target(Change::pause, topic.name)));
  for (const std::string& channel : missing) {
    const auto holder = std::ranges::find_if(heirs, [&](const Heir& one) { return one.able && one.lists(topic.name, channel); });
    if (holder == heirs.end()) steps.push_back(admin_call(*heir.pod, change_target(Change::create, topic.name, channel)));
    if (lacks_pause(channel))
      steps.push_back(
          admin_call(*(holder == heirs.end() ? heir : *holder).pod, change_target(Change::pause, topic.name, channel)));
  }
  return true;
}

}  // namespace

HandOver hand_over(const Observation& seen, const Pod& leaving) {
  const wire::Registry* registry = registry_of(seen, leaving);
  if (registry == nullptr || !registry->tail || registry->head.publish_ready || registry->stored_messages > 0)
    return {{}, fmt::format("reading the Topics and Channels of {}", leaving.name)};
  std::vector<Heir> heirs;
  for (const Pod& pod : seen.brokers)
    if (const wire::Registry* own = registry_of(seen, pod); own != nullptr && pod.ordinal < leaving.ordinal && !pod.terminating)
      heirs.push_back({&pod, own, !cannot_deliver(seen, pod)});

  HandOver out;
  for (const wire::RegistryTopic& topic : registry->topics) {
    if (nsq::ephemeral_name(topic.name) || out.steps.size() >= kHandOverStepsMax) continue;
    if (heirs.empty()) return {{}, fmt::format("no remaining Broker responds to take over the Topics of {}", leaving.name)};
    if (!add_creations(topic, heirs, out.steps)) {
      const Pod& heir = *heirs.front().pod;
      return {
          {},
          fmt::format("{} cannot take over Topic {} from {}: {}", heir.name, topic.name, leaving.name, trouble_of(seen, heir)),
          &heir};
    }
    if (!out.steps.empty() && out.waiting.empty())
      out.waiting =
          fmt::format("handing Topic {} and its Channels over from {} to the remaining Brokers", topic.name, leaving.name);
  }
  if (!out.steps.empty()) return out;

  for (const wire::RegistryTopic& topic : registry->topics)
    for (const std::string& channel : topic.channels) {
      if (nsq::ephemeral_name(topic.name) || nsq::ephemeral_name(channel) || out.steps.size() >= kHandOverStepsMax) continue;
      out.steps.push_back(admin_call(leaving, admin::hand_over_target(topic.name, channel, *registry->tail)));
    }
  if (!out.steps.empty())
    out.waiting = fmt::format("deleting the Channels of {}, which the remaining Brokers have", leaving.name);
  return out;
}

}  // namespace rq::op
