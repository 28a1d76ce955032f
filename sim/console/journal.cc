#include "sim/console/journal.h"

#include <fmt/format.h>

#include <algorithm>

namespace rq::sim::desk {
namespace {

using manage::Act;
using manage::Phase;
using manage::Resource;

bool takes_messages(const Resource& resource) {
  return resource.operation->act == Act::empty || resource.operation->act == Act::remove;
}

bool is_in(const std::vector<std::string>& list, const std::string& one) { return std::ranges::find(list, one) != list.end(); }

std::string_view field_of(std::string_view fields, std::string_view key) {
  const std::size_t at = fields.find(key);
  if (at == fields.npos) return {};
  fields.remove_prefix(at + key.size());
  return fields.substr(0, fields.find(' '));
}

}  // namespace

void Journal::fail(const Resource& resource, std::string_view what) {
  site_.fail(fmt::format("{} of {}: {}", manage::small_act_name(resource.operation->act), resource.target.text(), what));
}

void Journal::on_change(const Change& change) {
  const auto was = resource_of(change.before), is = resource_of(change.after);
  if (was && !is) site_.fail("MJ4: the object of " + was->target.text() + " was deleted");
  if (!is) return;
  if (was && was->operation) {
    if (is->operation) {
      go_on(*was, *is);
    } else {
      end(*was, *is);
    }
  } else if (is->operation) {
    check_alone(*is);
    begin(*is);
  }
  if (is->phase == Phase::tombstoned && (!was || was->phase != Phase::tombstoned || was->tombstone_ms != is->tombstone_ms))
    names_.on_gone(is->target, is->tombstone_ms.value_or(0));
}

void Journal::begin(const Resource& resource) {
  const std::string& id = resource.operation->id;
  begun_.insert(id);
  effects_.on_begun(resource);
  if (refused_.contains(id)) fail(resource, "MJ3: it was refused, and takes place");
  if (takes_messages(resource)) stock_.on_begun(resource.target, resource.operation->act == Act::empty);
  if (resource.operation->act == Act::create) names_.on_making(resource.target);
  if (resource.operation->act == Act::remove) names_.on_deleting(resource.target);
}

void Journal::check_alone(const Resource& resource) {
  for (const Resource& other : site_.resources())
    if (other.pending() && other.target.topic == resource.target.topic &&
        other.target.is_channel() != resource.target.is_channel())
      fail(resource, "MJ5: it began while an operation was pending on " + other.target.text());
}

void Journal::go_on(const Resource& was, const Resource& is) {
  if (was.operation->id != is.operation->id) return fail(was, "MJ1: another operation took its place");
  if (was.phase == Phase::failed && is.pending()) begin(is);  // somebody tries again
  for (const std::string& owner : was.operation->done)
    if (!is_in(is.operation->done, owner)) fail(was, "MJ2: nobody knows any more that it was done at " + owner);
  for (const std::string& owner : is.operation->done) {
    if (is_in(was.operation->done, owner)) continue;
    if (!site_.has_done(owner, is.operation->id)) fail(is, "MJ2: " + owner + " is recorded as done, and is not");
    recorded_.emplace(std::pair(is.operation->id, owner), site_.world().now());
    if (is.operation->act == Act::remove) names_.on_gone(is.target, is.tombstone_ms.value_or(0));
  }
  if (is.phase != Phase::failed || was.phase == Phase::failed) return;
  ++failed_;
  if (is.error.empty()) fail(is, "MJ1: it failed without a reason");
}

void Journal::end(const Resource& was, const Resource& is) {
  if (takes_messages(was)) stock_.on_ended(was.target);
  if (was.target.is_channel() && is.phase == Phase::tombstoned) {
    const Resource* topic = site_.find({was.target.topic, {}});
    if (topic != nullptr && topic->operation && topic->operation->act == Act::remove) return effects_.on_ended(was, false);
  }
  const Act act = was.operation->act;
  const bool everywhere =
      std::ranges::all_of(was.owners, [&](const std::string& owner) { return is_in(was.operation->done, owner); });
  if (!was.pending() || !everywhere) return fail(was, "MJ1: it is forgotten");
  if (is.phase != (act == Act::remove ? Phase::tombstoned : Phase::active)) fail(was, "MJ1: it ended as something else");
  if (act == Act::create) names_.on_made(was.target);
  effects_.on_ended(was, true);
  ++ended_;
}

void Journal::on_log(std::string_view event, std::string_view fields) {
  const std::string name(field_of(fields, "target="));
  if (event != "management_asked") return;
  const std::string broker(field_of(fields, "broker=")), id(field_of(fields, "operation="));
  const auto recorded = recorded_.find({id, broker});
  if (recorded == recorded_.end()) return;
  // An API server that loses answers may not have told the Console; one that starts hears everything first.
  const bool tells = site_.plan().api_trouble == 0 && site_.plan().api_ms == 0;
  if (tells || site_.console_since() >= recorded->second)
    site_.fail(fmt::format("MJ2: {} is asked about {} again, and had done it", broker, name));
}

void Journal::on_answer(const std::string& operation, int status) {
  if (status == 202 && !begun_.contains(operation)) site_.fail("MJ3: a change was accepted, and stands in no object");
  if (status < 400 || status == 503) return;
  refused_.insert(operation);
  if (begun_.contains(operation)) site_.fail(fmt::format("MJ3: a change was refused with {}, and takes place", status));
}

std::string Journal::pending() {
  for (const Resource& resource : site_.resources())
    if (resource.pending())
      return fmt::format("{} of {}: {}", manage::small_act_name(resource.operation->act), resource.target.text(), resource.error);
  return {};
}

}  // namespace rq::sim::desk
