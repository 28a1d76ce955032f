// `peek` and `dead-letters list`: merges the pages of all Brokers by publish time, the oldest message first, and consumes
// nothing.
//
//  I1 Memory holds one page for each Broker and one block of rows, however many messages are listed.
//  I2 A Broker that fails is named and makes the exit status 1. The messages of the others are still printed.
//  I3 Messages that are published after a Broker's first page are left out, so a listing ends while producers go on.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "core/ctl/common/message.h"
#include "core/ctl/common/task.h"

namespace rq::ctl {

class Peek final : public Task {
 public:
  using Task::Task;

  void start(Now now) override;
  void on_answer(Answer answer, Now now) override;
  std::string progress(Now now) const override;

 private:
  static constexpr std::uint64_t kPageMax = 1'000;
  static constexpr std::int64_t kPageNs = 30 * kSecond;

  struct Source {
    std::string broker;
    std::deque<Message> page{};
    std::optional<std::uint64_t> next = 0;  // the position of its next page; nothing after the last
    std::optional<std::uint64_t> end{};     // of its log at the first page
    std::string tail{};                     // of the Broker at the first page
    bool asked = false;
  };

  void ask(Source& source, Now now);
  static bool is_of_another_log(const Source& source, const kube::Json& page);
  void take_page(Source& source, const kube::Json& page);
  void merge(Now now);
  void print(Message message, Now now);
  void print_rows(Now now);
  void conclude(Now now);
  void take_statistics(const Answer& answer, Now now);
  void explain_missing_fields() const;
  void finish(Now now);

  std::vector<Source> sources_;
  std::vector<std::string> failed_;
  std::vector<Message> rows_;  // of a table that is not printed yet
  std::uint64_t printed_ = 0, depth_ = 0, pending_ = 0;
  std::uint64_t without_error_ = 0, without_origin_ = 0;  // of the printed dead letters
  std::size_t checking_ = 0;                              // Brokers that are asked whether the Channel exists
  bool found_ = false, heading_printed_ = false, bodies_withheld_ = false;
};

}  // namespace rq::ctl
