// A consumer that knows the discoveries alone and follows /lookup as go-nsq does: asks again and again, connects to every Broker
// that is named and that it has no connection to, and finishes what it gets.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "sim/cluster/stage.h"
#include "sim/kit/link.h"

namespace rq::sim::cluster {

class Follower final : public io::Shard {
 public:
  Follower(Stage& stage, io::Host& host, std::string topic, std::string channel, const Credentials* credentials);

  void expire(Now now) override;
  void settle(Now now) override;
  Instant next_deadline() const override;

 private:
  struct Source {
    std::unique_ptr<Link> link;
    Login login{};
    bool subscribed = false;
    Instant heard_at{};
    std::deque<std::pair<Instant, std::string>> held{};  // messages, and when they are finished; in their order
  };
  void read_lookup(Now now);
  void read_messages(Source& source, Now now);

  Stage& stage_;
  io::Host& host_;
  const std::string topic_, channel_;
  const Credentials& credentials_;
  Random random_;
  std::unique_ptr<Link> question_;
  std::uint64_t asked_ = 0;
  Instant next_question_{};
  std::map<std::string, Source> sources_;  // by address
};

}  // namespace rq::sim::cluster
