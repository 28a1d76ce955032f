// A producer without any retry logic, on one long-lived connection to a proxy. It publishes in bursts, so that publishes are
// pipelined, and reports every result to Availability.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "sim/cluster/go_producer.h"
#include "sim/cluster/producer.h"

namespace rq::sim::cluster {

// The publishes of one producer: when the next burst is due, and what it contains.
class Bursts {
 public:
  struct Publish {
    std::string topic, command;
    std::vector<std::string> bodies;
  };

  Bursts(Stage& stage, Random random, std::string prefix) : stage_(stage), random_(random), prefix_(std::move(prefix)) {}
  std::vector<Publish> take_due(Instant now);
  Instant next_deadline() const;
  Publish draw();  // one more, outside the schedule

 private:
  bool done() const { return published_ >= static_cast<std::uint64_t>(stage_.plan.publishes); }

  Stage& stage_;
  Random random_;
  const std::string prefix_;
  std::uint64_t published_ = 0, bodies_ = 0;
  Instant next_at_{};
};

class SteadyProducer final : public Workload {
 public:
  SteadyProducer(Stage& stage, io::Host& host, std::uint32_t number);

  void expire(Now) override {}
  void settle(Now now) override;
  Instant next_deadline() const override { return std::min(producer_.next_deadline(), bursts_.next_deadline()); }
  bool idle() const override { return producer_.idle(); }

 private:
  void account(const GoProducer::Result& result, Instant now);
  void report(std::string_view error, Instant sent_at, Instant now, std::string_view topic = {});

  Stage& stage_;
  const std::string name_;
  const std::uint64_t proxy_;
  Bursts bursts_;
  GoProducer producer_;
  std::map<std::uint64_t, std::vector<std::string>> bodies_;  // by the id of their outstanding publish
  std::uint64_t next_id_ = 0;
  std::uint64_t doomed_ = 0;  // the number of the last connection that got E_AMBIGUOUS or ended
  Instant doomed_at_;
};

// Whether the error frame of a proxy or a Broker promises that the publish is not stored.
bool proves_not_stored(std::string_view error);

}  // namespace rq::sim::cluster
