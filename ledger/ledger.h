// The message ledger: what was published, answered, delivered, finished and removed on purpose, and the rules that every
// history must keep whatever crashed in between (R58 with R07, R09, R25 to R29, R32, R37 to R39). A black box: it knows only
// what clients saw, so each rule is stated so that a correct Broker can never break it, however slow the network is.
//
//  L1  a delivered body was attempted on that Topic, byte for byte, and never after a definite refusal
//  L2  an id belongs to one message for ever, and a message has one id and one timestamp in every Channel
//  L3  a FIN is final once its RDY credit was seen, and `unsynced_finishes` further credits; or once its connection
//      is heard `settle_ns` later without a refusal
//  L4  acknowledged and unfinished is delivered again: checked by audit() (R14: acknowledged is durable; R40: it is still
//      there)
//  L5  one consumer at a time per (Channel, message) within its lease
//  L6  attempts: different for each delivery of one Broker run, never more than there can have been deliveries, kept by REQ and
//      by a clean stop; a delivery that is given back does not count
//  L7  nothing before its delay: DPUB, REQ
//  L8  ids ascend from one answered publish to the next one sent; consecutive inside a request; requests are whole
//  L9  what was acknowledged before Empty is not delivered after its answer
//  L10 never more outstanding than RDY
//  L11 nothing is delivered at or after its deadline while a TTL policy is certainly in force (R48)
//  L12 a dead letter has a cause, and is the finish that L4 asks for; no client sees the last attempt; each crash may leave the
//      messages of one batch of letters in each Channel, and no others are delivered, finished or moved beside their letters
//  L13 a FIN within its lease is taken, and one for what another connection holds by now is refused
//  L14 a paused Topic delivers nothing
//  L15 a declared Channel is owed every message of its Topic, and only `drop_oldest` excuses a loss, once enough has followed
//  L16 a rewind owes its range again, and brings nothing older back
//  L17 a search by id calls a message settled only after a FIN, unfinished only before a final one, and in flight while it is
//      held
//  L18 what a cancel has answered for is neither delivered nor moved afterwards, also not after a rewind or, if it was for all,
//      in a new Channel; it stays owed to other Channels; and a message that is owed is not called unknown
//  L19 a receipt that is spent, forged, of another Channel or from before a crash is refused, and changes nothing
//  L20 a receipt is taken for as long as its lease lasts, also after clean stops with a healthy disk
//  L21 a library that gives up on a message has not finished it, so L4 asks for its dead letter
//  L22 a cancel calls a message finished only if a consumer has sent its FIN, or another cancel has named it
//  L23 with one slot for each key, no job starts after one that was stored behind it, or that has started since its own start
//  L24 and no job starts while a handler of its key is within its lease
//  L25 a Channel, and each of its keys, stays within its rate and its number of running jobs
//  L26 no job starts while a worker has paused its key
//
// The owner reports events in the order of time. Bodies must be unique over the whole history.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "core/base/hash.h"
#include "core/base/time.h"

