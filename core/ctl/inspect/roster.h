// `brokers` without Kubernetes: each Broker's health and free space. The exit status is 1 if one of them does not respond.
#pragma once

#include <string>
#include <vector>

#include "core/ctl/common/task.h"

namespace rq::ctl {

class Roster final : public Task {
 public:
  using Task::Task;

  void start(Now now) override;
  void on_answer(Answer answer, Now now) override;

 private:
  void finish();

  std::vector<Broker> rows_;  // One without a state has not answered for its health yet.
  std::vector<std::string> silent_;
  std::size_t unanswered_ = 0;
};

}  // namespace rq::ctl
