// One address that is published to. Publishes are sent without waiting for each other; the server answers them in order.
//
//  I1 Every publish that it takes ends in `acknowledged` or in `refused`: answered with an error, or unanswered when the
//     connection ended, so that nobody knows.
//  I2 A front, such as the producer proxy, leads each connection to another Broker: after a refusal it takes nothing more until
//     what waits was answered and the next connection is begun.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "bench/soak/peer.h"

namespace rq::soak {

struct Publish {
  std::uint64_t number = 0;
  std::uint32_t tried = 0;  // addresses before this one
  Instant since{};          // at this one
  Instant first{};          // at the first one
  bool failed = false;      // its first attempt was refused or not answered
};

class Publisher {
 public:
  static constexpr std::int64_t kAnswerNs = 30 * kSecond;

  Publisher(io::Host& host, ChunkPool& pool, std::string address, const Credentials& credentials, const std::string& topic,
            bool front)
      : topic_(topic), front_(front), peer_(host, pool, std::move(address), credentials) {}

  // False: it is down and rests.
  bool takes(Now now) const { return peer_.down() ? peer_.can_connect(now) : !leaving_; }
  void publish(Publish publish, Now now);  // connects first if need be

  void expire(Now now);
  void receive(Now now, std::vector<Publish>& acknowledged, std::vector<Publish>& refused);
  void submit() { peer_.submit(); }
  Instant next_deadline() const;
  void close() { peer_.drop("the run is over"); }

  const Peer& peer() const { return peer_; }
  const std::string& trouble() const;  // why it takes nothing now, or refused the latest publish; empty: it is well

 private:
  void send(std::uint64_t number);

  const std::string& topic_;
  const bool front_;
  Peer peer_;
  bool greeted_ = false;         // what waits was sent on this connection
  bool leaving_ = false;         // it goes when nothing waits any more
  std::string refusal_;          // of the latest publish
  std::deque<Publish> waiting_;  // for an answer or for the connection, in the order of both
};

}  // namespace rq::soak
