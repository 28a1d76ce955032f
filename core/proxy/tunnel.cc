#include "core/proxy/tunnel.h"

#include <algorithm>
#include <utility>

namespace rq::proxy {

Tunnel::Tunnel(TcpContext& context, Wakeup& wakeup, Socket& client, std::vector<Slice> first, std::unique_ptr<Upstream> upstream,
               Instant age)
    : context_(context),
      wakeup_(wakeup),
      client_(client),
      first_(std::move(first)),
      upstream_(std::move(upstream)),
      look_at_(age) {
  io::bind<&Tunnel::on_relayed>(up_.relay, this);
  io::bind<&Tunnel::on_relayed>(down_.relay, this);
}

void Tunnel::run(Instant now) {
  if (client_.closed()) return;
  if (now >= look_at_) close_when_quiet(now);
  if (client_.closed() || !connect(now)) return;
  if (!std::exchange(established_, true)) {
    context_.balancer.tunnels().take(upstream_->broker());
    context_.access.admitted(false);  // Only the Broker sees what becomes of it.
  }
  if (verdict().ends_tunnels) {
    ++context_.counters.rotations;
    return close();
  }
  Socket& broker = upstream_->socket;
  for (Slice& bytes : std::exchange(first_, {})) broker.send(std::move(bytes));
  if (!pump(up_, client_, broker) || !pump(down_, broker, client_) || (up_.done && down_.done)) close();
}

// True once a Broker has accepted the connection.
bool Tunnel::connect(Instant now) {
  if (upstream_ != nullptr) {
    if (!upstream_->ready()) upstream_->receive(now);
    if (!upstream_->ended()) return upstream_->ready();
    context_.balancer.on_failure(Port::tcp, upstream_->broker(), upstream_->cause(), now);
    tried_.push_back(upstream_->broker());
    upstream_->close();
  }
  if (auto choice = context_.balancer.choose(Port::tcp, {.excluded = tried_}, now)) {
    upstream_ = std::make_unique<Upstream>(context_, wakeup_, std::move(choice->broker), Handshake{}, now);
  } else {
    if (upstream_ != nullptr && context_.balancer.usable() > 0)
      context_.access.refused({.peer = {}, .cause = upstream_->refusal()}, now);
    close();
  }
  return false;
}

// A read that the session started cannot be cancelled, so the relay begins only after its bytes were passed on. False: a side
// has failed.
bool Tunnel::pump(Direction& direction, Socket& from, Socket& to) {
  if (direction.done || direction.relay.in_flight) return true;
  to.send(from.take());
  to.flush();
  if (direction.relay.error || from.broken() || to.write_failed()) return false;
  if (from.reading() || to.unsent() > 0) return true;
  if (direction.relayed || from.input_ended()) {
    direction.done = true;
    to.end_output();
    to.flush();
    return true;
  }
  direction.relayed = true;
  context_.host.net.relay(direction.relay, from.stream(), to.stream());
  return true;
}

void Tunnel::on_brokers_changed(Instant now) {
  if (close_by_ == Instant::never() && verdict().departed) look_at_ = now;
}

void Tunnel::close_when_quiet(Instant now) {
  // The value of a running relay is the number of bytes that it has moved so far.
  const std::uint64_t traffic =
      up_.relay.value + down_.relay.value + client_.written() + (upstream_ ? upstream_->socket.written() : 0);
  const bool quiet = std::exchange(traffic_seen_, traffic) == traffic && close_by_ != Instant::never();
  close_by_ = std::min(close_by_, now + (verdict().departed ? kDepartedNs : kOverdueNs));
  look_at_ = now + kQuietNs;
  if (!quiet && now < close_by_) return;
  if (established_ && !verdict().departed && verdict().stalled) return;
  ++context_.counters.rotations;
  close();
}

void Tunnel::close() {
  if (std::exchange(established_, false)) context_.balancer.tunnels().give(upstream_->broker());
  client_.close();
  if (upstream_ != nullptr) upstream_->close();
}

bool Tunnel::can_be_destroyed() const {
  return !up_.relay.in_flight && !down_.relay.in_flight && (upstream_ == nullptr || upstream_->socket.can_be_destroyed());
}

}  // namespace rq::proxy
