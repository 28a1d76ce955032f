#include "core/manage/records.h"

#include <utility>

#include "core/api/names.h"

namespace rq::manage {
namespace {

kube::Request watch_of(const kube::Resource& resource, const std::string& name_space, const std::string& queue) {
  return {.verb = kube::Verb::watch,
          .resource = resource,
          .name_space = name_space,
          .labels = fmt::format("{}={}", api::kQueueLabel, queue)};
}

}  // namespace

Records::Records(kube::Client& client, std::string name_space, std::string queue)
    : queue_(std::move(queue)),
      topics_{kube::Informer(client, watch_of(api::kRustQueueTopics, name_space, queue_), nullptr), 0, {}},
      channels_{kube::Informer(client, watch_of(api::kRustQueueChannels, name_space, queue_), nullptr), 0, {}} {}

void Records::start(Now now) {
  topics_.informer.start(now);
  channels_.informer.start(now);
}

bool Records::take(kube::Event& event) { return topics_.informer.take(event) || channels_.informer.take(event); }

void Records::learn(const kube::Json& object) {
  (kube::text_at(object, {"spec", "channel"}).empty() ? topics_ : channels_).informer.learn(object);
}

void Records::forget(const Target& target) {
  (target.is_channel() ? channels_ : topics_).informer.forget(object_name(queue_, target));
}

void Records::settle() {
  read(topics_);
  read(channels_);
}

Records::Row Records::find(const Target& target) const {
  const auto at = rows_.find(target);
  return at == rows_.end() ? nullptr : at->second;
}

// Walks the objects and the rows made of them side by side: both are in the order of their names.
void Records::read(Kind& kind) {
  if (std::exchange(kind.read, kind.informer.changes()) == kind.informer.changes()) return;
  ++changes_;
  const auto drop = [&](const std::unique_ptr<const Resource>& row) {
    if (row) rows_.erase(row->target);
  };
  auto at = kind.rows.begin();
  for (const auto& [name, object] : kind.informer.objects()) {
    for (; at != kind.rows.end() && at->first < name; at = kind.rows.erase(at)) drop(at->second);
    const bool known = at != kind.rows.end() && at->first == name;
    if (known && at->second && at->second->version == kube::version_of(object)) {
      ++at;
      continue;
    }
    std::unique_ptr<const Resource> row;
    if (auto read = read_resource(object, queue_)) row = std::make_unique<const Resource>(std::move(*read));
    if (known) drop(at->second);
    if (row) rows_[row->target] = row.get();
    if (known) {
      at->second = std::move(row);
      ++at;
    } else {
      kind.rows.emplace_hint(at, name, std::move(row));
    }
  }
  for (; at != kind.rows.end(); at = kind.rows.erase(at)) drop(at->second);
}

}  // namespace rq::manage
