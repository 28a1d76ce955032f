// A connection whose bytes the proxy does not interpret, such as one with TLS. The network moves them (io::Net::relay), so an
// idle tunnel costs no work and no buffer.
//
//  I1 Until a Broker has accepted the connection, nothing was sent, and a failure moves on to the next Broker.
//  I2 When one side has finished writing, the other side sees that after the last byte, and its own bytes still get through.
//  I3 A tunnel cannot move. When it has to, it closes at a quiet moment, so that the client is unlikely to lose a response.
//  I4 A tunnel to a stalled Broker is quiet because it waits. It closes only when the balancer says so.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "core/proxy/upstream.h"

namespace rq::proxy {

class Tunnel {
 public:
  static constexpr std::int64_t kQuietNs = kSecond;
  static constexpr std::int64_t kOverdueNs = 30 * kSecond;  // after this, a tunnel that has to move closes even if it is busy
  static constexpr std::int64_t kDepartedNs =
      2 * kSecond;  // the same once its Broker has left, which refuses publishes meanwhile

  // `first` was already read from `client`. Without an `upstream`, the tunnel connects by itself.
  Tunnel(TcpContext& context, Wakeup& wakeup, Socket& client, std::vector<Slice> first, std::unique_ptr<Upstream> upstream,
         Instant age);

  void run(Instant now);
  Instant next_deadline() const { return client_.closed() ? Instant::never() : look_at_; }
  void on_brokers_changed(Instant now);
  void close();
  bool can_be_destroyed() const;

 private:
  struct Direction {
    io::Op relay;
    bool relayed = false;  // the relay was started
    bool done = false;
  };
  void on_relayed(io::Op&) { wakeup_.set(); }
  bool connect(Instant now);
  bool pump(Direction& direction, Socket& from, Socket& to);
  Balancer::Verdict verdict() const {
    return upstream_ ? context_.balancer.verdict_on(upstream_->broker()) : Balancer::Verdict{};
  }
  void close_when_quiet(Instant now);

  TcpContext& context_;
  Wakeup& wakeup_;
  Socket& client_;
  std::vector<Slice> first_;
  std::unique_ptr<Upstream> upstream_;
  std::vector<wire::Producer> tried_;
  Direction up_, down_;  // up: what the client sends
  Instant look_at_;
  Instant close_by_ = Instant::never();  // set once it has to move
  std::uint64_t traffic_seen_ = 0;
  bool established_ = false;  // and counted by the balancer
};

}  // namespace rq::proxy
