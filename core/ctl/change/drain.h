// `drain`: starts or ends the drain of one Broker, where no operator does it.
#pragma once

#include "core/ctl/common/task.h"

namespace rq::ctl {

class Drain final : public Task {
 public:
  using Task::Task;

  void start(Now now) override;
  void on_answer(Answer answer, Now now) override;
};

}  // namespace rq::ctl
