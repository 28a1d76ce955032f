// `keys blocked` and `keys retry`. Both ask every Broker, since a Topic's former home may still have some of its jobs.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/ctl/common/task.h"

namespace rq::ctl {

class BlockedKeys final : public Task {
 public:
  using Task::Task;

  void start(Now now) override;
  void on_answer(Answer answer, Now now) override;
  std::string progress(Now) const override { return "waiting for " + session_.calls.awaited(); }

 private:
  static constexpr std::uint64_t kRowsMax = 1'000;  // that a Broker lists
  static constexpr std::int64_t kRetryNs = 5 * kSecond;

  void take_list(const Answer& answer);
  std::string table(Now now) const;
  void finish_list(Now now);
  void finish_retry();

  std::size_t busy_ = 0;
  std::vector<std::string> failed_;
  bool has_channel_ = false, retried_ = false;
  std::vector<kube::Json> jobs_;
  std::uint64_t blocked_ = 0;
  bool complete_ = true, errors_withheld_ = false;
};

}  // namespace rq::ctl
