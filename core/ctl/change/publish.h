// `pub`: publishes the messages of the command line or of standard input over HTTP, in batches, one batch at a time.
//
//  I1 A batch goes to another Broker only if it is certain that the last one stored nothing. Otherwise the command stops and says
//     which messages are in doubt, so it never duplicates one.
//  I2 Input is read only while nothing is left to send. Memory holds one read and one message.
//  I3 Owners of the Topic are preferred, because consumers are already connected to them. A stalled Broker comes last.
#pragma once

#include <deque>
#include <map>
#include <string>
#include <vector>

#include "core/ctl/common/task.h"

namespace rq::ctl {

class Publish final : public Task {
 public:
  using Task::Task;

  void start(Now now) override;
  void on_answer(Answer answer, Now now) override;
  void settle(Now now) override;
  Instant next_deadline() const override { return retry_at_; }
  std::string progress(Now now) const override;
  void interrupt() override;

 private:
  static constexpr std::size_t kBatchMessagesMax = 1'000, kBatchBytesMax = 256 << 10;
  static constexpr std::int64_t kChoiceNs = kSecond;  // after the first owner has answered, for the other Brokers
  static constexpr std::int64_t kRetryNs = 10 * kSecond, kPauseNs = 500 * kMillisecond;

  void take_candidate(const Answer& answer, Now now);
  void split_input();
  void send_batch(Now now);
  void put_with_unique_id(Question& request, const std::string& traceparent) const;
  void take_result(const Answer& answer, Now now);
  void finish(const std::string& failure);
  std::string outcome() const;
  std::string ids_text() const;

  std::size_t unanswered_ = 0;           // Brokers that were asked whether they own the Topic
  std::map<std::string, bool> stalled_;  // by Broker, once it has said so or not
  std::deque<std::string> candidates_;   // the first one gets the next batch
  std::deque<std::string> messages_;     // the batch in flight is at the front
  std::string partial_;                  // the input behind the last line end
  std::size_t in_flight_ = 0, refusals_ = 0;
  std::uint64_t published_ = 0;
  std::string first_id_, last_id_;  // empty until a message is published
  bool sending_ = false;
  bool is_duplicate_ = false;  // The unique ID was taken by the job `first_id_`.
  Instant retry_at_ = Instant::never(), give_up_at_ = Instant::never();
};

}  // namespace rq::ctl
