// Moves the messages that a Channel has set aside as dead to its dead-letter Topic. A Broker moves one batch at a time:
//
//   idle -> selecting -> reading (the bodies) -> [storing (the intent)] -> publishing (their records, then the copies,
//           fsynced in every ack mode) -> finishing (the sources, their WAL fsynced) -> [clearing (the intent)] -> idle
//
// Only a batch of one message has an intent file. An intent that was left over is replayed by the same steps, with loading and
// locating before them.
//
//  I1 A message leaves its source only after its copy is durable (R51), so a crash repeats at most one batch and loses nothing.
//  I2 A move and a policy change exclude each other (R04): none starts while a change runs or waits.
//  I3 Memory holds one batch: kLetterBatchMax messages and kBatchBytesMax of bodies, or one message.
//  I4 A move needs no consumer, no due time and no unpause, and takes nothing that a delivery needs.
//  I5 Channels take turns, so a Channel with many dead letters holds up another's for one batch at a time.
//  I6 A refused message stays in its Channel. Finding out whether it is still refused writes nothing, so that is done often.
//  I7 An intent outlives its move only if it may be the only copy. It then keeps no segment.
//  I8 Moves stay within their budget of space. Only replayed intents and FreeingMoves may exceed it.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/io/file_read.h"
#include "core/queue/channel/dead_letter_rules.h"
#include "core/queue/jobs/body_reader.h"
#include "core/queue/jobs/freeing_moves.h"
#include "core/queue/jobs/job.h"
#include "core/queue/jobs/letter_recording.h"
#include "core/queue/topic/id_search.h"
#include "core/storage/format/outbox.h"
#include "core/storage/write/script.h"

namespace rq::queue {

class DeadLetters final : public Job, public LetterMover, private Requester {
 public:
  static constexpr std::uint64_t kBatchBytesMax = 1ull << 20;
  static constexpr std::int64_t kRetryNs = kSecond;

  DeadLetters(Shared& shared, TopicTable& topics, LetterLog& log);

  // --- replay, before anything else. File names in byte order.
  void replay(std::vector<std::string> files) { files_.assign(files.begin(), files.end()); }
  bool replayed() const { return files_.empty() && !moving(); }
  void stop_replay() { files_.clear(); }

  void on_dead(ChannelLane& lane, Now now) override;
  bool begin_policy_change(const Topic& topic) override;
  void end_policy_change() override { --policy_changes_; }
  void drop_intents_of(const Topic& topic, storage::Script& script) override;
  std::uint64_t limit_of_source(const Topic& topic) const override;

  void advance(Now now) override;
  Instant next_deadline(Now now) const override;
  bool idle() const override { return shared_.fault || replayed(); }

 private:
  enum class Step : std::uint8_t { idle, loading, locating, selecting, reading, storing, publishing, finishing, clearing };
  struct Move {
    TopicId topic = TopicId::none;  // the source, if it exists
    std::uint64_t lane = 0;         // its Channel's serial
    storage::OutboxEntry names;     // It has no body.
    std::string intent;             // the name of the file, if there is one
    bool replays = false;

    std::vector<MessageMeta> messages;  // The position is 0 if a replay has not found the message.
    std::vector<LetterCause> causes;
    std::vector<Slice> bodies;
    std::uint64_t bytes = 0, encoded_bytes = 0;
    std::optional<std::uint64_t> awaited_error;  // that of its Channel, once the batch is selected
    std::optional<Position> freeing_through;     // of FreeingMoves, once the budget has been too small

    Position pin = 0;           // Its segment stays until the move ends.
    Position select_from = 0;   // where the selection goes on
    std::size_t too_large = 0;  // messages that the selection has passed over
    Code refusal = Code::ok;    // of the last message that it has looked at
    bool copied = false;        // The copies are durable.
    std::int64_t pause_ns = 0;  // before the Channel's next turn
  };
  struct KeptIntent {
    std::string source_topic, target_topic;
    std::uint64_t bytes = 0;
  };

  bool moving() const { return step_ != Step::idle; }
  bool may_begin() const;
  void on_answer(const Outcome& outcome, bool changed) override;  // of the copies, or of the sources' finish
  bool may_append(Topic& topic, storage::Range positions, MessageId first_id) override;
  // Each step returns false when it has to wait.
  bool step(Now now);
  bool begin_next(Now now);
  bool errors_are_saved();
  bool store();
  bool publish(Now now);
  bool finish(Now now);
  bool clear(Now now);
  bool end_move(Now now);
  ChannelLane* source() const;  // null once the Channel is gone
  void pin(Position position);
  void begin_script();
  std::string path_of(const std::string& file) const;
  static void on_script(void* self, storage::Script& script);

  // dead_letters_batch.cc
  bool begin_batch(Now now);
  bool select(Now now);
  bool fill_batch(ChannelLane& lane, Now now);
  bool take_bodies(Now now);

  // dead_letters_refusal.cc
  std::optional<Code> refusal_of_size(ChannelLane& lane, const MessageMeta& next, Now now);
  Code refusal_of_target(const std::string& name);
  bool refuse(Code code, Now now);
  bool retry_kept_intent(Now now);

  // dead_letters_replay.cc
  bool load_next();
  bool take_file(Now now);
  bool locate(Now now);
  bool located(Now now);
  static void on_load(io::Op& op) noexcept;

  Shared& shared_;
  TopicTable& topics_;
  LetterLog& log_;
  LetterRecording recording_;
  std::set<std::pair<Instant, std::uint64_t>> turns_;  // lanes, by the time from which their next batch may begin
  Step step_ = Step::idle;
  bool arrived_ = false;  // what the step waits for
  Outcome published_;
  Move move_;
  BodyReader reader_;
  FreeingMoves freeing_;
  std::unique_ptr<storage::Script> script_, finished_;
  int policy_changes_ = 0;
  std::vector<TopicId> waiting_changes_;

  std::deque<std::string> files_;           // to replay
  std::map<std::string, KeptIntent> kept_;  // by file name (I7)
  Instant retry_kept_at_ = Instant::never();
  io::Op load_op_;
  io::FileRead load_;
  std::optional<IdSearch> search_;  // for the source
};

}  // namespace rq::queue
