// Kodo's publisher (sim/cluster/kodo_client.h) under the cluster's ledger. The ledger allows no body to be sent twice, so a
// failover sends a new publish in place of the one that failed.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "sim/cluster/kodo_client.h"
#include "sim/operator/site.h"

namespace rq::sim::ops {

class KodoPublisher final : public io::Shard {
 public:
  KodoPublisher(io::Host& host, Site& site, const std::string& name);

  // The caller pokes the process after each of these.
  void burst(std::int64_t publishes);
  void stop() { stopped_ = true; }

  bool idle() const { return client_.idle(); }
  cluster::KodoClient& client() { return client_; }
  // For each attempt: the node as discovery advertised it, and when the publish began.
  std::function<void(const std::string& node, Instant began)> on_attempt;

  void expire(Now) override {}
  void settle(Now now) override;
  Instant next_deadline() const override;

 private:
  struct Publish {
    Instant began;
    ClusterLedger::PublishId attempt = 0;  // the latest
  };
  std::string command_for(Publish& publish);
  void account(const Publish& publish, const cluster::KodoClient::Attempt& attempt);

  Site& site_;
  Random draws_;
  cluster::KodoClient client_;
  std::map<std::uint64_t, Publish> publishes_;
  std::uint64_t next_id_ = 0;
  std::int64_t burst_ = 0;
  bool stopped_ = false;
  Now now_{};
  Instant next_at_{};
};

}  // namespace rq::sim::ops
