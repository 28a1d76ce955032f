#include "core/console/source.h"

#include <fmt/format.h>

#include <utility>

#include "core/api/names.h"
#include "core/api/resources.h"
#include "core/console/predecessor.h"

namespace rq::console {

Source::Source(io::Host& host, std::string name, std::vector<std::string> listed, std::optional<KubeQueue> queue)
    : name_(std::move(name)), queue_(std::move(queue)) {
  if (queue_) {
    client_.emplace(host, queue_->config, kube::ClientLimits{});
    has_predecessor_ = !queue_->own_pod.empty();
  } else {
    site_ = listed_site(name_, listed);
  }
}

void Source::ask(Now now) {
  if (!client_) return;
  failure_.clear();
  const std::string& name_space = queue_->config.name_space;
  const auto start = [&](Part part, kube::Request request) {
    request.name_space = name_space;
    request.limit_ns = kRequestNs;
    requests_.emplace(client_->start(std::move(request), now), part);
  };
  const std::string brokers = api::selector_of(name_, api::kBroker);
  start(Part::queue, {.verb = kube::Verb::get, .resource = api::kRustQueues, .name = name_});
  // The Pods are read consistently: an operation would skip an owner that a stale list lacks.
  start(Part::pods, {.verb = kube::Verb::list, .resource = api::kPods, .labels = brokers});
  start(Part::claims, {.verb = kube::Verb::list, .resource = api::kClaims, .labels = brokers, .may_be_old = true});
  if (rounds_++ % kEventsEvery == 0)
    start(Part::events, {.verb = kube::Verb::list, .resource = api::kEvents, .may_be_old = true});
  if (!has_predecessor_) return;
  asked_at_ = now.wall;
  start(Part::consoles, {.verb = kube::Verb::list, .resource = api::kPods, .labels = api::selector_of(name_, "console")});
}

void Source::expire(Now now) {
  if (!client_) return;
  client_->expire(now);
  serve();
}

void Source::settle(Now now) {
  if (!client_) return;
  serve();
  client_->settle(now);
}

void Source::stop() {
  requests_.clear();
  if (client_) client_->close();
}

void Source::serve() {
  while (auto event = client_->next()) {
    const auto at = requests_.find(event->id);
    if (at == requests_.end()) continue;
    const Part part = at->second;
    requests_.erase(at);
    take(part, std::move(*event));
    if (requests_.empty() && failure_.empty()) site_ = site_of(objects_, queue_->broker_port);
  }
}

void Source::take(Part part, kube::Event event) {
  static constexpr std::string_view kNames[] = {"the RustQueue object", "the Brokers' Pods", "their volume claims", "Events",
                                                "the Console's Pods"};
  if (event.what != kube::Event::What::done) {
    if (failure_.empty())
      failure_ = fmt::format("Kubernetes: {} cannot be read: {}", kNames[static_cast<std::size_t>(part)], event.failure.text());
    return;
  }
  switch (part) {
    case Part::queue:
      objects_.queue = std::move(event.object);
      return;
    case Part::pods:
      objects_.pods = std::move(event.items);
      return;
    case Part::claims:
      objects_.claims = std::move(event.items);
      return;
    case Part::consoles:
      has_predecessor_ = !predecessor_of(queue_->own_pod, event.items, asked_at_).empty();
      return;
    case Part::events:
      objects_.events = std::move(event.items);
  }
}

}  // namespace rq::console
