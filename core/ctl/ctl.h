// One command over a cluster.
//
//   the RustQueue object -> a patch of its spec -> (its status, again and again)    status, maintenance, rollout, storage
//                        -> (its Secret) -> its Pods --.
//   --brokers, or discovery for --lookup --------------+-> a Task (task.h)          everything that talks to Brokers
//
//  I1 A patch is sent once. When nobody knows whether it was taken, the error says so.
//  I2 The exit status is 0 only when all that was asked for is there: one Broker without an answer makes it 1.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/conditions.h"
#include "core/ctl/change/progress.h"
#include "core/ctl/common/broker_calls.h"
#include "core/ctl/common/command.h"
#include "core/ctl/common/task.h"
#include "core/ctl/common/terminal.h"
#include "core/ctl/lookup.h"
#include "core/io/program.h"
#include "core/kube/client.h"

namespace rq::ctl {

class Ctl final : public io::Program {
 public:
  static constexpr int kInterrupted = 130;  // the exit status after request_stop()

  Ctl(io::Host& host, kube::Config config, Command command);  // which check() has nothing against

  void start(Now now) override;
  void expire(Now now) override;
  void settle(Now now) override;
  Instant next_deadline() const override;
  void request_stop() override;
  const io::End* ended() const override { return session_.ended ? &*session_.ended : nullptr; }

  const Command& command() const { return command_; }
  Terminal& terminal() { return terminal_; }
  void check_invariants() const {
    if (task_) task_->check_invariants();
  }

 private:
  static constexpr std::int64_t kLookNs = kSecond;           // between two looks at the status
  static constexpr std::int64_t kProgressNs = 2 * kSecond;   // between two lines of progress
  static constexpr std::int64_t kTakeOverNs = 60 * kSecond;  // for a new operator to get the Lease and write its own status

  enum class Step : std::uint8_t { queue, others, secret, pods, proxies, patch, status, observed_secret, operators };

  void ask(Step step, kube::Request request, Now now);
  void get_queue(Step step, Now now);
  void take(kube::Event event, Now now);
  void take_failure(const kube::Failure& failure, Now now);
  void end(int status, std::string reason = {}) { session_.end(status, std::move(reason)); }
  void complain_once(const std::string& line);

  // The RustQueue object (ctl.cc).
  std::string queue_text() const;
  void on_queue(Now now);
  void on_others(const std::vector<kube::Json>& queues);
  void on_patched(Now now);
  void on_status(Now now);
  void compare_next_secret(Now now);
  void on_observed_secret(std::string_view version, Now now);  // empty: it does not exist
  void weigh_progress(Progress progress, Now now);
  void on_operators(const std::vector<kube::Json>& deployments, Now now);
  void tell_progress(const Progress& progress, Now now);
  void look_again(Now now);

  // The Brokers (ctl_brokers.cc).
  void find_token(Now now);
  void on_secret(const kube::Json& secret, Now now);
  void find_brokers(Now now);
  void on_pods(const std::vector<kube::Json>& pods, Now now);
  void on_proxies(const std::vector<kube::Json>& pods, Now now);
  void on_lookup(Lookup::Result result, Now now);
  void on_brokers(std::vector<Broker> brokers, Now now, bool may_be_none = false);
  void drive_task(Now now);

  const Command command_;
  Terminal terminal_;
  kube::Client api_;
  Lookup lookup_;
  BrokerCalls calls_;
  Session session_;
  std::unique_ptr<Task> task_;
  Instant progress_at_ = Instant::never();
  std::string progress_;  // the latest line of it

  Step step_ = Step::queue;
  kube::RequestId request_ = kube::RequestId::none;
  kube::Json queue_;  // the RustQueue object as it was last

  // Of what is waited for.
  std::int64_t generation_ = 0;
  Instant wait_until_ = Instant::never(), look_at_ = Instant::never();
  std::optional<Instant> stuck_since_;
  api::SecretVersions uncompared_;  // Secrets whose version in the status has yet to be compared with their own
  Progress trouble_;                // that the status reports, while the operator's Deployment is read
  bool saw_operator_change_ = false;
  std::string told_;  // the latest line
};

}  // namespace rq::ctl