namespace rq::ledger {

using PublishRef = std::uint32_t;
using MessageRef = std::uint32_t;
using ChannelRef = std::uint32_t;
using ConsumerRef = std::uint32_t;  // one subscription of one connection
using RemovalRef = std::uint32_t;
using CancelRef = std::uint32_t;

enum class Answer : std::uint8_t {
  waiting,
  ok,
  refused,    // definitely not stored: a later delivery is a finding
  ambiguous,  // stored or not
};
enum class Stop : std::uint8_t {
  clean,
  crash,       // of the process: what was written to a file stays
  power_loss,  // what no barrier covers may be gone
};
enum class Removal : std::uint8_t { empty_channel, delete_channel, delete_topic, empty_topic };

struct Settings {
  std::int64_t transit_ns = 2 * kSecond;  // longest way of a frame from the Broker's decision to the client, disk reads included
  std::int64_t wire_ns = 2 * kSecond;     // the part of that behind the hand-over
  std::int64_t bootstrap_ns = 90 * kSecond;
  std::int64_t zombie_ns = 120 * kSecond;          // longest time that the Broker serves a connection whose client is gone
  std::int64_t delay_slack_ns = 2 * kMillisecond;  // delays are kept in milliseconds
  std::int64_t relaxed_ns = 0;                     // relaxed ack modes: a power loss may take what was answered this long before
  std::size_t unsynced_finishes = 0;
  // Dead letters: the suffix of their Topics, empty without any; attempts from which on a message moves, 0 without a limit.
  std::string dead_letter_suffix = {};
  std::uint16_t attempts_max = 0;
  std::int64_t age_max_ns = 0;  // from which on a message moves; 0 without a limit
  std::size_t letter_batch = 1'024;
  std::int64_t settle_ns = 0;  // A FIN is refused or durable within this time, unless held_up() says otherwise; 0: unknown.
  bool wall_is_steady = true;  // false: the wall clock is stepped, so timestamps are not compared with it
  std::size_t findings_max = 16;
};

struct Finding {
  std::string rule;  // "L3"
  std::string text;
  Now at;
};

struct Totals {
  std::uint64_t publishes = 0, messages = 0, acknowledged = 0, refused = 0, ambiguous = 0;
  std::uint64_t deliveries = 0, redeliveries = 0, fins = 0, fins_durable = 0, requeues = 0, refusals = 0;
  std::uint64_t removals = 0, runs = 0, clean_stops = 0, suspects = 0;
  std::uint64_t letters = 0;           // dead letters seen
  std::uint64_t repeated_letters = 0;  // those that a crash has left beside their messages
  std::uint64_t cancelled = 0;         // (Channel, message) pairs that a cancel has found unfinished
  std::uint64_t keyed_starts = 0;      // in Channels with limits
  std::uint64_t ordered_pairs = 0;     // of those, that L23 has compared
  std::uint64_t audited = 0;           // (Channel, message) pairs that had to be there
};

class Ledger {
 public:
  explicit Ledger(Settings settings = {}) : settings_(settings) {}

  // --- publishing
  PublishRef publish_sent(std::string_view topic, std::span<const std::string> bodies, std::int64_t defer_ns, Now now,
                          std::string_view key = {});
  void stored_beside(PublishRef publish, std::uint32_t bytes);  // At most so many more count against a size limit.
  void publish_answered(PublishRef publish, Answer answer, Now now);

  // --- consuming. `lease_ns`: the message timeout that the connection negotiated.
  void subscribe_sent(std::string_view topic, std::string_view channel, Now now);
  ConsumerRef subscribed(std::string_view topic, std::string_view channel, std::int64_t lease_ns, Now now);
  void ready(ConsumerRef consumer, std::uint32_t rdy);
  void delivered(ConsumerRef consumer, std::string_view id, std::int64_t timestamp_ns, std::uint16_t attempts,
                 std::string_view body, Now now);
  void fin_sent(ConsumerRef consumer, std::string_view id, Now now);
  void req_sent(ConsumerRef consumer, std::string_view id, std::int64_t delay_ns, Now now);
  void rejection_sent(ConsumerRef consumer, std::string_view id, std::int64_t delay_ns, Now now);
  // A FIN of a library that the Broker distrusts, so it may make a dead letter. Its refusal is reported as that of a REQ.
  void library_fin_sent(ConsumerRef consumer, std::string_view id, bool handled, Now now);
  void command_refused(ConsumerRef consumer, std::string_view id, bool fin, Now now);  // E_FIN_FAILED, or E_REQ_FAILED
  void command_failed(ConsumerRef consumer, std::string_view id);          // for another reason: it may have an effect or not
  void touch_refused(ConsumerRef consumer, std::string_view id, Now now);  // its FIN of that message, if any, went before it
  void heard(ConsumerRef consumer, Now now);                               // any frame arrived
  // Its frames are held up, at most until `until`. No rule about time applies to it any more, except L9 from then on.
  void doubtful(ConsumerRef consumer, Instant until = Instant::never());
  void closed(ConsumerRef consumer, Now now);

