#include "io/sim/sim_relay.h"

#include <utility>

#include "io/sim/sim_net.h"

namespace rq::sim {

void SimRelays::start(Station station, io::Op& op, io::StreamId from, io::StreamId to) {
  io::submit(op);
  if (free_.empty()) {
    free_.push_back(static_cast<std::uint32_t>(relays_.size()));
    relays_.emplace_back().slot = free_.back();
  }
  Relay& relay = relays_[free_.back()];
  free_.pop_back();
  relay.op = &op;
  relay.station = station;
  relay.from = from;
  relay.to = to;
  relay.moved = 0;
  for (io::Op* own : {static_cast<io::Op*>(&relay.read), &relay.write}) {
    own->done = &SimRelays::never;
    own->self = &relay;
  }
  net_.read_some(station, relay.read, from, pool_);
}

// By an event, so that many small pieces in a row do not nest.
void SimRelays::finish(io::Op& op, io::Error error, std::uint64_t value) {
  op.in_flight = false;
  op.error = error;
  op.value = value;
  const Relay& relay = *static_cast<const Relay*>(op.self);
  kernel_.push(kernel_.now, *this, 0, relay.slot | std::uint64_t{relay.generation} << 32);
}

void SimRelays::on_event(std::uint32_t, std::uint64_t handle, std::uint64_t) {
  Relay& relay = relays_[static_cast<std::uint32_t>(handle)];
  if (relay.op != nullptr && relay.generation == handle >> 32) go_on(relay);
}

void SimRelays::go_on(Relay& relay) {
  if (relay.held.empty()) {  // a read has ended
    if (relay.read.error) return end(relay, relay.read.error.code == io::Errc::eof ? io::Error{} : relay.read.error);
    relay.held = std::move(relay.read.data);
    return write(relay);
  }
  if (relay.write.error) return end(relay, relay.write.error);
  relay.moved += relay.write.value;
  relay.op->value = relay.moved;
  relay.held = relay.held.sub(static_cast<std::uint32_t>(relay.write.value),
                              relay.held.size() - static_cast<std::uint32_t>(relay.write.value));
  if (!relay.held.empty()) return write(relay);
  net_.read_some(relay.station, relay.read, relay.from, pool_);
}

void SimRelays::write(Relay& relay) {
  const ConstBuf piece = relay.held.bytes();
  net_.write_some(relay.station, relay.write, relay.to, {&piece, 1});
}

void SimRelays::end(Relay& relay, io::Error error) {
  relay.held = {};
  ++relay.generation;
  free_.push_back(relay.slot);
  net_.complete(relay.station, *std::exchange(relay.op, nullptr), error.code, "relay", relay.moved);
}

void SimRelays::closing(io::StreamId stream) {
  for (Relay& relay : relays_) {
    if (relay.op == nullptr || (relay.from != stream && relay.to != stream)) continue;
    SimNet::Endpoint *from = net_.mine(relay.station, relay.from), *to = net_.mine(relay.station, relay.to);
    if (from != nullptr && from->read == &relay.read) from->read = nullptr;
    if (to != nullptr && to->write == &relay.write) to->write = nullptr;
    forget(relay.read);
    forget(relay.write);
    end(relay, {io::Errc::cancelled, 0, "relay"});
  }
}

void SimRelays::kill(Station station) {
  for (Relay& relay : relays_) {
    if (relay.op == nullptr || relay.station != station) continue;
    forget(*std::exchange(relay.op, nullptr));
    relay.held = {};
    ++relay.generation;
    free_.push_back(relay.slot);
  }
}

}  // namespace rq::sim
