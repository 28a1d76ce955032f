// Transfers that an administrator asks for: dead letters back into their Channel (redrive), one message of a Channel to its dead
// letters (move), and the removal of dead letters (purge). Requests are served one at a time, in batches:
//
//   [the refused messages] -> searching (the tail or the ids) -> selecting -> reading -> copying -> syncing -> removing ->
//   selecting ...
//
//  I1 A message leaves its source only after its copy is durable, in every ack mode. A crash duplicates at most one batch and
//     loses nothing, so a transfer needs no file of its own.
//  I2 Only messages up to the request's tail are touched. Letters that arrive meanwhile stay.
//  I3 The copies of a redrive are finished in the Topic's other Channels in the turn in which they become deliverable, before any
//     delivery. No WAL therefore names a position earlier than a consumer's FIN could. Provisional and later Channels
//     learn of them through redriven_copies.h.
//  I4 Memory holds one batch: kBatchMessagesMax messages and kBatchBytesMax of bodies, or one message.
//  I5 Without a Channel, a dead-letter Topic can only lose its oldest letters. Those that are chosen by id from behind others are
//     saved as runs (redriven_copies.h) before the answer, and stay on disk until the older ones are gone.
//  I6 A redrive that has moved or revived anything succeeds, and says why it stopped early.
//  I7 The requests of one redrive revive a message at most once, so a consumer that still fails cannot make it loop.
//  I8 A batch that has been copied waits for a rewind or a managed operation on either Topic. If it gave up, the next redrive
//     would copy its letters again.
//  I9 The origins and the Channel of a redrive's copies are saved before the copies are appended, so no crash leaves a copy that
//     a cancel cannot find. The Topic's other publishes wait meanwhile, because ids must rise.
#pragma once

#include <deque>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/queue/jobs/body_reader.h"
#include "core/queue/jobs/job.h"
#include "core/queue/jobs/letter_recording.h"
#include "core/queue/topic/backlog.h"
#include "core/queue/topic/id_lookup.h"

namespace rq::queue {

class Transfers final : public Job, private Requester {
 public:
  static constexpr std::size_t kQueuedMax = 64;
  static constexpr std::size_t kBatchMessagesMax = ChannelLane::kGroupMax;
  static constexpr std::uint64_t kBatchBytesMax = 1ull << 20;

  Transfers(Shared& shared, TopicTable& topics, LetterLog& log)
      : shared_(shared), topics_(topics), log_(log), origins_(log), recording_(log, topics), reader_(shared) {}

  void request(TransferRequest request, WaiterId waiter);
  // Call after watermarks have moved and before any delivery (I3).
  void finish_in_other_channels(Now now);
  void advance(Now now) override;  // During a stop, no further batch begins.
  bool idle() const override { return !task_ && queue_.empty(); }
  void fail_all(const Outcome& outcome) override;
  bool moves(MessageId id) const { return task_ && is(TransferRequest::Kind::move) && task_->request.ids.front() == id; }
  // A redrive is copying this letter, or its removal is not durable yet.
  bool holds(const LetterOrigins::Origin& letter) const;

 private:
  static constexpr const char* kChoiceUnsaved =
      "the volume has failed to store which letters are gone; a restart may list them again";

  enum class Step : std::uint8_t { selecting, reading, copying, syncing, removing };
  enum class Origins : std::uint8_t { unknown, saving, saved };
  struct Copies {
    TopicId topic = TopicId::none;
    storage::Range positions;
    MessageId first_id = 0;
    bool addressed = false;  // the other Channels have finished them
  };
  struct RefusedPass {
    std::uint64_t lane = 0;  // its serial, once the pass has begun
    Position from = 0, end = 0;
    std::optional<IdLookup> lookup;  // of the request's ids and their redriven copies
    std::vector<MessageId> served;   // the request's ids that have named a refused message
    std::uint64_t unsynced = 0;
    std::uint64_t left = 0;  // at most, when the limit has ended it
    bool over = false;
  };
  struct Task {
    TransferRequest request;
    TransferDone done;
    Step step = Step::selecting;
    TopicId source = TopicId::none;  // once it was found
    std::optional<IdSearch> search;
    Position position = 1, last = 0;                 // what is left to select
    std::vector<std::vector<MessageId>> source_ids;  // what each of the request's ids names in the source
    std::optional<IdLookup> lookup;                  // of those
    std::optional<std::vector<MessageMeta>> chosen;  // the messages that it has found in the backlog
    bool saves_chosen = false;                       // The running removal is durable with the source's runs.
    std::vector<MessageMeta> batch;
    std::uint64_t batch_bytes = 0;
    std::uint64_t removing = 0;    // messages that the running removal takes
    std::uint16_t deliveries = 0;  // of the message that is moved
    std::optional<Copies> copies;
    Origins origins = Origins::unknown;  // of those
    std::vector<LetterRecord> letters;   // of a redrive's batch
    std::uint64_t last_record = 0;       // of their copies in the LetterLog
    std::uint64_t copying_bytes = 0;
    RefusedPass refused;
    std::uint32_t awaited = 0;  // answers to its own requests
  };
  struct Queued {
    TransferRequest request;
    WaiterId waiter;
  };
  bool is(TransferRequest::Kind kind) const { return task_->request.kind == kind; }
  bool by_id() const { return !task_->request.ids.empty(); }

  void on_answer(const Outcome& outcome, bool changed) override;
  bool may_append(Topic& topic, storage::Range positions, MessageId first_id) override;
  void on_appended(Topic& topic, storage::Range positions, MessageId first_id) override;
  void begin(Queued queued);
  // Each returns false when it has to wait.
  bool step(Now now);
  bool select(Now now);
  bool make_ordinary(Topic& topic, const std::string& channel);
  bool fill_batch(const Backlog& from, std::uint64_t room);
  bool purge(const Backlog& from);
  bool end_removal();
  bool read_letters();
  bool copy(Now now);
  void release_copies();
  bool sync(Now now);
  bool end(Outcome outcome);
  void remove_from(const Backlog& from, std::span<const MessageMeta> messages, Now now);
  void finish_in(ChannelLane& lane, std::span<const MessageMeta> messages, Now now);

  // transfer_chosen.cc
  bool choose(const Backlog& from, Now now);
  Position next_in(const Backlog& from, Position position) const;
  bool end_without_any();
  std::optional<std::vector<MessageId>> with_copies(MessageId id);
  void note_missing(MessageId id);

  // transfer_refused.cc
  ChannelLane* refusing_lane(Now now);
  bool take_refused(Now now);
  bool take_refused_slice(ChannelLane& lane, Now now);
  bool take_chosen_refused(ChannelLane& lane, Now now);
  void take_in_place(ChannelLane& lane, const MessageMeta& message, Now now);
  void remember_revival();

  // transfer_rules.cc
  std::expected<Backlog, Outcome> source(Now now);
  Outcome refusal(Now now) const;
  std::optional<std::uint64_t> room() const;
  Outcome ambiguity() const;

  Shared& shared_;
  TopicTable& topics_;
  LetterLog& log_;
  LetterOrigins origins_;      // of the batch
  LetterRecording recording_;  // of a move
  BodyReader reader_;
  std::deque<Queued> queue_;
  std::optional<Task> task_;
};

}  // namespace rq::queue
