// Where the Brokers are: a list, whose names are looked up each cycle, or the EndpointSlices of a Service of Kubernetes, asked
// for each cycle.
//
//  I1 When Kubernetes does not answer, the endpoints stay what they were, and found() says that they are not fresh.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/discovery/catalog.h"
#include "core/discovery/names.h"
#include "core/kube/client.h"

namespace rq::discovery {

struct KubeService {
  kube::Config config;
  std::string name;                // of the headless Service
  std::uint16_t http_port = 4151;  // where a slice names none
  std::int64_t limit_ns = 1'500 * kMillisecond;
};

class Source {
 public:
  // `service`: instead of `listed`.
  Source(io::Host& host, const Endpoints& listed, std::optional<KubeService> service);

  void ask(Now now);
  bool asking() const { return asking_; }
  bool found() const { return found_; }  // the latest time
  const Endpoints& endpoints() const { return endpoints_; }
  // How many Brokers there should be, if the list or the Service says so.
  std::optional<std::size_t> expected() const { return service_ ? expected_ : endpoints_.size(); }
  std::uint64_t timeouts() const { return timeouts_; }  // of Kubernetes; a refusal is none

  // --- the turn
  void expire(Now now);
  void settle(Now now);
  Instant next_deadline() const { return client_ ? client_->next_deadline() : Instant::never(); }
  void stop();
  bool at_rest() const { return !names_.asking() && (!client_ || client_->at_rest()); }

 private:
  void serve(Now now);
  void tell(std::string trouble);

  io::Host& host_;
  std::optional<KubeService> service_;
  std::optional<kube::Client> client_;
  Names names_;
  Endpoints endpoints_;
  std::optional<std::size_t> expected_;
  bool asking_ = false;
  kube::RequestId asked_ = kube::RequestId::none;  // the latest; it may have been answered
  Instant give_up_at_{};                           // for it
  bool found_ = true;
  std::string trouble_;  // that was logged
  std::uint64_t timeouts_ = 0;
};

}  // namespace rq::discovery
