// Kodo's processes in a simulated cluster: a publisher, and the monitor that reads Channel statistics and tries to delete a
// Channel.
//
//  CK1 A close without a frame means that no outstanding publish is stored, so Kodo's failover creates no duplicate.
//  CK2 Kodo's counters never decrease between two complete polls of the same nodes.
//  CK3 A deletion stops at discovery, with an error that does not read as "already gone".
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "sim/cluster/kodo_client.h"
#include "sim/cluster/steady_producer.h"

namespace rq::sim::cluster {

class KodoPublisher final : public Workload {
 public:
  KodoPublisher(Stage& stage, io::Host& host, KodoClient::Settings settings);

  void expire(Now) override {}
  void settle(Now now) override;
  Instant next_deadline() const override;
  bool idle() const override { return client_.idle(); }
  const KodoClient& client() const { return client_; }

  std::function<void(const KodoClient::Result&)> on_result;  // for further oracles

 private:
  struct Outstanding {
    std::vector<std::string> bodies;
    std::size_t attempts_max = 0;
  };
  void account(const KodoClient::Result& result, Instant now);

  Stage& stage_;
  const std::string name_;
  Bursts bursts_;
  KodoClient client_;
  std::map<std::uint64_t, Outstanding> outstanding_;
  std::uint64_t next_id_ = 0;
};

// The fields of a Channel that Kodo sums over all nodes, by name.
using ChannelSums = std::map<std::string, std::int64_t>;
// Adds one node's /stats document. False: the node gave none.
bool add_channel_stats(const HttpReply& reply, std::string_view topic, std::string_view channel, ChannelSums& sums);

class KodoMonitor final : public Workload {
 public:
  static constexpr std::int64_t kPeriodNs = 5 * kSecond;

  KodoMonitor(Stage& stage, io::Host& host, std::string lookupd) : stage_(stage), host_(host), lookupd_(std::move(lookupd)) {}

  void expire(Now) override {}
  void settle(Now now) override;
  Instant next_deadline() const override { return request_ != nullptr ? request_->next_deadline() : poll_at_; }
  bool idle() const override { return true; }
  std::uint64_t complete_polls() const { return complete_polls_; }

 private:
  enum class Step : std::uint8_t { nodes, stats, deletion };
  void on_reply(const HttpReply& reply, Instant now);
  void ask_next_node(Instant now);
  void judge();

  Stage& stage_;
  io::Host& host_;
  const std::string lookupd_;
  std::unique_ptr<KodoRequest> request_;
  Step step_ = Step::nodes;
  Instant poll_at_{};
  std::vector<std::string> nodes_, previous_nodes_;  // HTTP addresses
  std::size_t answered_ = 0;
  ChannelSums sums_, previous_;
  std::uint64_t complete_polls_ = 0;
};

}  // namespace rq::sim::cluster
