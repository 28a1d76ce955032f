#include "sim/kube/nodes/names.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <vector>

namespace rq::sim {
namespace {

using kube::Json;
using Names = std::map<std::string, std::vector<std::string>>;  // of processes, by host

class NameServer final : public Controller {
 public:
  NameServer(Store& store, Machines& machines)
      : Controller(store, "coredns"), machines_(machines), draws_(machines.world.random("names")) {}
  bool minds(std::string_view kind) const override { return kind == "EndpointSlice"; }

 private:
  Instant look(Now now) override {
    Names next;
    for (const Object& slice : objects_.all("EndpointSlice")) {
      const std::string_view service = label_of(*slice, "kubernetes.io/service-name");
      const std::string_view home = kube::text_at(*slice, {"metadata", "namespace"});
      add(next, service, home, nullptr);
      const Object owner = objects_.find("Service", home, service);
      if (owner != nullptr && kube::text_at(*owner, {"spec", "clusterIP"}) != "None") routed_.emplace(service);
      for (const Json& endpoint : kube::list_at(*slice, {"endpoints"})) {
        const auto& addresses = kube::list_at(endpoint, {"addresses"});
        if (!kube::flag_at(endpoint, {"conditions", "ready"}) || addresses.empty() || !addresses.front().is_string()) continue;
        const auto process = machines_.names.find(view(boost::json::string_view(addresses.front().get_string())));
        if (process == machines_.names.end()) continue;
        add(next, service, home, &process->second);
        const std::string_view host = kube::text_at(endpoint, {"hostname"});
        if (!host.empty()) add(next, fmt::format("{}.{}", host, service), home, &process->second);
      }
    }
    const Instant routes_at = due(routes_at_, machines_.endpoint_lag_ns, now),
                  records_at = due(records_at_, machines_.dns_lag_ns, now);
    const auto tell = [&](const std::string& host, const std::vector<std::string>& processes) {
      const Instant at = routed_.contains(host.substr(0, host.find('.'))) ? routes_at : records_at;
      World& world = machines_.world;
      if (at <= now.mono) return world.name(host, processes);
      world.at(at - now.mono, [&world, host, processes] { world.name(host, processes); });
    };
    for (const auto& [host, processes] : told_)
      if (!next.contains(host)) tell(host, {});
    for (const auto& [host, processes] : next)
      if (const auto old = told_.find(host); old == told_.end() || old->second != processes) tell(host, processes);
    told_ = std::move(next);
    return Instant::never();
  }

  // When a change takes effect. Changes never overtake each other.
  Instant due(Instant& latest, std::int64_t lag_ns, Now now) {
    const auto lag = static_cast<std::int64_t>(draws_.below(static_cast<std::uint64_t>(lag_ns) + 1));
    return latest = std::max(latest + 1, now.mono + lag);
  }

  static void add(Names& to, std::string_view name, std::string_view home, const std::string* process) {
    for (const std::string& host : {std::string(name), fmt::format("{}.{}", name, home), fmt::format("{}.{}.svc", name, home),
                                    fmt::format("{}.{}.svc.cluster.local", name, home)}) {
      auto& processes = to[host];
      if (process != nullptr) processes.push_back(*process);
    }
  }

  Machines& machines_;
  Random draws_;
  Names told_;
  std::set<std::string> routed_;  // Services with a ClusterIP
  Instant routes_at_{}, records_at_{};
};

}  // namespace

std::unique_ptr<Controller> names(Store& store, Machines& machines) { return std::make_unique<NameServer>(store, machines); }

}  // namespace rq::sim
