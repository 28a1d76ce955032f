// The terms on which a Broker last let the proxy follow a producer's TLS. The proxy answers an IDENTIFY with TLS from them,
// because go-nsq allows one second for that reply and its handshake, and a dial can take longer.
//
//  I1 Only a Broker whose certificate was verified sets the terms. They bind no Broker: each dial checks them anew.
//  I2 Of the clients that the terms do not cover, only the first asks a Broker. The others wait for its answer.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/nsq/identify.h"
#include "core/proxy/wait_queue.h"

namespace rq::proxy {

class Agreement {
 public:
  // One client's place in the queue. Its session is woken when it has to ask, and when there is an answer.
  class Wait {
   public:
    Wait(Agreement& agreement, Wakeup& wakeup)
        : agreement_(agreement), place_(agreement.queue_, wakeup), declines_before_(agreement.declines_) {}

    bool asks() const { return place_.is_first(); }
    bool declined() const { return agreement_.declines_ != declines_before_; }

   private:
    const Agreement& agreement_;
    const WaitQueue::Place place_;
    const std::uint64_t declines_before_;
  };

  struct Reply {
    std::string text;
    bool auth_required = false;
  };
  std::optional<Reply> reply_to(const nsq::Identify& wish) const;  // None: only a Broker can say.

  void renew(const nsq::Identify& wish, std::string_view greeting);  // `greeting` is the Broker's reply to `wish`.
  void forget(bool auth_required);                                   // No Broker of this kind agrees any longer.
  void decline();                                                    // The Broker that was asked does not agree.

 private:
  std::optional<nsq::IdentifyLimits> terms_;
  WaitQueue queue_;
  std::uint64_t declines_ = 0;
};

}  // namespace rq::proxy
