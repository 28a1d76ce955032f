// Limits the TLS dials of all sessions. In a storm they would all be late, and healthy Brokers would get the blame.
//
//  I1 The handshakes of clients never wait, but count against the limit, because a client may allow only a second for its own.
//  I2 A few dials run whatever the clients do.
#pragma once

#include <cstdint>

#include "core/proxy/wait_queue.h"

namespace rq::proxy {

class TlsHandshakes {
 public:
  static constexpr std::uint32_t kRunningMax = 32, kDialsMin = 2;
  enum class Side : std::uint8_t { client, broker };

  // It counts one handshake for as long as it lives.
  class Running {
   public:
    Running(TlsHandshakes& all, Side side) : all_(all), count_(side == Side::client ? all.of_clients_ : all.dials_) { ++count_; }
    ~Running() {
      --count_;
      if (all_.has_room()) all_.queue.wake_first();
    }
    Running(const Running&) = delete;

   private:
    TlsHandshakes& all_;
    std::uint32_t& count_;
  };

  bool has_room() const { return dials_ < kDialsMin || dials_ + of_clients_ < kRunningMax; }  // for another dial

  WaitQueue queue;  // of the sessions that have to dial

 private:
  std::uint32_t dials_ = 0, of_clients_ = 0;
};

}  // namespace rq::proxy
