#include "core/queue/topic/topic_table.h"

#include <algorithm>
#include <utility>

#include "core/nsq/names.h"

namespace rq::queue {

Topic* TopicTable::find(std::string_view name) const {
  const auto found = by_hashed_name_.find(name);
  return found == by_hashed_name_.end() ? nullptr : found->second;
}

Topic* TopicTable::find(TopicId id) const {
  const auto found = by_id_.find(id);
  return found == by_id_.end() ? nullptr : found->second;
}

Topic* TopicTable::live(std::string_view name) const {
  Topic* topic = find(name);
  return topic != nullptr && topic->live() ? topic : nullptr;
}

Topic& TopicTable::add(std::unique_ptr<Topic> topic) {
  Topic& added = *topic;
  by_id_.emplace(added.id(), &added);
  by_hashed_name_.emplace(added.name(), &added);
  if (added.memory.in_use()) in_memory_.insert(added.id());
  by_name_.emplace(added.name(), std::move(topic));
  return added;
}

Topic& TopicTable::add_recovered(storage::TopicImage image) {
  return add(std::make_unique<Topic>(shared_, listeners_, std::move(image)));
}

// A creation sets aside the files that have no manifest. Only a client may cause that, and only for a Topic that is not declared.
Outcome TopicTable::check_creation(std::string_view name, bool by_client) const {
  const std::size_t of_its_kind = nsq::ephemeral_name(name) ? in_memory_.size() : size() - in_memory_.size();
  if (of_its_kind >= shared_.options.max_topics)
    return {Code::topic_limit, "the Broker has queue.max_topics Topics", Limit::topics};
  if (std::ranges::find(without_manifest_, name) == without_manifest_.end()) return {};
  if (by_client && shared_.entry_of(name) == nullptr) return {};
  return {Code::manifest_lost, kManifestLost};
}

Topic& TopicTable::create(std::string name) {
  std::erase(without_manifest_, name);
  return add(std::make_unique<Topic>(shared_, listeners_, std::move(name)));
}

Topic* TopicTable::target(std::string_view name, Code& why) {
  Topic* found = find(name);
  Code code = shared_.access.check(name, shared_.host.clock.wall());
  if (code == Code::ok && found == nullptr) code = check_creation(name, false).code;
  if (code == Code::ok && found != nullptr && found->retiring()) code = Code::topic_retiring;
  if (code == Code::ok) return found != nullptr ? found : &create(std::string(name));
  why = code;
  return nullptr;
}

void TopicTable::operate(std::string_view name, Operation operation, Now now) {
  Outcome allowed = shared_.check_open();
  if (allowed.ok() && !operation.managed) allowed.code = shared_.access.check(name, operation.channel, now.wall);
  if (!allowed.ok()) return operation.answer(shared_.events, allowed);
  // To a managed deletion "not there" is a success: it hears so when that is durable.
  const bool removal = operation.action == Admin::delete_topic || operation.action == Admin::delete_channel;
  Topic* found = find(name);
  if (!operation.creates_topic() && (found == nullptr || (found->retiring() && !removal)))
    return operation.answer(shared_.events, {Code::topic_not_found, {}});
  if (found == nullptr) {
    if (allowed = check_creation(name, true); !allowed.ok()) return operation.answer(shared_.events, allowed);
    found = &create(std::string(name));
    operation.changed = true;
  }
  found->operations.add(std::move(operation));
}

void TopicTable::remove_gone(Topic& topic, Now now) {
  std::deque<Operation> rest = topic.operations.take_waiting();
  const std::string name = topic.name();
  by_id_.erase(topic.id());
  in_memory_.erase(topic.id());
  by_hashed_name_.erase(name);
  by_name_.erase(name);
  for (Operation& operation : rest) {
    if (operation.declared) continue;
    if (operation.action == Admin::delete_topic && (!operation.reply || find(name) == nullptr)) {
      operation.answer(shared_.events, {Code::topic_not_found, {}});
    } else {
      operate(name, std::move(operation), now);
    }
  }
}

}  // namespace rq::queue
