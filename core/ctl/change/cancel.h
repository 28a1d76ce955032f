// `cancel`: asks each Broker for its node id, and then sends it the ids that name it, a batch at a time. A unique ID
// goes to every Broker instead, because a former home may still have its job.
//
//  I1 Nothing is sent while two of the Brokers share a node id, because an id could then name two messages.
//  I2 Every id gets exactly one result. A Broker that fails leaves its ids unresolved, and does not stop the others.
//  I3 The exit status is 0 only if every message is cancelled or was finished before. A cancel may be repeated.
//  I4 Results are printed as they come, so memory holds only the ids and one batch for each Broker.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "core/ctl/common/task.h"
#include "core/wire/cancellation.h"

namespace rq::ctl {

class Cancel final : public Task {
 public:
  using Task::Task;

  void start(Now now) override;
  void on_answer(Answer answer, Now now) override;
  void on_brokers(Now now) override { session_.find_brokers_at = now.mono + kRefreshNs; }
  std::string progress(Now now) const override;
  void interrupt() override;

 private:
  static constexpr std::int64_t kRetryNs = 5 * kSecond;  // for which a failing request is repeated, without --wait
  static constexpr std::size_t kRowsMax = 50;            // of a table for people

  using Ids = std::span<const std::uint64_t>;
  struct Share {  // of one Broker
    std::string broker;
    std::uint64_t node_id = 0;  // 0 if it has not answered
    Ids left{};
    std::size_t batch = 0;  // the most ids in a request
    Ids asked() const { return left.first(std::min(batch, left.size())); }
  };

  void send(const Share& share, Question question, Now now);
  void divide(Now now);
  void send_batch(const Share& share, Now now);
  void take_batch(Share& share, const Answer& answer, Now now);
  void take_by_unique_id(const Answer& answer);
  void conclude_by_unique_id();
  std::uint64_t wanted() const { return command_.ids ? command_.ids->size() : reported_; }
  void report_all(Ids ids, std::string_view result, const std::string& detail);
  void report(wire::CancelResult result);
  std::string summary() const;
  void finish();

  std::vector<Share> shares_;
  std::size_t busy_ = 0;  // shares with a request in flight
  bool divided_ = false;
  Instant wait_until_{};
  std::optional<wire::CancelResult> without_job_;             // the result of a unique ID for which no Broker names a job
  std::map<std::string, std::uint64_t, std::less<>> counts_;  // by result
  std::uint64_t reported_ = 0, running_ = 0;                  // The second were in flight somewhere.
  std::uint64_t partly_ = 0;                                  // They are cancelled in some Channel, and were a letter of another.
  bool letters_stay_ = false, brokers_lack_ = false;          // Some message is a letter; some id names none of the Brokers.
  std::vector<wire::CancelResult> rows_;                      // of the table
};

}  // namespace rq::ctl
