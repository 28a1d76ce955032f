#include "core/manage/operation.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/json_reader.h"
#include "core/base/json_writer.h"
#include "core/base/short_text.h"

namespace rq::manage {
namespace {

Step wait_for(std::string why) { return {.what = Step::What::wait, .text = std::move(why)}; }

bool contains(const std::vector<std::string>& names, const std::string& name) { return std::ranges::count(names, name) > 0; }

// The Brokers on which the operation belongs, according to the latest round.
std::vector<std::string> current_owners(const Resource& resource, const Seen& seen) {
  const Target& target = resource.target;
  const bool creates = resource.operation->act == Act::create;
  if (creates && resource.policy.ttl_discard) return seen.broker_names();
  if (target.is_channel() && !creates) {
    const SeenChannel* channel = seen.channel(target);
    return channel == nullptr ? std::vector<std::string>() : channel->owners;
  }
  const SeenTopic* topic = seen.topic(target.topic);
  return topic == nullptr ? std::vector<std::string>() : topic->owners;
}

}  // namespace

std::vector<std::string> late_owners(const Resource& resource, const Seen& seen) {
  const Operation& operation = *resource.operation;
  std::vector<std::string> late = current_owners(resource, seen);
  std::erase_if(late, [&](const std::string& name) {
    // A Broker without a tail joined the cluster after the empty was ordered, so all its messages are newer.
    return contains(resource.owners, name) || (operation.act == Act::empty && !operation.tails.contains(name));
  });
  return late;
}

Step next_step(const Resource& resource, const Seen& seen, std::uint64_t fences) {
  const Operation& operation = *resource.operation;
  const SeenBroker* next = nullptr;
  const std::string* left = nullptr;
  for (const std::string& owner : resource.owners) {
    if (contains(operation.done, owner)) continue;
    const SeenBroker* broker = seen.broker(owner);
    if (broker == nullptr && left == nullptr) left = &owner;
    if (broker != nullptr && !broker->trouble.empty())
      return wait_for(fmt::format("waits: the Broker {} {}", owner, broker->trouble));
    if (next == nullptr) next = broker;
  }
  if (next == nullptr && left == nullptr) return {.what = Step::What::finish};
  if (next == nullptr)  // I3
    return {.what = Step::What::fail,
            .text = fmt::format("E_OWNER_LEFT: the Broker {} has left the cluster; try again to go on without it", *left)};
  if ((operation.act == Act::create || operation.act == Act::remove) && seen.fences != fences) return wait_for({});
  return {.what = Step::What::ask, .broker = next};
}

std::string manage_body(const Resource& resource, const SeenBroker& broker, std::uint64_t registry_revision) {
  const Operation& operation = *resource.operation;
  std::string out;
  JsonWriter json(out);
  json.begin_object().key("operation_id").value(operation.id).key("topic").value(resource.target.topic);
  if (resource.target.is_channel()) json.key("channel").value(resource.target.channel);
  json.key("expected_revision").value(registry_revision);
  json.key("expected_start_id").value(broker.start_id);
  if (const auto tail = operation.tails.find(broker.name); tail != operation.tails.end() && !tail->second.empty())
    json.key("tail").value(tail->second);
  if (operation.act == Act::remove) json.key("tombstone_until_ms").value(resource.tombstone_ms.value_or(0));
  if (!resource.target.is_channel() && (operation.act == Act::create || operation.act == Act::configure))
    resource.policy.put(json, DeliveryPolicy::NoTtl::omitted);
  json.end_object();
  return out;
}

Verdict judge(const admin::Reply& reply) {
  if (reply.done()) {
    Verdict done{.what = Verdict::What::done};
    JsonObject document;
    document.add("revision", done.revision);
    if (read_json(reply.body.bytes(), document)) done.revision = 0;  // The next request to this Broker waits for a round.
    return done;
  }
  const int status = reply.status;
  const std::string code = reply.code(), said = reply.failure();
  if (status == 409 && code == "E_REVISION_CONFLICT") return {};  // it changed since the round: the next one knows more
  if (status == 409) return {.what = Verdict::What::refused, .text = "E_BROKER_STATE_DRIFT: " + said};
  if (status == 400 || status == 404 || status == 422)
    return {.what = Verdict::What::refused, .text = "E_BROKER_REJECTED: " + said};
  return {.what = Verdict::What::later, .text = said};
}

Resource with_done(Resource resource, std::string_view broker, std::int64_t now_ms) {
  resource.operation->done.emplace_back(broker);
  resource.operation->updated_ms = now_ms;
  resource.error.clear();
  return resource;
}

Resource with_error(Resource resource, std::string_view error, std::int64_t now_ms) {
  resource.error = clean_utf8(error, Resource::kErrorCharactersMax);  // as many bytes are no more characters
  resource.operation->updated_ms = now_ms;
  return resource;
}

Resource with_failure(Resource resource, std::string_view error, std::int64_t now_ms) {
  resource = with_error(std::move(resource), error, now_ms);
  resource.phase = Phase::failed;
  return resource;
}

Resource with_end(Resource resource) {
  const Act act = resource.operation->act;
  resource.phase = act == Act::remove ? Phase::tombstoned : Phase::active;
  if (act == Act::pause || act == Act::unpause) resource.paused = act == Act::pause;
  resource.operation.reset();
  resource.error.clear();
  return resource;
}

Resource with_topic_gone(Resource channel, std::int64_t tombstone_ms) {
  channel.phase = Phase::tombstoned;
  channel.tombstone_ms = tombstone_ms;
  channel.operation.reset();
  channel.error.clear();
  ++channel.revision;
  return channel;
}

}  // namespace rq::manage