  // --- pulling. Each receive is a consumer with RDY 1, which also uses the calls above.
  ConsumerRef receive_sent(std::string_view topic, std::string_view channel, std::int64_t lease_ns, Now now);
  // Each message of a batch has its own lease, and so its own consumer. Their timestamps are whole milliseconds.
  std::vector<ConsumerRef> split_batch(ConsumerRef receive, std::size_t messages);
  void give_back_sent(ConsumerRef consumer, std::string_view id, std::int64_t delay_ns, Now now);
  void extension_sent(ConsumerRef consumer, std::int64_t lease_ns);  // 0: the lease keeps its length
  void extension_confirmed(ConsumerRef consumer, Instant until);     // No other extension of it can still arrive.
  void receipt_refused(ConsumerRef consumer, std::string_view id, std::string_view reason, Now now);  // No answer went before.
  void leases_restored(Now now);  // The Broker serves after a clean stop, and no disk call has failed since before that stop.
  void answer_confirmed(ConsumerRef consumer, std::string_view id, Now now);  // Its finish or requeue is durable.
  void receive_ended(ConsumerRef consumer, Now now);  // As closed(), but the worker has seen the whole response.
  void stale_receipt_taken(std::string_view why, Now now);

  // --- administration
  // Channels that nobody here asked for may be made of that Topic, so which one is its first cannot be known.
  void channels_may_appear(std::string_view topic) { topics_[topic_ref(topic)].had_durable = true; }
  void creation_sent(std::string_view topic, std::string_view channel) { begin_channel(channels_[channel_ref(topic, channel)]); }
  void channel_created(std::string_view topic, std::string_view channel, Now now);  // answered with success over HTTP
  RemovalRef removal_sent(Removal what, std::string_view topic, std::string_view channel, Now now);
  // The Topic's policy; 0: RELIABLE. What may have expired from then on is owed to nobody, until another policy is in force.
  void policy_sent(std::string_view topic, std::int64_t ttl_ns, Now now);
  void policy_in_force(std::string_view topic, std::int64_t ttl_ns, Now now);
  // Without success it may or may not have happened. It may also still happen, unless it is `over`.
  void removal_ended(RemovalRef removal, bool succeeded, Now now, bool over = false);
  void move_sent(MessageRef message, std::string_view channel);  // to the dead letters
  void pause_sent(std::string_view topic);                       // or its end
  // Without an answer it may come into force at any time, so nothing more is said of that Topic.
  void pause_ended(std::string_view topic, std::optional<bool> paused, bool answered, Now now);

  // --- the topics file, before the first publish
  void declare_channel(std::string_view topic, std::string_view channel, std::optional<std::uint16_t> max_deliveries = {});
  void declare_drop_oldest(std::string_view topic, std::uint64_t limit_bytes) {
    topics_[topic_ref(topic)].drop_bytes = limit_bytes;
  }
  std::uint64_t acknowledged_bytes(std::string_view topic);  // of the bodies

  // --- a Channel's limits; 0 means none. One that changes is not judged until the Broker has applied all that were sent.
  struct Limits {
    std::int64_t key_slots = 0, key_interval_ns = 0, max_running = 0, interval_ns = 0;
  };
  void limits_sent(std::string_view topic, std::string_view channel, const Limits& limits);
  void limits_in_force(Now now);
  void key_paused(ConsumerRef consumer, std::string_view id, Instant until, Now now);  // by a requeue that is confirmed
  void retry_sent(MessageRef message, std::string_view channel);                       // It may end a delay and such a pause.

  // --- rewinds, one at a time for each Channel. Times are the Broker's timestamps.
  void rewind_sent(std::string_view topic, std::string_view channel, std::int64_t since_ns, Now now);
  // With `owed_from_ns` it has succeeded. Without, it may or may not happen, or have happened.
  void rewind_ended(std::string_view topic, std::string_view channel, std::optional<std::int64_t> owed_from_ns, Now now,
                    bool over = false);

