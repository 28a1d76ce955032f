// `doctor`: reads every Broker twice, a few seconds apart, and prints the Console's diagnoses with the command that fixes each.
// The exit status is 0 only if there is no finding. A Broker that does not respond is a finding.
//
// At the end it reads the proxies. The way to a Pod may be closed only to us, so its silence is no finding while it is ready.
#pragma once

#include <vector>

#include "core/ctl/common/task.h"
#include "core/ctl/inspect/exposure.h"
#include "core/diagnosis/examination.h"

namespace rq::ctl {

class Doctor final : public Task {
 public:
  using Task::Task;

  void start(Now now) override;
  void on_answer(Answer answer, Now now) override;
  void settle(Now now) override;
  Instant next_deadline() const override { return second_reading_at_; }
  std::string progress(Now now) const override;

 private:
  static constexpr std::size_t kProxiesMax = 2 * BrokerCalls::kAtOnceMax;  // of the Pods; there is one on every Node
  static constexpr std::int64_t kProxyNs = 3 * kSecond;

  void read(Now now);
  void read_proxies(Now now);
  void on_proxy(const Answer& answer);
  void finish();
  std::string text(const std::vector<diagnosis::Finding>& findings) const;

  diagnosis::Examination examination_;
  Exposure exposure_;
  std::size_t unanswered_ = 0, readings_ = 0, unread_proxies_ = 0;
  bool reading_proxies_ = false, asked_a_proxy_ = false;
  Instant second_reading_at_ = Instant::never();
};

}  // namespace rq::ctl
