// A consumer that knows only discovery. Like go-nsq, it polls /lookup and subscribes on every Broker that is listed. Until the
// faults end it may be slow, requeue, touch or ignore messages; afterwards it finishes each message at once.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "sim/kit/link.h"
#include "sim/operator/site.h"

namespace rq::sim::ops {

class Consumer final : public io::Shard {
 public:
  struct Role {
    std::string topic, channel;
    std::uint32_t rdy = 100;
    std::int64_t hold_ms = 0;  // at most, before it answers a message
    std::uint32_t fickle = 0;  // per 1024 messages, each: it requeues, touches or ignores them
    bool measures = false;     // it is always there and prompt, so its deliveries give the delivery gap
    bool picky = false;        // It requeues some bodies every time, also after the faults.
    std::string lookup = "q-discovery:4161";
  };

  Consumer(io::Host& host, Site& site, Role role);

  // The caller pokes the process after each of these.
  void attend(bool present);  // an absent consumer has no connections
  void on_hang(Instant until);

  const Role& role() const { return role_; }

  void expire(Now now) override;
  void settle(Now now) override;
  Instant next_deadline() const override;

 private:
  enum class Reply : std::uint8_t { finish, requeue, touch };
  struct Source {
    std::string broker;
    std::unique_ptr<Link> link;
    Instant heard_at{};
    bool identified = false;
    std::optional<ClusterLedger::Subscription> subscription{};
    std::multimap<Instant, std::pair<Reply, Message>> replies{};
  };
  void read_lookup(Now now);
  void connect(const std::string& host, std::int64_t port, Now now);
  void on_frame(Source& source, const Frame& frame, Now now);
  void on_message(Source& source, Message message, Now now);
  void on_error(const ClusterLedger::Subscription& subscription, const Frame& frame, Now now);
  void reply(Source& source, Reply what, const Message& message, Now now);

  io::Host& host_;
  Site& site_;
  const Role role_;
  Random draws_;
  bool present_ = true;
  std::optional<Instant> hung_until_;
  std::unique_ptr<Link> lookup_;
  Instant lookup_at_{};                    // when the next lookup begins, and the current one is given up
  std::map<std::string, Source> sources_;  // by host name
};

}  // namespace rq::sim::ops
