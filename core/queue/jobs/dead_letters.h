// Dead-letter moves: a message leaves its Channel for the Topic of the Channel's dead letters. One machine a Broker, at most one
// move at a time, independent of the connection that triggered it:
//
//   idle -> reading (the body) -> storing (the intent, durable) -> publishing (the copy, fsynced in every ack mode)
//        -> finishing (the source, its WAL fsynced) -> clearing (the intent is gone, its directory synced) -> idle
//
// At the start the same steps replay the intents of an earlier process, with loading and locating before them.
//
//  I1 A message leaves its source only after its copy is durable (R51); an intent file goes only after that finish is durable.
//  I2 A move and a policy change exclude each other (R04): none starts while a change runs or waits.
//  I3 Memory: one body. Who waits for a move holds its reservation and slot; an intent that is kept is one small entry.
//  I4 A refused message stays in its Channel and waits out a backoff there; its consumer gets the slot back. While a Channel's
//     target is refused, its other dead letters wait as well, without any I/O.
//  I5 Channels take turns, so a Channel with many dead letters holds up another for one move at a time.
//  I6 A spent message moves without a consumer, a due time or an unpause. It is reserved only when its move begins, so a stop or
//     a freeze waits for one such move at most.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "core/io/file_read.h"
#include "core/queue/channel/dead_letter_rules.h"
#include "core/queue/jobs/job.h"
#include "core/queue/jobs/letter_origins.h"
#include "core/queue/topic/id_search.h"
#include "core/storage/outbox.h"
#include "core/storage/script.h"

namespace rq::queue {

class DeadLetters final : public Job, public LetterMover, private Requester {
 public:
  // Intents of refused targets that are kept; above it a refused move leaves none.
  static constexpr std::size_t kIntentsMax = 65'536;
  static constexpr std::int64_t kBackoffNsMin = kSecond, kBackoffNsMax = 60 * kSecond;

  DeadLetters(Shared& shared, TopicTable& topics, LetterOrigins& origins);

  // --- replay, before anything else. File names in byte order.
  void replay(std::vector<std::string> files) { files_.assign(files.begin(), files.end()); }
  bool replayed() const { return files_.empty() && !moving(); }
  void stop_replay() { files_.clear(); }

  void want(ChannelLane& lane, ConsumerId consumer, const Reservation& reservation, DeadLetterCause cause, Now now) override;
  void on_spent(const ChannelLane& lane, Position position) override { spent_[lane.serial()].insert(position); }
  void forget(ConsumerId consumer) override;
  bool begin_policy_change(const Topic& topic) override;
  void end_policy_change() override { --policy_changes_; }
  void drop_intents_of(const Topic& topic, storage::Script& script) override;
  void on_deleted(const Topic& topic) override;

  // A move that waits or runs will read its body from this file.
  bool has_offset_into(const Topic& topic, const storage::SegmentInfo& segment) const;

  void advance(Now now) override;
  Instant next_deadline(Now now) const override;
  bool idle() const override { return shared_.fault || (replayed() && wanted_.empty()); }

 private:
  enum class Step : std::uint8_t { idle, loading, locating, reading, storing, publishing, finishing, clearing };
  struct Wanted {
    std::uint64_t lane = 0;  // serial
    ConsumerId consumer = ConsumerId::none;
    MessageMeta message;
    Token token = 0;
    DeadLetterCause cause = DeadLetterCause::none;
    std::uint16_t deliveries = 0;
    Instant due{};  // A refusal does not shorten the delay of its REQ.
  };
  struct Move : Wanted {
    bool copied = false;            // the copy is durable
    TopicId topic = TopicId::none;  // the source, if it exists
    MessageId letter_id = 0;
    storage::OutboxEntry entry;
    std::string file;
    Slice body;
  };

  bool moving() const { return step_ != Step::idle; }
  void on_answer(const Outcome& outcome, bool changed) override;  // of the copy, or of the source's finish
  void on_appended(Topic& topic, storage::Range positions, MessageId first_id) override;
  bool step(Now now);  // true: something changed, go on
  bool begin_next(Now now);
  bool start(const Wanted& wanted, Now now);
  bool take_body();
  bool store();
  bool publish(Now now);
  bool finish(Now now);
  bool clear();
  void end_move();
  void give_up();               // without a move: the message is offered again
  ChannelLane* source() const;  // null once the Channel is gone
  void begin_script();
  void keep(const std::string& file, TopicId topic, storage::Position position);
  void drop(const std::string& file);
  std::vector<std::string> intents_of(const Topic& topic) const;
  std::string path_of(const std::string& file) const;
  static void on_script(void* self, storage::Script& script);
  static void on_read(storage::ReadPool::Read& read);

  void free_slot(const Wanted& wanted);

  // dead_letters_spent.cc
  bool begin_spent(Now now);
  std::optional<Wanted> reserve_spent(ChannelLane& lane, std::set<Position>& positions, Now now);

  // dead_letters_refusal.cc
  void refuse(Code code, Now now);
  void postpone(ChannelLane& lane, const Wanted& wanted, Now now);

  // dead_letters_replay.cc
  bool load_next();
  bool take_file(Now now);
  bool locate(Now now);
  bool located(Now now);
  static void on_load(io::Op& op) noexcept;

  Shared& shared_;
  TopicTable& topics_;
  LetterOrigins& origins_;
  std::map<std::uint64_t, std::set<Position>> spent_;  // by lane; some may be spent no longer
  std::uint64_t last_spent_lane_ = 0;
  bool spent_first_ = false;                            // They take turns with those that consumers have met.
  std::map<std::uint64_t, std::deque<Wanted>> wanted_;  // by lane; none is empty
  std::uint64_t last_lane_ = 0;                         // whose turn it was
  std::deque<std::string> files_;                       // to replay
  Step step_ = Step::idle;
  bool arrived_ = false;  // what the step waits for
  Outcome published_;
  Move move_;
  storage::ReadPool::Read read_;
  std::unique_ptr<storage::Script> script_, finished_;
  int policy_changes_ = 0;
  std::vector<TopicId> waiting_changes_;

  io::Op load_op_;
  io::FileRead load_;
  std::optional<IdSearch> search_;  // for the source

  struct Pin {
    TopicId topic;
    storage::Position position;
  };
  std::map<std::string, Pin> intents_;  // by file name
  std::set<std::tuple<TopicId, storage::Position, std::string>> pins_;
};

}  // namespace rq::queue
