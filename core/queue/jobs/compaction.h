// Compaction at feature level 3: a sealed segment that would shrink by half is rewritten with only its live messages, or removed
// if it has none. A message is live while any Channel has not finished it. One segment of the Broker is worked on at a time.
//
//  I1 Only segments that every durable Channel has passed are touched, and none that a later Channel may start in. The manifest
//     says how far holes may exist before the first is made, and no Channel starts below that.
//  I2 Nothing is dropped before every command that finished it is durable. So a hole is finished in every Channel, for good.
//  I3 The files are swapped in a moment when nobody holds an offset into them, and nobody gets one until that has ended.
//  I4 Up to the swap the work can be abandoned at any point, and a lack of space or of file handles does just that.
//  I5 The newest sealed segment is usually collected soon, so it is touched only for a short volume.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "core/queue/jobs/body_reader.h"
#include "core/queue/jobs/job.h"
#include "core/storage/log/compacted_segment.h"

namespace rq::queue {

class Compaction final : public Job, public SegmentRewriter {
 public:
  static constexpr std::uint64_t kBytesPerSecond = 64ull << 20;  // read and written together
  static constexpr std::int64_t kSwapWaitNs = 10 * kSecond;

  Compaction(Shared& shared, const TopicTable& topics) : shared_(shared), topics_(topics), reader_(shared) {}

  void begin() { begun_ = true; }  // From now on, the end of each rotation looks at its Topic.
  void look_at(const Topic& topic);
  // The volume is short. If Retention still keeps this sealed segment, it is only measured.
  void hurry(Topic& topic, const storage::SegmentInfo& segment);
  void set_allowed(bool allowed);  // Forbidding it abandons what runs.
  void on_rotated(const Topic& topic) override;
  void on_written() override;
  void advance(Now now) override;
  Instant next_deadline(Now now) const override;
  bool idle() const override { return !task_; }
  bool asked() const override { return false; }
  bool waits_to_replace(const Topic& topic, storage::LogIndex base) const {
    return task_ && task_->step == Step::waiting && task_->topic == &topic && task_->segment.base == base;
  }
  // About what it would free of this segment now, if that were sealed and Retention allowed it. Empty if only
  // measuring it can tell.
  std::optional<std::uint64_t> expected_gain(const Topic& topic, const storage::SegmentInfo& segment);
  bool may_gain_space() const;  // soon, by itself

 private:
  enum class Step : std::uint8_t { measuring, recording, copying, reading, waiting, swapping, clearing };
  struct Task {
    Topic* topic = nullptr;  // Its deletion waits for the hold.
    storage::SegmentInfo segment;
    Position holes_through = 0;
    storage::PositionSet live;
    std::uint64_t first_new_lane = 0;                               // The live set knows the lanes below this serial.
    std::vector<std::pair<std::uint64_t, std::uint64_t>> commands;  // for each lane's serial, how many it had been given
    Step step = Step::measuring;
    Position next = 0;  // of the pass over the live set
    storage::CompactedSize size;
    std::optional<storage::CompactedSegment> copy;
    Instant give_up_at = Instant::never();
  };

  // compaction_choice.cc
  bool choose(Now now);
  std::optional<storage::LogIndex> choose_in(Topic& topic, storage::LogIndex from, Now now);
  std::optional<storage::PositionSet> live_set(const Topic& topic, const storage::SegmentInfo& segment);
  bool worth_it();
  bool still_chosen(Now now) const;

  bool step(Now now);  // false: it waits
  bool next_batch(std::vector<MessageMeta>& batch, std::uint64_t bytes_max, Now now);
  bool measure(Now now);
  bool record(Now now);
  bool read(Now now);
  bool write();
  bool swap(Now now);
  bool abandon();
  void end();
  void hold(bool on);
  void charge(std::uint64_t bytes, Now now);
  storage::Script& new_script();
  static void on_script(void* self, storage::Script& script);

  Shared& shared_;
  const TopicTable& topics_;
  BodyReader reader_;
  bool begun_ = false, allowed_ = true;
  std::map<TopicId, storage::LogIndex> wanted_;  // Topics to look at, and the segment at which that goes on
  TopicId last_topic_ = TopicId::none;
  std::uint64_t too_little_room_ = 0;  // A copy has not fitted while so much was free.
  std::uint64_t runs_walked_ = 0;
  std::optional<Task> task_;
  Instant ready_at_{};
  std::unique_ptr<storage::Script> script_, finished_;
};

}  // namespace rq::queue