  // --- searches
  struct Sought {
    MessageRef ref;
    std::string topic, id, label;  // The id is empty before the first delivery, and the label is the start of the body.
  };
  std::optional<MessageRef> message_with_id(const std::string& id) const;     // if it has been delivered
  bool is_unfinished(MessageRef message, std::string_view channel, Now now);  // for certain, apart from a dead letter
  std::optional<Sought> recent_message(std::size_t back) const;               // if that one was acknowledged
  // What `find`, begun at `asked`, has said of it, by Channel. Without a row it is not stored. Returns how many were judged.
  std::size_t searched(MessageRef message, const std::map<std::string, std::string>& states, Instant asked, Now now);

  // --- cancels, one for each message of a request. Without a Channel it concerns all.
  MessageRef first_message(PublishRef publish) const { return publishes_[publish].first; }
  CancelRef cancel_sent(MessageRef message, std::string_view channel, Now now);
  // The states before, by Channel. A message that the Broker does not know has none.
  void cancel_answered(CancelRef cancel, const std::map<std::string, std::string>& states, bool known, Now now);
  void cancel_refused(CancelRef cancel);        // It has changed nothing.
  void cancel_lost(CancelRef cancel, Now now);  // It may have happened, and may still happen.

  // --- the Broker and the clock
  // `served`: it had opened its directory, which makes durable what an earlier run left.
  void broker_stopped(Stop how, Now now, bool served = true);
  void wall_stepped(std::int64_t delta_ns);
  // Until then, an injected fault may keep commands from the Broker, or writes from its disk.
  void held_up(Instant until) { held_until_ = std::max(held_until_.value_or(until), until); }
  void evicted(std::string_view body);  // Its request is owed to nobody any more.

  // --- what a recovery would have to find if the power failed now
  struct Promise {
    std::string_view topic, channel, label;
    std::uint64_t body_hash;  // hash64()
    bool finished;            // Otherwise it is unfinished in that Channel, or among its dead letters.
    bool cancelled;           // A cancel has found it unfinished, so it must stay cancelled through a rewind.
  };
  std::vector<Promise> promises(Now now) const;

  // --- audit: every consumer is subscribed with everything finished, and nothing more arrives. Checks L4, L8 and causes.
  void audit(Now now);

  const std::vector<Finding>& findings() const { return findings_; }
  const Totals& totals() const { return totals_; }
  std::string report() const;
  // Acknowledged messages that some Channel still has to deliver, as far as can be known; 0: drained.
  std::uint64_t missing() const;
  // Once all is quiet: some messages have a cause to be dead letters, and all other missing ones may wait behind those, in a
  // Channel that goes only `window` messages past its oldest.
  bool only_letters_are_missing(std::uint64_t window, Now now) const;

 private:
  static constexpr std::uint64_t kSecondHash = 0x6c62272e07bb0142ULL;
  static constexpr std::uint16_t kAttemptsMax = 65'535;

