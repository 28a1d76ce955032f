// The program rustqueue-operator: of several, the one that leads keeps every RustQueue of its namespace as it says.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "core/http/server.h"
#include "core/io/program.h"
#include "core/kube/election.h"
#include "core/operator/controller.h"
#include "core/operator/definitions.h"

namespace rq::op {

struct Options {
  std::string address = ":8080";  // for health checks and metrics
  kube::Config kube;              // its namespace is the one that is watched
  std::string identity;           // of this process, no other's
  std::string token_seed;         // from the kernel's random numbers
  bool whole_cluster = true;      // it may read what is outside of its namespace
  users::FileParser users_parser = nullptr;
  declared::FileParser topics_parser = nullptr;  // for one file of several
  const io::Zones* zones = nullptr;
};

class Operator final : public io::Program {
 public:
  static constexpr std::string_view kLease = "rustqueue-operator-leader";
  static constexpr std::int64_t kGraceNs = 5 * kSecond;  // for what is on its way when it is stopped

  Operator(io::Host& host, Options options);

  void start(Now now) override;
  void request_stop() override { stop_asked_ = true; }
  const io::End* ended() const override { return ended_ ? &*ended_ : nullptr; }
  void expire(Now now) override;
  void settle(Now now) override;
  Instant next_deadline() const override;

  bool leads(Now now) const { return election_.leads(now); }
  const Cache& cache() const { return cache_; }
  const std::map<std::string, std::unique_ptr<Controller>>& controllers() const { return controllers_; }

 private:
  void serve(Now now);
  void look_after_queues(Now now);
  void tell_changes(Now now);
  void look_after_end(Now now);
  std::string metrics(Now now) const;

  io::Host& host_;
  const Options options_;
  http::Server server_;
  kube::Client client_;
  kube::Election election_;
  DefinitionCheck definitions_;
  Cache cache_;
  TokenSource tokens_;
  std::map<std::string, std::unique_ptr<Controller>> controllers_;  // by RustQueue
  std::uint64_t queue_changes_ = 0, pod_changes_ = 0, topic_source_changes_ = 0;
  bool led_ = false, told_ = false, stop_asked_ = false;
  bool has_reached_api_ = false;  // It stays true, since a restart or a missing endpoint would mend no outage of the server.
  std::string trouble_;
  std::optional<Instant> stop_by_;
  std::optional<io::End> ended_;
};

}  // namespace rq::op
