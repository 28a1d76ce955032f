// The local ports of recent connects, which later ones use again when connections are short and many.
//
// Whoever closes first keeps the port in TIME_WAIT for a minute, so Linux's default range ends at 470 connections a second to one
// peer. A socket that is bound to such a port may take it over, if both have SO_REUSEADDR. The kernel allows that only where TCP
// timestamps tell the two connections apart.
//
//  I1 The kernel chooses the port, unless kPortsMax connects fell within one TIME_WAIT or it has none left.
//  I2 The port that was taken longest ago is used first. One that cannot be had, as its connection is still open, is dropped.
#pragma once

#include <cstdint>
#include <deque>

#include "core/base/time.h"
#include "io/real/address.h"

namespace rq::real {

class LocalPorts {
 public:
  static constexpr std::size_t kPortsMax = 4'096;
  static constexpr std::int64_t kTimeWaitNs = 60 * kSecond;
  static constexpr int kTriesMax = 64;  // for one connect

  using Open = int (*)(const SocketAddress&);
  // A socket from `open` whose connect to `peer` has begun, or -1 and errno.
  int connect(const SocketAddress& peer, Open open, Instant now);

 private:
  struct Taken {
    std::uint16_t port;  // in network byte order
    Instant at;
  };
  int connect_from(std::uint16_t port, const SocketAddress& peer, Open open, Instant now);  // 0: any
  int connect_from_oldest(const SocketAddress& peer, Open open, Instant now);

  std::deque<Taken> taken_;
};

}  // namespace rq::real