  struct Publish {
    std::uint32_t topic = 0;
    MessageRef first = 0;
    std::uint32_t count = 0;
    Now sent, ended;
    std::int64_t defer_ns = 0;
    std::int64_t jumps_ns = 0;  // forward steps of the wall clock before it was sent
    Answer answer = Answer::waiting;
    bool evicted = false;
  };
  struct Record {
    PublishRef publish = 0;
    std::uint32_t bytes = 0, bytes_beside = 0;
    std::uint64_t hash = 0, check = 0;  // two hashes of the body
    std::string label, key;
    std::string id;
    std::int64_t timestamp_ns = 0;
    bool coarse = false;                  // Only batches have shown its timestamp.
    std::optional<MessageRef> letter_of;  // the message whose dead letter this is
    std::vector<CancelRef> cancels;
  };
  // What is known about one message in one Channel.
  struct Copy {
    std::uint32_t deliveries = 0, given_back = 0;
    std::uint32_t fins_open = 0;  // sent and not refused: it may be finished
    std::uint32_t run = 0;        // of `seen`
    std::vector<std::uint16_t> seen;
    std::uint16_t highest = 0;          // attempts seen in `run`
    std::uint16_t run_start_floor = 0;  // the first delivery of this run shows more than this
    std::uint16_t requeued = 0;         // attempts of the last REQ known to be durable
    bool finished = false;              // durably
    std::uint16_t finished_attempts = 0;
    Instant finished_at;
    bool moved = false;            // its dead letter was seen
    Instant settled_at{-1};        // its latest FIN was sent, or its latest letter was seen
    Instant rewound_at{-1};        // a rewind that brought it back was sent
    std::optional<Now> cancelled;  // A cancel has answered for it, whatever its state was.
    bool settled() const { return (fins_open > 0 || moved) && settled_at >= rewound_at; }
  };
  struct Letter {
    WallTime stored;  // its timestamp
    Now seen;
    bool repeated = false;  // It is charged to a crash.
  };
  // The way of one message from one Channel to the dead letters. Unlike a Copy, it outlives removals.
  struct Departure {
    std::vector<Letter> letters;  // in the order of their timestamps
    std::uint32_t moves_sent = 0, cancels_sent = 0;
    bool rejected = false, finished_by_library = false, fin_sent = false, retried = false;
  };
  struct Limit {
    std::int64_t value = 0;
    Instant since = Instant::never();  // It is certainly in force.
  };
  // One delivery in a Channel with limits.
  struct Start {
    MessageRef message = 0;
    ConsumerRef consumer = 0;
    std::uint32_t run = 0;
    Instant handed_after, arrived;
    Instant answered = Instant::never();
    bool may_be_answered = false;  // by what its connection has sent for an earlier delivery
  };
  struct RunEnd {
    Now at;
    bool crash;
  };
  struct Topic {
    std::string name;
    std::vector<ChannelRef> channels;
    bool letters = false;      // the dead letters of some Channel
    bool had_durable = false;  // creation of a durable Channel was begun
    Instant removed;           // messages sent before are exempt: deleted or emptied
    // Deletions of Channels: when the last durable one went, the next one starts behind everything.
    struct Deletion {
      RemovalRef removal;
      Instant sent, until;
    };
    std::vector<Deletion> deletions;
    struct Policy {
      std::int64_t ttl_ns;
      Instant sent, until;  // it may be in force
    };
    std::vector<Policy> policies;
    std::optional<Policy> certain;   // in force since `sent`
    std::uint32_t deletes_open = 0;  // requests to delete it that have not ended
    Instant deletable_until;         // one that was given up may take effect until then
    std::optional<Now> paused;       // certainly, since then
    bool pause_doubtful = false;     // one was never answered
    std::uint64_t drop_bytes = 0;    // its size limit, if it drops the oldest
    Instant droppable{-1};           // what was sent until then may be dropped

