// Where the Brokers are: a list of addresses, or the Pods of a RustQueue object, asked for each round together with the claims
// and Events around it. Nothing is ever written.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/console/site.h"
#include "core/kube/client.h"

namespace rq::console {

struct KubeQueue {
  kube::Config config;  // its namespace is that of the object
  std::uint16_t broker_port = 4151;
  std::string own_pod{};  // set for a Console that has to wait for its predecessor before it manages (predecessor.h)
};

class Source {
 public:
  static constexpr std::int64_t kRequestNs = 5 * kSecond;
  static constexpr std::uint64_t kEventsEvery = 5;  // rounds: a namespace may have thousands

  // `queue`: instead of `listed`.
  Source(io::Host& host, std::string name, std::vector<std::string> listed, std::optional<KubeQueue> queue);

  void ask(Now now);
  bool asking() const { return !requests_.empty(); }
  const std::string& failure() const { return failure_; }  // of the latest time; empty: site() is fresh
  const Site& site() const { return site_; }
  bool has_predecessor() const { return has_predecessor_; }  // or may have one; once false, it stays so

  // --- the turn
  void expire(Now now);
  void settle(Now now);
  Instant next_deadline() const { return client_ ? client_->next_deadline() : Instant::never(); }
  void stop();
  bool at_rest() const { return !client_ || client_->at_rest(); }

 private:
  enum class Part : std::uint8_t { queue, pods, claims, events, consoles };
  void serve();
  void take(Part part, kube::Event event);

  const std::string name_;
  const std::optional<KubeQueue> queue_;
  std::optional<kube::Client> client_;
  std::map<kube::RequestId, Part> requests_;
  KubeObjects objects_;  // as they were read last
  std::uint64_t rounds_ = 0;
  std::string failure_;
  Site site_;
  bool has_predecessor_ = false;
  WallTime asked_at_{};
};

}  // namespace rq::console
