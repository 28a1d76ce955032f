// Tells each poll cycle where the Brokers are: at the addresses of a fixed list, or in the EndpointSlices of a Service.
//
//  I1 Without a fresh EndpointSlice list, the endpoints are the Service's addresses in DNS plus those of the last list. DNS alone
//     is not enough, because a cached answer can be older than that list.
//  I2 A cycle waits at most kWaitNs for the API server, and only if its previous list arrived or no Broker is known. It waits for
//     DNS only if no Broker is known. Late answers count from the next cycle.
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
  std::uint16_t http_port = 4151;  // where a slice names none, and for addresses from DNS
  std::int64_t limit_ns = 1'500 * kMillisecond;

  std::string domain() const { return name + "." + config.name_space + ".svc"; }
};

class Source {
 public:
  static constexpr std::int64_t kWaitNs = 1'500 * kMillisecond;
  static constexpr std::int64_t kStaleNs = 5 * kSecond;

  // `service`: instead of `listed`.
  Source(io::Host& host, const Endpoints& listed, std::optional<KubeService> service);

  void ask(Now now);
  bool asking() const { return step_ != Step::idle; }

  // --- the result of the latest ask()
  const Endpoints& endpoints() const { return endpoints_; }
  // How many Brokers there should be, if the list or the Service says so.
  std::optional<std::size_t> expected() const { return service_ ? expected_ : endpoints_.size(); }
  bool fresh() const { return fresh_; }  // false: an endpoint may belong to another Pod by now
  bool found() const { return fresh_ || !endpoints_.empty(); }

  bool stale() const { return stale_; }                 // no EndpointSlice list has arrived for kStaleNs, or ever
  std::uint64_t timeouts() const { return timeouts_; }  // of Kubernetes; a refusal is none

  // --- the turn
  void expire(Now now);
  void settle(Now now);
  Instant next_deadline() const;
  void stop();
  bool at_rest() const { return !names_.asking() && (!client_ || client_->at_rest()); }

 private:
  enum class Step : std::uint8_t { idle, listing, resolving };
  void serve(Now now);
  void on_list(const std::vector<kube::Json>& slices, Now now);
  void fall_back(Now now);
  void take_names();
  void tell(std::string trouble);

  io::Host& host_;
  std::optional<KubeService> service_;
  std::optional<kube::Client> client_;
  Names names_;  // the fixed list, or the Service
  Step step_ = Step::idle;
  Endpoints endpoints_;
  std::optional<std::size_t> expected_;
  bool fresh_ = true;

  kube::RequestId list_ = kube::RequestId::none;  // in flight
  Instant wait_until_{}, list_deadline_{};
  Endpoints listed_;  // by the last list
  std::optional<Instant> listed_at_;
  bool api_responds_ = true;
  bool stale_ = false;
  std::string trouble_;  // that was logged
  std::uint64_t timeouts_ = 0;
};

}  // namespace rq::discovery