    bool may_be_deleted(Instant now) const { return deletes_open > 0 || now < deletable_until; }
  };
  struct Channel {
    std::uint32_t topic = 0;
    std::string name;
    bool ephemeral = false;
    bool first = false;          // of its Topic: owns the whole backlog
    std::optional<Now> created;  // its existence was answered
    Instant removed;             // messages sent before are exempt
    Instant trust_from;          // a removal may be under way until then
    std::optional<Now> emptied;  // last answered Empty: nothing acknowledged before `emptied_sent` may come
    Instant emptied_sent;
    std::optional<std::uint16_t> attempts_max;  // in place of the setting
    struct Rewind {
      Instant sent, trust_from;  // the Channel's, before
      std::int64_t since_ns = 0;
    } rewind;
    Instant rewind_until;      // one without an answer may still happen
    std::uint64_t hidden = 0;  // deliveries that closed connections may have swallowed, per message
    std::vector<ConsumerRef> open;
    std::map<MessageRef, Copy> copies;
    std::map<MessageRef, Departure> departures;
    std::vector<WallTime> repeated_letters;  // their timestamps
    struct Rewound {
      std::int64_t since_ns;
      Instant until;  // It may take effect until then.
    };
    std::vector<Rewound> rewinds;
    bool limited = false;
    Limit key_slots, key_interval, max_running, interval;
    std::deque<Start> starts;  // the latest ones, as they have arrived
    struct KeyPause {
      MessageRef message;
      std::uint32_t run;
      Instant received, confirmed, until;
    };
    std::vector<KeyPause> key_pauses;
    std::set<std::string> retried_keys;
  };
  struct Held {
    MessageRef message = 0;
    Instant at;
    std::uint16_t attempts = 0;
    enum class Pending : std::uint8_t { none, fin, req } pending = Pending::none;
    Now sent;
    std::int64_t delay_ns = 0;
    std::uint64_t order = 0;
    std::uint32_t commands = 0;   // FINs and REQs sent since it arrived
    bool given_back = false;      // `attempts` is already one less than the delivery has shown.
    bool answered_early = false;  // a command for the delivery before this one may have been taken for this one
    bool elsewhere = false;       // the FIN went out while another connection held the message
  };
  struct Suspect {
    Instant at;
    std::string rule, text;
  };
  // The FINs of one connection for one message, until they are final.
  struct Fins {
    Instant first, last;
    std::uint32_t unrefused = 0;
    std::uint16_t attempts = 0;  // the highest that the connection has seen
    bool failed = false;
  };
  struct Consumer {
    ChannelRef channel = 0;
    std::int64_t lease_ns = 0;
    Now opened;
    Instant heard_at, closed_at = Instant::never();
    std::uint32_t run = 0;
    std::uint32_t rdy_bound = 0;
    bool open = true, doubtful = false;
    bool pulls = false, in_batch = false;
    Instant extended_until{};                       // Its lease lasts until then, if that is later than `lease_ns` says.
    bool saw_all = false;                           // It has ended, and no delivery to it was lost on its way.
    Instant cut_until{};                            // its network, not a removal, made it doubtful: frames may be late until then
    std::map<std::string, Held> held;               // by id
    std::map<std::string, Fins, std::less<>> fins;  // by id
    Instant fins_due = Instant::never();            // None is final before then.
    std::vector<Suspect> suspects;
  };
  struct RemovalRecord {
    Removal what;
    std::string topic, channel;
    Now sent;
    Instant until = Instant::never();  // It may take effect until then.
  };

  struct CancelRecord {
    MessageRef message;
    std::string channel;
    Instant sent;
    Instant until = Instant::never();  // It may take effect until then.
    bool in_doubt = true;              // It has neither an answer nor a refusal.
    bool refused = false;
    std::optional<Now> taken = {};         // Its answer has shown that the message was stored.
    std::vector<ChannelRef> doubted = {};  // It counts as one of their open FINs.
  };

