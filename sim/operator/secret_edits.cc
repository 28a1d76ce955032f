// A user edits the Secrets of the certificates and of the users. Certificates are renewed beside all other faults. Users come at
// the end of a seed, because its clients have no credentials, and each edit of them meets a fault of its own. true_status.cc
// judges the conditions meanwhile.
//
//  JQ1 If `rollout status` begins just after an edit and succeeds, every Broker has the users and the certificate of that edit,
//     and both are usable.
//  JQ2 Once the spec names no users any more, the Brokers ask for none, and the status no longer warns about them.
//  JQ3 Until that very change is confirmed, the status asks for it, and no Broker starts without its users.
#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "core/base/crc32c.h"
#include "core/base/json_writer.h"
#include "sim/operator/ctl_shell.h"
#include "sim/operator/events.h"
#include "sim/operator/part.h"
#include "sim/operator/pod_facts.h"
#include "sim/operator/runbook.h"

namespace rq::sim::ops {
namespace {

class SecretEdits final : public Part {
 public:
  SecretEdits(Site& site, Traffic& traffic) : Part(site, traffic), runbook_(site) {}

  void begin() override {
    if (site_.plan().renew_ms == 0) return;
    site_.tls.install();
    site_.timetable().every("renewals", site_.plan().renew_ms, [this](Random& draws) {
      traffic_.stir();
      draws.chance(256) ? site_.tls.replace("proxy", site_.tls.good()) : renew(!draws.chance(400));
    });
  }

  void heal() override {
    if (has_names_) return;
    renew(true);
    site_.count("manual: issue a certificate with the names");
  }

  void audit() override {
    if (site_.plan().users == 0) return;
    Random draws = site_.world().random("secret edits");
    shell_.emplace(site_, "deployment");
    site_.tls.install();
    site_.create("Secret", R"({"metadata":{"name":"users"}})");
    edit_users(true);
    site_.patch(R"({"usersSecretName":"users"})");
    for (std::int64_t i = 0; i < site_.plan().users && settle(); ++i) {
      const bool usable = !draws.chance(256), of_users = draws.chance(640);
      strike(draws);
      of_users ? edit_users(usable) : renew(usable);
      await_rollout(usable);
      if (!usable) of_users ? edit_users(true) : renew(true);
    }
    if (!settle() || draws.chance(512)) return;
    drop_users(draws);
    if (settle() && site_.broker("q-0")->config().security.users_file)
      site_.fail("JQ2: the users outlive their removal from the spec");
  }

 private:
  static constexpr std::int64_t kStepNs = 1'800 * kSecond;

  void renew(bool with_names) {
    TlsFiles files = site_.tls.good();
    files.certificate->has_names = has_names_ = with_names;
    site_.tls.replace("broker", files);
    for (const Object& pod : site_.pods("broker")) before_renewal_.emplace(kube::uid_of(*pod));
    site_.count("renewed certificates");
  }

  void edit_users(bool valid) {
    users_ = fmt::format("[[users]]\n{} = 'user{}'\n", valid ? "name" : "nome", site_.next_nonce());
    site_.merge("Secret", "users", fmt::format(R"({{"stringData":{{"users.toml":{}}}}})", json_quoted(users_)));
    site_.disturb((site_.plan().secret_lag_s + 15) * kSecond);
    site_.count("edits of the users");
  }

  void confirm_generation() {
    site_.merge("RustQueue", kQueueName,
                fmt::format(R"({{"metadata":{{"annotations":{{"rustqueue.io/confirm-turn-off":"{}"}}}}}})",
                            kube::number_at(*site_.queue(), {"metadata", "generation"}).value()));
  }

  // As by a rollback, which may bring back the confirmation of an earlier change.
  void drop_users(Random& draws) {
    if (draws.chance(512)) confirm_generation();
    site_.patch(R"({"usersSecretName":null})");
    const auto is_open = [this] {
      return std::ranges::any_of(site_.broker_pods(), [this](const std::string& pod) {
        return site_.broker(pod) != nullptr && !site_.broker(pod)->config().security.users_file;
      });
    };
    const auto asks = [this] {
      return site_.is_observed() && has_condition(*site_.queue(), "Stalled") &&
             kube::text_at(*site_.queue(), {"status", "message"}).find("confirm-turn-off") != std::string_view::npos;
    };
    strike(draws);
    site_.wait([&] { return asks() || is_open(); }, kStepNs);
    site_.crash("q-0");
    if (site_.wait(is_open, 60 * kSecond) || !asks()) site_.fail("JQ3: the operator does not wait for a confirmation");
    confirm_generation();
    wait([&] { return !asks(); }, "the confirmation has no effect");
    site_.count("protections turned off");
  }

  void strike(Random& draws) {
    const std::uint64_t kind = draws.below(6);
    const std::string node = site_.nodes()[draws.below(site_.nodes().size())];
    if (kind == 0) touch_pod(site_, draws);
    if (kind == 1) hurt_operator(site_, draws);
    if (kind == 2) lose_node(site_, node, Kubelet::Loss::power, 45 * kSecond);
  }

  bool wait(const std::function<bool()>& condition, std::string_view otherwise) {
    const auto followed = [&] {
      runbook_.follow();
      return condition();
    };
    if (site_.wait(followed, kStepNs)) return true;
    site_.fail(fmt::format("JX1: liveness: after an edit of a Secret, {}", otherwise));
    return false;
  }

  bool settle() {
    return wait([this] { return runbook_.unsettled().empty() && has_condition(*site_.queue(), "UsersApplied"); },
                "the cluster does not settle");
  }

  void await_rollout(bool usable) {
    ended_ = false;
    shell_->run({.action = ctl::Action::rollout_status, .wait_ns = 600 * kSecond},
                [this, usable](const CtlShell::Result& result) {
                  ended_ = true;
                  site_.count(result.ok ? "rollout status: succeeded" : "rollout status: failed");
                  const std::string untruth = !result.ok ? "" : usable ? lagging_broker() : "the Secret is unusable";
                  if (!untruth.empty()) site_.fail("JQ1: rollout status has succeeded, and " + untruth);
                });
    wait([this] { return ended_; }, "rollout status does not end");
  }

  std::string lagging_broker() {
    for (const Object& pod : site_.pods("broker")) {
      const std::string name(kube::name_of(*pod));
      const broker::Broker* broker = site_.broker(name);
      if (before_renewal_.contains(std::string(kube::uid_of(*pod)))) return name + " was not replaced for its certificate";
      if (broker != nullptr && broker->serving() && broker->access_state().users_crc32c != crc32c(rq::bytes_of(users_)))
        return name + " has other users";
    }
    return {};
  }

  Runbook runbook_;
  std::optional<CtlShell> shell_;
  std::string users_;                     // the file in the Secret
  std::set<std::string> before_renewal_;  // uids of Broker Pods
  bool has_names_ = true, ended_ = false;
};

}  // namespace

std::unique_ptr<Part> secret_edits(Site& site, Traffic& traffic) { return std::make_unique<SecretEdits>(site, traffic); }

}  // namespace rq::sim::ops
