#include "core/ctl/change/plan.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "core/base/utc.h"
#include "core/ctl/change/rewind.h"
#include "core/ctl/common/table.h"
#include "core/nsq/names.h"
#include "core/wire/message_ids.h"

namespace rq::ctl {
namespace {

constexpr std::int64_t kChangeNs = 60 * kSecond;
constexpr std::uint64_t kRedriveBatch = 10'000;

using admin::Change;

Question post(std::string target) { return {.method = "POST", .target = std::move(target), .limit_ns = kChangeNs}; }

Question post_to_target(const Command& command, Change change) {
  return post(change_target(change, command.argument, command.channel));
}

// Sums over the Brokers that have the Topic.
struct Owners {
  std::size_t of_topic = 0, of_target = 0, silent = 0, with_messages = 0;
  std::uint64_t messages = 0, consumers = 0;
  std::uint64_t expiring = 0;  // messages on Brokers whose TTL the command shortens
  std::uint64_t history = 0;   // that the command may destroy
  bool has_limit = false, share_node_id = false;
  std::vector<DeliveryPolicy> policies;  // that are final on some owner, each once
  std::set<std::string> channels;
  bool declared = false, declared_otherwise = false;     // The topics file names the target, or sets another policy.
  std::set<bool> pauses;                                 // of the Topic, on the owners whose pause is final
  std::map<std::string, std::set<bool>> channel_pauses;  // likewise, of each durable Channel of the Topic
  std::uint64_t home = 0;

  bool has_paused(const std::string& channel) const {
    const auto found = channel_pauses.find(channel);
    return found != channel_pauses.end() && found->second == std::set{true};
  }