  std::uint32_t topic_ref(std::string_view name);
  ChannelRef channel_ref(std::string_view topic, std::string_view name);
  void begin_channel(Channel& channel);
  ConsumerRef add_consumer(ChannelRef channel, std::int64_t lease_ns, Now now);
  void find(const char* rule, std::string text, Now now);
  void suspect(Consumer& consumer, const char* rule, std::string text, Now now);
  std::vector<ChannelRef> affected(const RemovalRecord& removal);
  void distrust(Channel& channel, Removal what, Instant until);
  void trust_again(Consumer& consumer, Now now);
  void doubt_rewound(Channel& channel, Instant until);
  void note_droppable(std::uint32_t topic);
  void doubt_unsynced(Now now);
  void doubt_cancelled(CancelRecord& cancel, ChannelRef channel);
  bool concerns(const CancelRecord& cancel, const Channel& channel) const;
  bool may_be_cancelled(const Channel& channel, MessageRef message) const;
  void check_cancelled(const Consumer& consumer, MessageRef message, Now now);
  std::uint64_t hidden_deliveries(std::int64_t age_ns, std::int64_t lease_ns) const;
  Instant expires(const Publish& publish, std::int64_t ttl_ns) const;
  bool may_have_expired(const Publish& publish, Instant now) const;
  void check_pause(const Consumer& consumer, MessageRef message, Now now);
  Copy* copy_with_id(const Consumer& consumer, std::string_view id);  // null: its Channel never delivered that id
  bool held_elsewhere(ConsumerRef ref, const std::string& id, const Held& held, Now now) const;
  void check_deadline(const Consumer& consumer, MessageRef message, Now now);
  bool lease_certain(const Consumer& consumer, const Held& held, Instant now) const;
  void save_leases(Now now);
  void take_credit(Consumer& consumer, Now now);
  MessageRef letter(const Channel& channel, MessageRef source, std::string_view id, std::int64_t timestamp_ns, Now now);
  void settle_fins(Consumer& consumer, Now now);
  void finish(Channel& channel, MessageRef message, std::uint16_t attempts, Now now);
  void add_letter(Channel& from, MessageRef source, WallTime stored, Now now);
  void charge_to_crash(Channel& from, MessageRef source, Letter& letter, Instant before, std::string_view what, Now now);
  void charge_letters(Channel& from, MessageRef source, Instant before, std::string_view what, Now now);
  std::uint64_t deliveries_at_most(const Channel& channel, MessageRef message, Instant until) const;
  bool has_cause(const Channel& channel, MessageRef message, Now at) const;
  void audit_causes(const Channel& channel, Now now);
  std::size_t further_lives(const Channel& channel, MessageRef message) const;
  bool untouched(const Channel& channel, MessageRef message) const;
  void check_identity(const Consumer& consumer, MessageRef ref, std::string_view id, std::int64_t timestamp_ns, Now now);
  void check_copy(ConsumerRef ref, MessageRef message, std::uint16_t attempts, Now now);
  void check_holders(ConsumerRef ref, MessageRef message, std::uint16_t attempts, Now now);
  bool owed(const Channel& channel, const Publish& publish) const;
  bool is_kept(const Channel& channel, MessageRef message) const;
  void audit_order(Now now);
  void audit_whole(const Channel& channel, Now now);
  void note_answer(ConsumerRef ref, std::string_view id, Now now);
  std::uint32_t run_at(Instant at) const;
  bool may_be_deleted_since(const Channel& channel, Instant since) const;
  bool may_be_replayed_since(const Channel& channel, Instant since) const;
  static bool handed_over_before(const Start& earlier, const Start& later);
  bool is_ahead_of(const Channel& channel, MessageRef first, MessageRef second) const;
  bool runs(const Start& start, Instant now) const;
  bool was_held_at(const Start& start, const Start& other, Instant now) const;
  void check_limits(ConsumerRef ref, MessageRef message, Now now);
  void check_order(const Channel& channel, const Start& start, Now now);
  void check_pace(const Channel& channel, const Start& start, const Limit& interval, std::string_view key, Now now);
  void check_running(const Channel& channel, const Start& start, const Limit& slots, std::string_view key, Now now);
  void check_key_pause(const Channel& channel, const Start& start, Now now);
  std::string describe(const Channel& channel, MessageRef message) const;

  Settings settings_;
  Totals totals_;
  std::vector<Finding> findings_;
  std::vector<Publish> publishes_;
  std::vector<Record> messages_;
  std::unordered_map<std::uint64_t, MessageRef> by_body_;
  std::unordered_map<std::string, MessageRef> by_id_;
  std::vector<Topic> topics_;
  std::vector<Channel> channels_;
  std::vector<Consumer> consumers_;
  std::vector<ConsumerRef> saved_leases_;  // by the latest stop
  std::vector<RemovalRecord> removals_;
  std::vector<CancelRecord> cancels_;
  std::uint32_t run_ = 0;
  Stop last_stop_ = Stop::clean;
  std::vector<RunEnd> run_ends_;
  std::optional<Instant> held_until_;
  Instant power_lost_{-1};
  Instant unsynced_from_{};  // relaxed modes: what was answered from then on is not durable if the power fails now
  std::int64_t jumps_ns_ = 0;
  std::uint64_t order_ = 0;
};

}  // namespace rq::ledger
