// The publishes of one Topic, from their arrival to their answer: group commit, the ack modes, and the rotation of segments.
//
//  I1 Publishes are appended only while the Topic is live and no rotation runs.
//  I2 A group has at most 64 requests and 8 MiB, and a larger request is alone. What is appended and not yet covered by a started
//     barrier is one group, or as many as fit into one write of the journal.
//  I3 A response that says anything about a unique ID, or repeats an earlier one, waits until its jobs are durable, in every ack
//     mode. A segment is sealed only when the log of IDs has all of its IDs for good.
//  I4 It also waits until the jobs that were replaced are cancelled, or their dead letters are written if that had begun.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "core/queue/node/reply_to.h"
#include "core/queue/topic/early_rotation.h"
#include "core/queue/topic/unique_ids.h"

namespace rq::queue {

struct Publish {
  ReplyTo reply{};
  std::vector<Slice> bodies;
  std::int64_t delay_ms = 0;
  std::uint64_t bytes = 0;  // encoded
  Instant since{};
  bool always_sync = false;     // It is answered after its fsync in every ack mode, and may use the reserve of space.
  bool more_may_follow = true;  // Its sender may publish again at once, so the next barrier may be held for that.
  bool returns = false;         // Its messages are old ones, so it makes no size limit drop any.
  MessageId first_id = 0;       // once it has its ids
  std::unique_ptr<Naming> naming{};
};

class Publisher {
 public:
  static constexpr std::uint32_t kGroupRequestsMax = 64;
  static constexpr std::uint64_t kGroupBytesMax = 8ull << 20;

  Publisher(Shared& shared, Topic& topic);

  void add(Publish request);
  void pump(Now now);
  // The log's durable or written offset has moved. Returns how many publishers were answered for whom a barrier may be held.
  std::uint32_t on_advance(Now now);
  void on_sync_deadline(Now now);  // of Shared::syncs
  void on_new_channel() { readers_look_ = {}; }
  void refuse_queued(const Outcome& outcome);
  void fail_all(const Outcome& outcome);

  std::size_t queued() const { return queue_.size(); }
  // The ids from this one on are given out, and their messages are not appended yet. 0 if there are none.
  MessageId reserved_id() const { return queue_.empty() ? 0 : queue_.front().first_id; }
  bool owes_answers() const { return !unanswered_.empty() || !named_.empty() || !replacing_.empty(); }  // that wait for the disk
  void answer_replacements();  // I4, after Replacements::pump()
  void end_turn();             // of a Topic in Shared::held_back
  std::uint64_t published_bytes() const { return published_bytes_; }
  TopicRanking::Entry worker;  // its slot in Shared::publish_workers
  // A publish does not move the slot in that ranking. The search for an idle worker does so when it comes by.
  void use_worker(Instant now) {
    worker_used_ = now;
    if (!worker.listed()) worker.set(now.ns);
  }
  Instant worker_used() const { return worker_used_; }

  // --- rotation
  bool prepare_rotation();  // True if all is durable, as a rotation needs.
  bool rotation_due() const { return rotation_due_; }
  void rotate();
  void on_rotated();
  void note_tail();  // tells the budgets how long the active segment is

 private:
  struct Unanswered {
    std::uint64_t end_offset;
    ReplyTo reply;
    bool more_may_follow;
    std::uint32_t messages;
    std::uint64_t bytes;
    Instant since;
    MessageId first_id;
  };
  struct Named {
    std::uint64_t end_offset;
    PublishDone done;
  };
  enum class Admission : std::uint8_t { goes_on, waits, answered };
  struct ReadersLook {
    std::uint64_t bytes_left = 0;  // until the next one, as `again`
    Instant again{};
  };
  bool can_go_on() const;
  bool publish_one(Publish& request, Now now);
  Admission admit_names(Publish& request, Now now);
  void answer_once_durable(Publish& request);
  void answer_once_replaced(PublishDone done);
  void publish_in_memory(const Publish& request, MessageId first_id, Now now);
  void refuse(const Publish& request, const Outcome& outcome);
  void note_delay(const Publish& request, Now now);
  bool needs_rotation(const Publish& request) const;
  bool has_place(const Publish& request);
  bool take_ids(const Publish& request, MessageId& first_id);
  storage::TopicLog::Appended append(const Publish& request, MessageId first_id, Now now);
  void look_for_readers(const Publish& request, Now now);
  void drop_newest(const Publish& request, storage::Range positions, Now now);
  void account(Publish& request, const storage::TopicLog::Appended& appended, MessageId first_id, Now now);
  Instant sync_deadline() const;  // in the relaxed modes, when the background sync is due
  void sync_if_due(Now now);
  void schedule_sync();
  void rotate_when_idle();

  Shared& shared_;
  Topic& topic_;
  std::deque<Publish> queue_;           // a connection is read no further when it owes 64 answers, within the node's budget
  std::deque<Unanswered> unanswered_;   // appended, not durable
  std::vector<Named> named_;            // I3
  std::vector<PublishDone> replacing_;  // I4
  EarlyRotation early_{shared_, topic_};
  ReadersLook readers_look_;
  Instant worker_used_{}, warn_of_delay_at_{};
  std::uint32_t group_requests_ = 0;  // of all groups that no barrier covers yet, as are the bytes
  std::uint64_t group_bytes_ = 0;
  std::uint64_t published_bytes_ = 0;
  std::vector<std::pair<std::uint64_t, ReplyTo>> unsynced_;  // the end offsets of the requests that always sync
  TopicRanking::Entry sync_;                                 // in Shared::syncs, not later than sync_deadline()
  WorkList<Topic>::Link held_back_{topic_}, waits_for_ids_{topic_};
  bool rotation_due_ = false;  // it waits for the script that runs
  bool out_of_ids_ = false;    // the first request waits for an id block, or until its requester has saved its ids
  bool more_ = false;          // publishes are held back
};

}  // namespace rq::queue
