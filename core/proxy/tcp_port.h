// The TCP port of the proxy or the Gateway: it accepts clients and runs each session when something has happened to it.
//
//  I1 A session runs only in settle(), so an idle one costs nothing but its deadline.
//  I2 A session is destroyed only when none of its operations is in flight.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/deadline_heap.h"
#include "core/base/host_port.h"
#include "core/base/slots.h"
#include "core/io/listener.h"
#include "core/proxy/socket.h"
#include "core/proxy/tcp_context.h"

namespace rq::proxy {

template <class SessionType>
class TcpPort {
 public:
  TcpPort(io::Host& host, const TcpLimits& limits, ByteBudget& budget, Balancer& balancer)
      : context_(host, limits, budget, balancer), listener_(host) {}

  void listen(std::string_view address) {
    listener_.listen(address);
    listener_.enable();
  }
  const io::Listener& listener() const { return listener_; }

  // --- the turn
  void expire(Now now) {
    while (deadlines_.earliest() <= now.mono) entries_.at(deadlines_.pop())->wakeup.set();
  }
  void settle(Now now) {
    if (context_.balancer.take_change()) tell_all([&](SessionType& session) { session.on_brokers_changed(now.mono); });
    for (const io::StreamId client : listener_.take_accepted()) accept(client, now.mono);
    context_.access.tick(listener_, entries_.size(), now);
    listener_.settle(now);
    for (std::size_t done = 0; done < due_.size();) run(due_[done++], now.mono);  // A session can wake others.
    due_.clear();
  }
  Instant next_deadline() const { return due_.empty() ? std::min(listener_.next_deadline(), deadlines_.earliest()) : Instant{}; }

  // --- the end
  void stop_accepting() { listener_.close(); }
  void finish_all() {
    tell_all([](SessionType& session) { session.finish(); });
  }
  void cut_all() {
    tell_all([](SessionType& session) { session.cut(); });
  }

  std::size_t size() const { return entries_.size(); }
  const TcpCounters& counters() const { return context_.counters; }
  access::Watch& access() { return context_.access; }
  wire::AccessState access_state() const {
    bool has_clients = false;
    if (context_.access.refusing()) entries_.for_each([&](const Entry& entry) { has_clients |= entry.session.admitted(); });
    return context_.access.state(has_clients);
  }

 private:
  struct Entry {
    Entry(TcpPort& port, std::uint32_t slot, io::StreamId client, Instant now)
        : stream(client), wakeup(port.due_, slot), session(port.context_, wakeup, client, now) {}
    const io::StreamId stream;
    Wakeup wakeup;
    SessionType session;
  };

  void accept(io::StreamId client, Instant now) {
    const auto count = [this](access::Watch::Holders& holders) {
      entries_.for_each([&](const Entry& entry) {
        const std::string peer = context_.host.net.info(entry.stream).address;
        if (!peer.empty()) ++holders[std::string(host_of(peer))];
      });
    };
    if (!context_.access.has_room(client, entries_.size(), count, now)) return context_.host.net.close(client);
    entries_.add([&](std::uint32_t slot) { return std::make_unique<Entry>(*this, slot, client, now); }).wakeup.set();
  }

  void run(std::uint32_t slot, Instant now) {
    Entry& entry = *entries_.at(slot);
    entry.wakeup.reset();
    entry.session.run(now);
    if (!entry.session.can_be_destroyed()) return deadlines_.lower(slot, entry.session.next_deadline());
    deadlines_.remove(slot);
    entries_.remove(slot);
  }

  template <class Tell>
  void tell_all(Tell&& tell) {
    entries_.for_each([&](Entry& entry) {
      tell(entry.session);
      entry.wakeup.set();
    });
  }

  TcpContext context_;
  io::Listener listener_;
  std::vector<std::uint32_t> due_;  // slots
  Slots<Entry> entries_;
  DeadlineHeap deadlines_;
};

}  // namespace rq::proxy
