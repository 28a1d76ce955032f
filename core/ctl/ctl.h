// One command over a cluster: asks the API server, and for some commands each Broker, and gathers what there is to say.
//
//   the object -> (its Secret) -> (its Pods) -> (each Broker)       status, brokers, topics, stats, scrub
//              -> a patch of its spec -> (its status, again and again)    everything that changes something
//
//  I1 A patch is sent once. When nobody knows whether it was taken, the error says so.
//  I2 The exit status is 0 only when all that was asked for is there: one Broker without an answer makes it 1.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/ctl/backlog.h"
#include "core/ctl/broker_calls.h"
#include "core/ctl/command.h"
#include "core/io/program.h"
#include "core/kube/client.h"

namespace rq::ctl {

class Ctl final : public io::Program {
 public:
  Ctl(io::Host& host, kube::Config config, Command command);  // which check() has nothing against

  void start(Now now) override;
  void expire(Now now) override;
  void settle(Now now) override;
  Instant next_deadline() const override;
  const io::End* ended() const override { return ended_ ? &*ended_ : nullptr; }

  // What was said since the last call: for standard output and standard error, in whole lines.
  std::string take_output() { return std::exchange(output_, {}); }
  std::string take_errors() { return std::exchange(errors_, {}); }

 private:
  static constexpr std::int64_t kLookNs = kSecond;         // between two looks at the status
  static constexpr std::int64_t kStuckNs = 30 * kSecond;   // then it is taken for a failure
  static constexpr std::int64_t kReportNs = 30 * kSecond;  // of a scrub that goes on

  enum class Step : std::uint8_t { queue, others, secret, pods, brokers, patch, status, pause };

  void ask(Step step, kube::Request request, Now now);
  void get_queue(Step step, Now now);
  void take(kube::Event event, Now now);
  void take_failure(const kube::Failure& failure, Now now);
  void end(int status, std::string reason = {}) { ended_ = io::End{status, std::move(reason)}; }
  void say(std::string_view line) { output_.append(line).append("\n"); }
  void complain(std::string_view line) { errors_.append(line).append("\n"); }
  bool for_people() const { return command_.format == Format::table; }

  std::string queue_text() const;
  void on_queue(Now now);
  void on_others(const std::vector<kube::Json>& queues);
  void on_secret(const kube::Json& secret, Now now);
  void get_pods(Now now);
  void on_pods(const std::vector<kube::Json>& pods, Now now);
  void on_patched(Now now);
  void on_status(Now now);
  void pause(std::int64_t ns, Now now);

  void ask_brokers(Now now);
  void on_answer(Answer answer);
  void tell_answers(Now now);
  void tell_topics(Now now);

  const Command command_;
  kube::Client api_;
  BrokerCalls calls_;
  Step step_ = Step::queue;
  kube::RequestId request_ = kube::RequestId::none;
  std::optional<io::End> ended_;
  std::string output_, errors_;

  kube::Json queue_;  // the RustQueue object as it was last
  std::string token_;
  std::vector<Broker> brokers_;
  std::vector<Answer> answers_;
  Instant begun_{}, again_at_ = Instant::never();

  // As topics were told last.
  Backlog backlog_;
  std::optional<Instant> told_at_;

  // Of what is waited for.
  std::int64_t generation_ = 0;
  Instant wait_until_ = Instant::never();
  std::optional<Instant> stuck_since_;
  std::string told_;  // the latest line
};

}  // namespace rq::ctl
