// `doctor`: reads every Broker twice, a few seconds apart, and prints the Console's diagnoses with the command that fixes each.
// The exit status is 0 only if there is no finding. A Broker that does not respond is a finding.
#pragma once

#include <vector>

#include "core/ctl/exposure.h"
#include "core/ctl/task.h"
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
  void read(Now now);
  void finish();
  std::string text(const std::vector<diagnosis::Finding>& findings) const;

  diagnosis::Examination examination_;
  Exposure exposure_;
  std::size_t unanswered_ = 0, readings_ = 0;
  Instant second_reading_at_ = Instant::never();
};

}  // namespace rq::ctl
