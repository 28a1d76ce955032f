// One RustQueue in one simulated Kubernetes, and what all parts of a seed share: the plan, the ledger, the figures and the
// verdict.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/broker/broker.h"
#include "sim/cluster/excuses.h"
#include "sim/kit/caller.h"
#include "sim/kit/run.h"
#include "sim/kit/timetable.h"
#include "sim/kube/nodes/kubernetes.h"
#include "sim/operator/cluster_ledger.h"
#include "sim/operator/plan.h"
#include "sim/operator/tap.h"
#include "sim/operator/tls_secrets.h"
#include "sim/operator/troubles.h"

namespace rq::sim::ops {

inline constexpr std::string_view kQueueName = "q";
inline constexpr std::string_view kEligibleLabel = "rustqueue.io/eligible";
inline constexpr std::string_view kControlNode = "control";  // tainted; only the operators run there

inline constexpr const char* kOutsideChannel = "outside";  // Its consumer uses the load balancers.

// What an application without retries would see.
struct PublishError {
  static constexpr std::string_view kConnectionEnded = "the connection failed or ended";
  std::string client;  // its IP address
  bool http = false;
  std::string_view text;
  Instant sent_at;
  std::string broker{};  // the Pod that the client itself has chosen; empty behind a proxy or a Gateway
};

class Site {
 public:
  Site(World& world, const Plan& plan);
  ~Site();
  Site(const Site&) = delete;

  void boot();  // the operators run, and the RustQueue exists

  // --- what a user does with kubectl. False: it changed nothing
  void create(std::string_view kind, std::string_view object);
  bool merge(std::string_view kind, std::string_view name, std::string_view patch);
  bool patch(std::string_view spec);       // of the RustQueue
  bool limit_brokers(std::int64_t most);   // maxBrokers, and with a fixed count minBrokers too
  void add_node(const std::string& node);  // with the label
  void remove_node(const std::string& node);
  bool label_node(const std::string& node, bool eligible);
  Store::Write as_user() { return {.manager = "user", .now = k8s_.now().wall}; }
  std::int64_t next_nonce() { return ++nonces_; }
  TlsSecrets tls{*this};

  // --- faults, and the injector's record of them (troubles.h)
  void crash(std::string_view pod);
  bool delete_pod(std::string_view pod);  // False: nothing changed.
  bool evict(std::string_view pod);       // False: it was refused.
  void lose_node(const std::string& node, Kubelet::Loss how);
  void trouble(const std::string& part, std::int64_t ns = 0) { excuses.add(part, world_.now(), world_.now() + ns); }
  void miss_objects() {
    trouble(troubled::kDeletion);
    trouble(troubled::kObjects);
  }
  void set_troubled(const std::string& part, bool on);  // until the next call says otherwise
  bool was_troubled(std::string_view part, std::int64_t within_ns) const {
    return excuses.troubled(part, world_.now() + -within_ns, world_.now());
  }
  cluster::Excuses excuses;

  // --- what there is
  Object queue() const { return k8s_.find("RustQueue", kQueueName); }
  std::string_view target_image() const;
  std::string secret_name() const;
  std::int64_t replicas() const;  // of the StatefulSet
  std::int64_t wanted() const;    // Brokers, by the user's labels and limits
  bool is_observed() const;       // The status is about the current spec.
  // It is the highest Broker and one too many, or the record explains why the operator still thinks so.
  bool is_leaving(std::string_view pod) const;
  bool eligible(const std::string& node) const;
  bool is_outdated(const kube::Json& broker_pod);  // in its revision, or in the configuration that its process has read
  const std::vector<std::string>& nodes() const { return nodes_; }  // those that may run Brokers
  std::vector<Object> pods(std::string_view component);
  std::vector<std::string> broker_pods();        // by ordinal, those that there are
  std::string broker_at(std::string_view host);  // the Pod with that address, which may have a port; empty: none
  broker::Broker* broker(std::string_view pod) { return k8s_.program<broker::Broker>(pod); }
  std::string holder();                                                                   // of the operators' Lease
  const std::map<std::string, ProgramProcess*>& operators() const { return operators_; }  // by Pod name
  ProgramProcess& operator_named(std::string_view name) const { return *operators_.at(std::string(name)); }

  // --- running the world. False: the time ran out, or the seed has failed
  bool wait(const std::function<bool()>& condition, std::int64_t limit_ns);  // looks once a second
  HttpReply get(const std::string& address, const std::string& target);      // status 0: no answer

  // --- the verdict and the figures
  void fail(std::string_view what);  // the first call counts; phase, message and Pods are added
  bool failed();
  const std::string& failure() const { return failure_; }
  void count(const std::string& figure, std::int64_t by = 1) { figures.counts[figure] += by; }
  void peak(const std::string& figure, std::int64_t value) { figures.peaks[figure] = std::max(figures.peaks[figure], value); }
  Figures figures;

  // A fault that healing cannot end lasts this much longer. The cluster does not count as settled before then.
  void disturb(std::int64_t ns) { disturbed_until = std::max(disturbed_until, world_.now() + ns); }
  Instant disturbed_until{};
  bool calm = false;                             // the faults have ended
  std::string lost_broker, lost_node, hung_pod;  // these never come back; empty: none
  std::int64_t gigabytes = 20;                   // the largest volume size that was asked for
  std::set<std::string> retired_tokens;          // "KEY TOKEN", of Secrets that were rotated

  // --- observers
  std::vector<std::function<void(const Change&)>> on_change;                              // of the API server
  std::vector<std::function<void(const std::string& pod, ProgramProcess&)>> on_start;     // before a container starts
  std::vector<std::function<void(const std::string& broker)>> on_append;                  // to a Broker's volume
  std::function<void(const std::string& agent, const Tap::Request& request)> on_request;  // of an operator, as it leaves
  std::function<void(const std::string&pod)> on_crash, on_strike;  // before a crash; also before its deletion by a user
  std::function<void()> on_node_loss;                              // just after it
  std::function<void(const PublishError&)> on_publish_error;

  World& world() { return world_; }
  Kubernetes& k8s() { return k8s_; }
  const Plan& plan() const { return plan_; }
  ClusterLedger& ledger() { return ledger_; }
  Timetable& timetable() { return timetable_; }

 private:
  void start_operators();
  void follow_broker(const std::string& pod, ProgramProcess& process);

  World& world_;
  const Plan& plan_;
  ClusterLedger ledger_;
  Timetable timetable_;
  std::map<std::string, std::unique_ptr<Tap>> taps_;
  Kubernetes k8s_;
  Caller caller_;
  std::vector<std::string> nodes_;
  std::map<std::string, ProgramProcess*> operators_;
  std::set<std::string> troubled_;                // parts whose span is open
  std::map<std::uint32_t, std::string> configs_;  // every text that the Brokers' configuration has had, by its CRC-32C
  std::int64_t nonces_ = 0;
  std::string failure_;
};

}  // namespace rq::sim::ops