  Owners(const Command& command, std::span<const Holding> holdings) {
    for (const Holding& each : holdings) {
      if (!each.failure.empty()) ++silent;
      if (each.messages > 0) ++with_messages;
      messages += each.messages;
      share_node_id = share_node_id || (each.node_id != 0 && std::ranges::count(holdings, each.node_id, &Holding::node_id) > 1);
      if (!each.has_topic) continue;
      ++of_topic;
      if (each.has_target) ++of_target;
      const bool expires = command.policy && command.policy->expires_sooner_than(each.policy);
      if (expires) expiring += each.messages;
      if (expires || (command.action == Action::remove && command.channel.empty())) history += each.history;
      has_limit = has_limit || each.has_limit;
      declared = declared || each.declared;
      if (command.policy && each.declared_policy && *each.declared_policy != *command.policy) declared_otherwise = true;
      consumers += each.consumers;
      channels.insert(each.channels.begin(), each.channels.end());
      if (!each.policy_pending && std::ranges::count(policies, each.policy) == 0) policies.push_back(each.policy);
      if (!each.pause_pending) pauses.insert(each.topic_paused);
      home = std::max(home, each.home);
      for (const Holding::DurableChannel& channel : each.durable_channels) {
        std::set<bool>& states = channel_pauses[channel.name];
        if (channel.paused) states.insert(*channel.paused);
      }
    }
  }
};

std::vector<Question> creation(const Command& command, const Holding& holding, const Owners& owners) {
  const std::string& topic = command.argument;
  std::vector<Question> out;
  if (command.policy) {
    out.push_back(post(admin::policy_target(topic, *command.policy)));
  } else if (!holding.has_topic) {
    const DeliveryPolicy inherited = owners.policies.empty() ? DeliveryPolicy{} : owners.policies.front();
    out.push_back(post(inherited.ttl_discard ? admin::policy_target(topic, inherited) : change_target(Change::create, topic)));
  }
  if (!holding.has_topic && owners.pauses == std::set{true}) out.push_back(post(change_target(Change::pause, topic)));
  if (out.empty() || !command.channel.empty()) out.push_back(post_to_target(command, Change::create));
  if (!holding.has_target && owners.has_paused(command.channel)) out.push_back(post_to_target(command, Change::pause));
  return out;
}

// A Broker that lacks the target would deliver as soon as a client created it there, so it gets the target now. A target that is
// provisional counts as present.
std::vector<Question> pausing(const Command& command, const Holding& holding, const Owners& owners) {
  const std::string& topic = command.argument;
  std::vector<Question> out;
  if (!holding.has_target && (nsq::ephemeral_name(topic) || nsq::ephemeral_name(command.channel))) return out;
  if (!holding.has_topic) {
    if (owners.home != 0 && owners.home != holding.node_id) return out;
    const bool has_ttl = owners.policies.size() == 1 && owners.policies.front().ttl_discard;
    out.push_back(post(has_ttl ? admin::policy_target(topic, owners.policies.front()) : change_target(Change::create, topic)));
    if (!command.channel.empty() && owners.pauses == std::set{true}) out.push_back(post(change_target(Change::pause, topic)));
    // Once a Topic has one durable Channel, it no longer keeps its messages for the others.
    for (const auto& [channel, pauses] : owners.channel_pauses) {
      if (channel == command.channel) continue;
      out.push_back(post(change_target(Change::create, topic, channel)));
      if (owners.has_paused(channel)) out.push_back(post(change_target(Change::pause, topic, channel)));
    }
  }
  if (!holding.has_target && !command.channel.empty()) out.push_back(post_to_target(command, Change::create));
  out.push_back(post_to_target(command, Change::pause));
  return out;
}

std::vector<Question> emptying(const Command& command, const Holding& holding) {
  std::vector<Question> out;
  if (command.channel.empty()) out.push_back(post(change_target(Change::empty, command.argument, {}, holding.tail)));
  for (const std::string& channel : holding.channels)
    out.push_back(post(change_target(Change::empty, command.argument, channel, holding.tail)));
  return out;
}

Question rewinding(const Command& command, std::int64_t since_ms, bool dry_run) {
  return post(admin::rewind_target(command.argument, command.channel, {since_ms, command.action == Action::create, dry_run}));
}

// A repeat could hit what a client has created since, or report a success as a failure.
Question only_once(Question request) {
  request.repeatable = false;
  return request;
}

std::vector<Question> by_ids(const Command& command, const Holding& holding) {
  const admin::Letters letters{command.argument, command.channel, command.via, {}};
  std::vector<Question> out;
  const auto add = [&](const std::string& ids) {
    out.push_back(only_once(post(command.action == Action::letters_redrive
                                     ? redrive_ids_target(letters, ids)
                                     : purge_ids_target(letters, ids) + (command.with_refused ? "&with_refused=true" : ""))));
  };
  if (holding.messages == 0) return out;
  if (takes_one_message(command)) add(command.id);
  for (auto rest = ids_of(command, holding); !rest.empty(); rest = rest.subspan(std::min(rest.size(), wire::kIdsMax)))
    add(wire::ids_text(rest.first(std::min(rest.size(), wire::kIdsMax))));
  return out;
}

std::vector<Question> requests_for(const Command& command, const Holding& holding, const Owners& owners) {
  const admin::Letters letters{command.argument, command.channel, command.via, holding.tail};
  const auto when = [](bool wanted, Question request) {
    return wanted ? std::vector{std::move(request)} : std::vector<Question>{};
  };
  switch (command.action) {
    case Action::create:
      return creation(command, holding, owners);
    case Action::configure:  // a publish would create a TTL Topic as a reliable one on a Broker that lacks it
      return holding.has_topic || command.policy->ttl_discard ? creation(command, holding, owners) : std::vector<Question>{};
    case Action::pause:
      return pausing(command, holding, owners);
    case Action::unpause:
      return when(holding.has_target, post_to_target(command, Change::unpause));
    case Action::empty:
      return holding.has_target ? emptying(command, holding) : std::vector<Question>{};
    case Action::remove:
      return when(holding.has_target, only_once(post_to_target(command, Change::remove)));
    case Action::letters_redrive:
      if (takes_by_id(command)) return by_ids(command, holding);
      return when(holding.messages > 0, post(redrive_target(letters, kRedriveBatch)));
    case Action::letters_purge:
      if (takes_by_id(command)) return by_ids(command, holding);
      return when(holding.messages > 0, post(purge_target(letters) + (holding.refused > 0 ? "&with_refused=true" : "")));
    case Action::letters_move:
      return when(holding.messages > 0, only_once(post(admin::move_target(command.argument, command.channel, command.id) +
                                                       (command.blocking ? "&blocking=true" : ""))));
    default:
      return {};
  }
}

// Empty if the command makes sense for what the Brokers hold.
std::string objection(const Command& command, const Owners& owners) {
  const bool all_answered = owners.silent == 0;
  if (owners.declared_otherwise)
    return fmt::format("the topics file sets the TTL of Topic {}; change it there (on Kubernetes, in spec.topics)",
                       command.argument);
  if (owners.declared && command.action == Action::remove)
    return fmt::format("the topics file declares the {}; remove it there first (on Kubernetes, in spec.topics)",
                       target_text(command));
  switch (command.action) {
    case Action::create:
      if (owners.of_topic == 0 && !command.channel.empty())
        return fmt::format("no Broker{} has the Topic {}; run `topic create {}` first", all_answered ? "" : " that answered",
                           command.argument, command.argument);
      if (owners.policies.size() > 1 && !command.policy)
        return fmt::format(
            "the owners of Topic {0} have different delivery policies; run `topic configure {0}` with --ttl or --reliable first",
            command.argument);
      return {};
    case Action::remove:  // a repeated delete has nothing left to do
      return {};
    case Action::letters_move:
    case Action::letters_redrive:
    case Action::letters_purge:
      if (command.ids && owners.share_node_id)
        return "several Brokers share a node id, so an id could name two letters; choose one Broker with --broker";
      if (!takes_one_message(command)) break;
      if (owners.with_messages > 1)
        return fmt::format("several Brokers have a message {}, because they share a node id; choose one with --broker",
                           command.id);
      if (owners.with_messages == 0 && owners.of_target > 0)
        return fmt::format("no Broker{} has {} {} in the {}", all_answered ? "" : " that answered",
                           command.action == Action::letters_move ? "an unfinished message" : "a dead letter", command.id,
                           target_text(command));
      break;
    default:
      break;
  }
  return owners.of_target == 0 && owners.messages == 0 ? missing_target_text(command, all_answered) : std::string();
}

std::string impact_of(const Command& command, const Owners& owners) {
  const std::string target = target_text(command), brokers = count_of(owners.of_target, "Broker");
  const std::string up_to = !resumes(command) && !command.ids ? "" : "up to ";
  const std::string messages = count_of(owners.messages, "unfinished message");
  const std::string channels =
      command.channel.empty() && !owners.channels.empty()
          ? fmt::format(" in {} ({})", count_of(owners.channels.size(), "Channel"), fmt::join(owners.channels, ", "))
          : "";
  switch (command.action) {
    case Action::empty:
      return fmt::format("This discards {}{}{} of the {} on {}.", up_to, messages, channels, target, brokers);
    case Action::remove:
      if (owners.of_target == 0) return {};
      return fmt::format("This deletes the {} with {}{} on {}, and disconnects {}.", target, messages, channels, brokers,
                         count_of(owners.consumers, "consumer"));
    case Action::letters_purge:
      if (owners.messages == 0) return {};
      return fmt::format("This discards {}{} of the {} on {}.", up_to, count_of(owners.messages, "dead letter"), target,
                         count_of(owners.with_messages, "Broker"));
    default:
      if (owners.expiring == 0) return {};
      return fmt::format("The {} has {}. Those older than {} are discarded at once.", target,
                         count_of(owners.expiring, "unfinished message"),
                         duration_text(static_cast<std::int64_t>(command.policy->ttl_seconds) * kSecond));
  }
}

std::string caution_of(const Command& command, const Owners& owners) {
  if (owners.history > 0)
    return fmt::format("The {} keeps a history of {}. No rewind will reach {}.", target_text(command),
                       count_of(owners.history, "message"), command.policy ? "those older than the TTL" : "them");
  if (command.action != Action::letters_redrive || takes_by_id(command) || owners.messages == 0) return {};
  return fmt::format(
      "This delivers {}{} to the {} again.{}", resumes(command) ? "up to " : "",
      count_of(std::min(owners.messages, command.limit), "dead letter"), target_text(command),
      owners.has_limit ? " They count against the Topic's size limit, which may stop the redrive or its producers." : "");
}

// Takes this Broker's share of `left`. A repeated request would move more than was asked for.
std::vector<Question> limited_redrive(const Command& command, const Holding& holding, std::uint64_t& left) {
  std::vector<Question> out;
  for (std::uint64_t share = std::min(left, holding.messages), batch = 0; share > 0; share -= batch, left -= batch) {
    batch = std::min(share, kRedriveBatch);
    out.push_back(only_once(post(admin::redrive_target({command.argument, command.channel, command.via, holding.tail}, batch))));
  }
  return out;
}

}  // namespace

std::span<const std::uint64_t> ids_of(const Command& command, const Holding& holding) {
  if (!command.ids || holding.node_id == 0) return {};
  return std::ranges::equal_range(*command.ids, holding.node_id, {}, &wire::node_of);
}

std::optional<Question> count_request(const Command& command, std::int64_t since_ms, const Holding& holding) {
  if (rewinds_on(command, holding)) return rewinding(command, since_ms, true);
  const bool one = command.action == Action::letters_move;
  if (!one && command.action != Action::letters_redrive && command.action != Action::letters_purge) return std::nullopt;
  return Question{.target = target_of(one ? "/v1/peek" : "/v1/dead-letters", {{"topic", command.argument},
                                                                              {"channel", command.channel},
                                                                              {"via", command.via},
                                                                              {"id", command.id},
                                                                              {"limit", "1"},
                                                                              {"body_bytes", "0"}})};
}

std::expected<Plan, std::string> plan_of(const Command& command, std::int64_t since_ms, std::span<const Holding> holdings) {
  const Owners owners(command, holdings);
  RQ_CHECK(owners.silent < holdings.size());
  // Tails under other names would bound nothing, and the command would reach newer messages.
  const auto has_tail = [&](const Holding& each) { return command.up_to.contains(each.broker); };
  if (!command.up_to.empty() && std::ranges::none_of(holdings, has_tail))
    return std::unexpected<std::string>("--up-to names none of these Brokers; resume with the flags of the interrupted command");
  if (std::string why = objection(command, owners); !why.empty()) return std::unexpected(std::move(why));
  if (std::string why = rewind_objection(command, holdings); !why.empty()) return std::unexpected(std::move(why));
  Plan plan{.parts = {}, .impact = command.since ? rewind_impact(command, since_ms, holdings) : impact_of(command, owners)};
  plan.caution = caution_of(command, owners);
  std::uint64_t letters_left = command.limit;
  for (const Holding& each : holdings) {
    Plan::Part& part = plan.parts.emplace_back(Plan::Part{each});
    Holding& holding = part.holding;
    if (const auto earlier = command.up_to.find(holding.broker); earlier != command.up_to.end()) holding.tail = earlier->second;
    if (holding.failure.empty() && redrives_some(command))
      part.requests = limited_redrive(command, holding, letters_left);
    else if (holding.failure.empty())
      part.requests = holding.rewound ? std::vector{rewinding(command, since_ms, false)} : requests_for(command, holding, owners);
  }
  return plan;
}

}  // namespace rq::ctl
