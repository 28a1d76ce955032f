// Follows a message through its dead letters and redriven copies in one Channel. Find and cancel both ask it, so they agree.
//
//  I1 A Trace shows one moment. Only the searches for ids are kept across a wait for a metadata page, and never their meaning.
//     A copy is not searched before it is appended, so no wait outdates a search.
//  I2 It changes nothing and reads no body. It costs a binary search for each letter of the Channel and each copy of the job,
//     and one more for a finished job.
//  I3 A job is `finished` only if a consumer or a cancel has finished its newest message.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/queue/jobs/letter_origins.h"
#include "core/queue/topic/backlog.h"
#include "core/queue/topic/id_search.h"

namespace rq::queue {

// What a Channel has done with a job, which is a message together with its redriven copies. The first that applies counts.
enum class JobState : std::uint8_t {
  dead_letter,
  in_flight,
  waiting,
  deferred,
  finished_or_letter,     // It may be one of the dead letters or redriven copies whose origins are unknown.
  letter_removed,         // Its newest dead letter was purged.
  discarded,              // It was emptied, purged or dropped, or it has expired.
  finished_or_discarded,  // The Channel has no record of which.
  finished,
  skipped,  // It was never meant for this Channel.
  unknown,  // The message is not stored, so nobody knows whether the Channel had it.
};
std::string_view name_of(JobState state);
JobState job_state(MessageState state);

struct Trace {
  JobState state = JobState::unknown;
  std::vector<MessageMeta> unfinished{};       // the message and its copies, ascending
  std::vector<MessageMeta> finished{};         // those that the Channel had, and has finished; ascending
  std::vector<MessageMeta> copies{};           // the stored ones, of all Channels
  std::optional<bool> cancelled{};             // Only for a job that is over, and while its newest message is stored.
  std::optional<PeekedMessage> running{};      // the first of them, unless another one is in flight
  std::vector<LetterOrigins::Origin> known{};  // all its dead letters, also those that are gone; ascending
  std::vector<MessageId> letters{};            // those that remain
  MessageId copy = 0;                          // the unfinished one of `running`, or else the newest

  const LetterOrigins::Origin* shown_letter() const;  // the newest that remains, or else the newest
};

// It serves one request.
class Tracer {
 public:
  struct Subject {
    MessageId id = 0;
    const MessageMeta* stored = nullptr;
    bool may_have_been_stored = false;
  };
  // A Channel and its dead-letter Topic, for one step of a turn.
  struct Place {
    Backlog backlog;
    std::string channel;       // empty for the messages that wait for a first Channel
    Topic* letters = nullptr;  // if it exists
    std::uint32_t key = 0;     // of its name
    MessageId first_tracked_id = 0;
  };
  static Place place_of(const Shared& shared, const TopicTable& topics, const Backlog& backlog, const std::string& channel);

  explicit Tracer(LetterLog& log) : origins_(log) {}
  LetterOrigins& origins() { return origins_; }

  // These give nothing while a page is being read.
  std::optional<Trace> trace(const Place& place, const Subject& subject, Now now);
  std::optional<JobState> state_of_letter(Topic& letters, MessageId id);  // dead_letter, letter_removed or unknown
  const MessageMeta* at_or_before(Topic& topic, MessageId id);            // Its position is 0 if there is no such message.

 private:
  struct Search {
    IdSearch steps;
    std::optional<MessageMeta> result{};
  };

  bool note_copy(const Place& place, MessageId id, Trace& trace, Now now);
  std::optional<bool> has_unknown_copies_after(const Place& place, MessageId id);
  std::optional<bool> has_unknown_letters_after(const Place& place, MessageId id);
  std::optional<MessageId> first_id_of(Topic& letters, MessageId otherwise);

  LetterOrigins origins_;
  std::map<std::pair<TopicId, MessageId>, Search> searches_;
  std::map<std::pair<TopicId, Position>, MessageId> first_ids_;
};

}  // namespace rq::queue
