// How the lines learn where messages wait: by watches, and by polls.
#include <algorithm>
#include <utility>

#include "core/base/probe.h"
#include "core/proxy/pull/receives.h"
#include "core/pull/response.h"

namespace rq::proxy {
namespace {

constexpr std::int64_t kWatchSlackNs = 5 * kSecond;
constexpr std::size_t kRollCallBytesMax = 4'096;  // This leaves half of a Broker's limit for the other headers.

}  // namespace

void Receives::observe(Queue& queue, Line::Broker& broker, Now now) {
  if (Line::needs_watch(broker, now.mono)) {
    if (budget_.take_watch(broker.address, now.mono)) {
      queue.headers = headers_of(*queue.waiting.rbegin());
      broker.watch = start_watch(Call::Kind::watch, queue, broker.address, now);
      broker.current = broker.heard_at == now.mono;
    } else {
      RQ_SOMETIMES(true, "proxy.pull: a line polls because it gets no watch");
      // The due time does not depend on when the worker asks again, so a line keeps its turn between two receives.
      const Instant due = broker.heard_at + WatchBudget::kRoundNsMin;
      add_poll(queue, broker, {queue.number, due});
      broker.current = now.mono <= due;
    }
  }
  if (Line::needs_poll(broker, queue.short_waits > 0, now.mono)) add_poll(queue, broker, {queue.number, now.mono, true});
}

// One Broker is enough, because readers of the statistics ask them all.
void Receives::announce_workers(Queue& queue, Now now) {
  const std::span<Line::Broker> brokers = queue.line.brokers();
  const auto watched = std::ranges::find_if(
      brokers, [](const Line::Broker& each) { return each.listed && each.watch != http::CallId::none && !each.lacks_topic; });
  if (watched == brokers.end() || watched->poll || now.mono < std::max(watched->roll_call_at, watched->rests_until)) return;
  RQ_SOMETIMES(true, "proxy.pull: a poll announces a new worker");
  add_poll(queue, *watched, {queue.number, now.mono, true});
}

void Receives::add_poll(Queue& queue, Line::Broker& broker, const WatchBudget::Poll& poll) {
  queue.headers = headers_of(*queue.waiting.rbegin());
  broker.poll = poll;
  budget_.add_poll(broker.address, poll);
}

// A poll goes out also if its line has no receive at the moment. Otherwise a worker with short waits could miss every turn.
void Receives::start_polls(Now now) {
  while (const auto next = budget_.next_poll(now.mono)) {
    Queue& queue = *by_number_.at(next->second);
    Line::Broker& broker = queue.line.broker(next->first);
    if (std::ranges::binary_search(brokers_.addresses, broker.address)) {
      broker.poll_call = start_watch(Call::Kind::poll, queue, broker.address, now);
    } else {
      end_poll(broker);
    }
  }
}

http::CallId Receives::start_watch(Call::Kind kind, Queue& queue, const std::string& broker, Now now) {
  const std::int64_t wait_ms = kind == Call::Kind::watch ? pull::kWaitMsMax : 0;
  const pull::Request request{.verb = pull::Verb::watch, .topic = queue.topic, .channel = queue.channel, .wait_ms = wait_ms};
  http::Call call{.origin = {broker}, .target = request.target(), .headers = queue.headers, .repeatable = true};
  Line::Broker& asked = queue.line.broker(broker);
  if (!asked.lacks_topic) call.headers.add(pull::kExpectsTopicHeader, "true");
  if (now.mono >= asked.roll_call_at) {
    call.headers.add(pull::kWorkersHeader, queue.workers.header(kRollCallBytesMax, now.mono));
    asked.roll_call_at = now.mono + kRollCallNs;
    queue.has_new_worker = queue.has_new_worker && asked.lacks_topic;
  }
  call.limits = {.connect_ns = kWatchSlackNs, .all_ns = wait_ms * kMillisecond + kWatchSlackNs};
  const http::CallId id = start(std::move(call), queue, now);
  calls_.emplace(id, Call{kind, &queue, broker});
  return id;
}

void Receives::end_watch(Line::Broker& broker) {
  budget_.end_watch(broker.address);
  broker.watch = http::CallId::none;
  broker.current = false;
}

void Receives::end_poll(Line::Broker& broker) {
  budget_.end_poll(broker.address, *broker.poll);
  if (!broker.poll->urgent) broker.current = false;
  broker.poll.reset();
  broker.poll_call = http::CallId::none;
}

void Receives::stop_observing(Line::Broker& broker) {
  for (const http::CallId call : {broker.watch, broker.poll_call}) {
    calls_.erase(call);
    client_.cancel(call);
  }
  if (broker.watch != http::CallId::none) end_watch(broker);
  if (broker.poll) end_poll(broker);
}

void Receives::on_watch_response(const Call& call, http::Response response, Now now) {
  Line::Broker& broker = call.queue->line.broker(call.broker);
  if (const auto waiting = response.status == 200 ? pull::waiting_of(response.body) : std::nullopt)
    return Line::on_count(broker, *waiting, response.headers.find(pull::kNoTopicHeader) != nullptr, now.mono);
  // If the 429 has another cause than connections, the poll that follows gets it too, and that is a refusal.
  if (call.kind == Call::Kind::watch && (response.status == 429 || Line::lost_its_connection(response))) {
    RQ_SOMETIMES(true, "proxy.pull: a Broker has no room for a watch");
    return budget_.on_watch_refused(call.broker, now.mono);
  }
  Line::on_error(broker, std::move(response), now.mono);
}

}  // namespace rq::proxy
