// A producer whose credentials are void, or will be. It goes on trying, through a proxy and directly.
#pragma once

#include <algorithm>
#include <set>
#include <string>

#include "sim/cluster/go_producer.h"
#include "sim/cluster/stage.h"
#include "sim/kit/nsq_wire.h"

namespace rq::sim::cluster {

class Intruder final : public io::Shard {
 public:
  Intruder(Stage& stage, io::Host& host, const std::string& name, const Credentials* credentials)
      : stage_(stage),
        name_(name),
        credentials_(*credentials),
        proxied_(host, proxy_name(0) + ":4150", {.client_id = name, .credentials = credentials}),
        direct_(host, broker_name(0) + ":4150", {.client_id = name, .credentials = credentials}) {}

  void expire(Now now) override {
    if (now.mono < next_at_) return;
    next_at_ = stage_.publish ? now.mono + 2 * kSecond : Instant::never();
    const std::string body = name_ + "-" + std::to_string(++sent_);
    stage_.account.sent(topic_name(0), body);
    if (credentials_.void_by_now) {
      stage_.account.refused(body);  // The account then objects if anybody gets it.
      forbidden_.insert(sent_);
    }
    (sent_ % 2 == 0 ? proxied_ : direct_).publish(sent_, pub_command(topic_name(0), body));
  }
  void settle(Now now) override {
    for (GoProducer* producer : {&proxied_, &direct_}) {
      producer->run(now.mono);
      for (const GoProducer::Result& result : producer->take_results()) {
        if (result.error.empty() && forbidden_.contains(result.id))
          stage_.fail("CS1: a message was stored without a valid grant");
      }
    }
  }
  Instant next_deadline() const override { return std::min({next_at_, proxied_.next_deadline(), direct_.next_deadline()}); }

 private:
  Stage& stage_;
  const std::string name_;
  const Credentials& credentials_;
  GoProducer proxied_, direct_;
  std::set<std::uint64_t> forbidden_;
  std::uint64_t sent_ = 0;
  Instant next_at_{};
};

}  // namespace rq::sim::cluster
