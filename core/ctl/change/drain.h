// `drain`: starts or ends the drain of one Broker, where no operator does it.
#pragma once

#include "core/ctl/common/task.h"

namespace rq::ctl {

class Drain final : public Task {
 public:
  using Task::Task;

  void start(Now now) override;
  void on_answer(Answer answer, Now now) override;
  void settle(Now now) override;

 private:
  enum class Step : std::uint8_t { reading, confirming, changing };
  void take_statistics(const Answer& answer, Now now);
  void change(Now now);

  Step step_ = Step::reading;
};

}  // namespace rq::ctl
