// A producer that knows one address. Over NSQ it pipelines PUB, MPUB and DPUB; over HTTP it posts to /pub and /mpub. It never
// sends a body again, so each publish that fails is an error that an application would see.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/kit/link.h"
#include "sim/operator/site.h"

namespace rq::sim::ops {

class Producer final : public io::Shard {
 public:
  struct Role {
    std::string host;
    std::vector<std::string> topics;
    bool http = false;
    std::int64_t pause_ms = 0;  // the mean between publishes outside bursts; 0: it publishes only in bursts
    std::int64_t defer_ms = 0;  // at most; 0: it defers nothing
    bool may_fail = false;      // Its Topics run full or have a home, so its errors say nothing about the cluster.
  };

  Producer(io::Host& host, Site& site, Role role);

  // The caller pokes the process after each of these.
  void burst(std::int64_t publishes);
  void stop() { role_.pause_ms = burst_ = 0; }
  void disconnect();

  bool idle() const { return !active() && outstanding_.empty(); }
  bool steady() const { return role_.pause_ms > 0; }
  std::uint64_t errors() const { return errors_; }
  std::optional<Instant> acknowledged_at() const { return acknowledged_at_; }  // its latest publish

  void expire(Now now) override;
  void settle(Now now) override;
  Instant next_deadline() const override;

 private:
  bool active() const { return burst_ > 0 || role_.pause_ms > 0; }
  bool has_room() const;
  void send(Now now);
  void pause(Now now);
  void read_frames(Now now);
  void read_reply(Now now);
  void answered(ledger::Answer answer, Now now);
  void failed(Now now);
  void report(std::string_view error, Now now);

  io::Host& host_;
  Site& site_;
  Role role_;
  Random draws_;
  std::unique_ptr<Link> link_;
  std::deque<ClusterLedger::PublishId> outstanding_;
  std::deque<Instant> sent_at_;  // of each of them
  std::string address_;          // its own IP address
  bool hung_up_ = false;         // it closed the connection itself
  std::int64_t burst_ = 0;
  std::uint64_t errors_ = 0;
  bool has_published_ = false;  // errors count from the first acknowledgement on: before it, the cluster is being installed
  Instant next_at_{}, give_up_at_ = Instant::never();
  std::optional<Instant> failing_since_, acknowledged_at_;
};

}  // namespace rq::sim::ops
