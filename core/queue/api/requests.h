// The arguments of the Engine's calls.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/delivery_policy.h"
#include "core/base/time.h"
#include "core/queue/channel/view.h"
#include "core/storage/format/unique_records.h"
#include "core/wire/shares.h"

namespace rq::queue {

enum class WaiterId : std::uint64_t { none = 0 };  // chosen by the caller

// A worker that pulls over HTTP has no connection to stand for it. Instead, its Channel has one watcher, which takes no message,
// and a lease for each receive.
enum class Role : std::uint8_t { connection, watcher, lease };

struct SubscribeOptions {
  std::int64_t message_timeout_ms = 60'000;  // all of a lease: frames do not wait in a buffer, so nothing is added for one
  std::uint32_t sample_rate = 0;             // percent; 0 = everything
  bool live_feed = false;  // a missing Topic is topic_not_found; finishes are neither counted nor answered by CommandDone
  bool via_proxy = false;
  Role role = Role::connection;
  bool creates_channel = true;      // and its Topic. Otherwise the Channel must exist, or be provisional.
  std::uint64_t rate_per_hour = 0;  // the limit that the consumer has set itself, for the statistics
  std::string user_agent{};         // of an NSQ client
};

// How the caller has named a publish and its jobs (topic/unique_ids.h).
struct PublishNames {
  std::vector<storage::UniqueHash> ids = {};  // none, or one for each message; all zeros for a message without a unique ID
  bool replaces = false;                      // only with one message, which has an ID
  storage::UniqueHash request = {};           // It covers the request ID and the content. Only a home heeds it.
};

enum class Admin : std::uint8_t {
  create_topic,
  delete_topic,
  empty_topic,
  pause_topic,
  unpause_topic,
  configure_topic,  // through configure()
  create_channel,
  delete_channel,
  empty_channel,
  pause_channel,
  unpause_channel,
  rewind_channel,  // through rewind()
};

struct RewindRequest {
  std::int64_t since_ms = 0;  // Unix ms; 0 for the oldest stored message
  bool create = false;        // A missing Channel is created there.
  bool dry_run = false;       // It only reports.
};

// What a managed operation does.
enum class ManagedAction : std::uint8_t { create, configure, pause, unpause, empty, remove, tombstone };
struct ManagedRequest {
  std::string operation_id;
  ManagedAction action = ManagedAction::create;
  bool on_channel = false;
  std::string topic, channel;
  bool require_idle = false;  // delete of a Channel: only without consumers and backlog
  std::uint64_t expected_revision = 0;
  std::optional<std::int64_t> tombstone_until_ms;  // Unix ms
  std::optional<DeliveryPolicy> policy;            // create (absent: RELIABLE) and configure of a Topic, nothing else
  std::optional<MessageId> tail = {};              // empty: newer messages stay
  // The Engine::start_id() at which the tail and the expected revision were read, if the caller knows it.
  std::optional<std::uint64_t> tail_start = {}, expected_start = {};
  bool sets_fence() const { return action == ManagedAction::remove || action == ManagedAction::tombstone; }
};
// The control plane's snapshot of all fences. At most kFencesMax of them.
struct FenceSnapshot {
  static constexpr std::size_t kFencesMax = 65'536;
  struct Channel {
    std::string topic, channel;
    std::int64_t until_ms = 0;
  };
  std::string revision;
  std::vector<std::pair<std::string, std::int64_t>> topics;  // until, Unix ms
  std::vector<Channel> channels;
};
enum class MessageState : std::uint8_t { waiting, in_flight, deferred };
inline constexpr const char* kMessageStates[] = {"waiting", "in_flight", "deferred"};
struct PeekRequest {
  enum class Scope : std::uint8_t {
    backlog,       // the unfinished messages of the Channel; without a Channel, those that no Channel holds
    log,           // every stored message of the Topic
    dead_letters,  // the letters of the Channel
    blocked_keys,  // its failed jobs whose key has no free slot; those with the most others behind them if there are too many
  };
  Scope scope = Scope::backlog;
  std::string topic = {}, channel = {};
  std::string via = {};  // as in TransferRequest
  std::optional<MessageState> state = {};
  std::optional<MessageId> id = {};
  Position from = 1;
  std::uint32_t limit = 20;      // messages
  std::uint32_t body_bytes = 0;  // the most of each body
  std::int64_t since_ms = 0;     // Unix ms; older messages are left out
  bool errors = false;           // Errors and keys are shown also without the bodies.
  bool strict = false;           // The Channel must exist, and must not share its dead-letter Topic.
  // A search among dead letters, as in letter_search.h.
  std::string error_part = {};
  std::optional<std::uint64_t> error_group = {};
  bool counts = false;                           // It goes on behind the page, and counts all that match.
  std::optional<MessageId> tail = {};            // Newer messages are left out.
  std::optional<std::uint64_t> tail_start = {};  // as in ManagedRequest

  bool filters_errors() const { return !error_part.empty() || error_group; }
};
// `topic` and `channel` name the Channel whose dead letters are meant, never the dead-letter Topic.
struct TransferRequest {
  enum class Kind : std::uint8_t { redrive, purge, move };
  Kind kind = Kind::redrive;
  std::string topic = {}, channel = {};
  std::string via = {};                          // the Channel of the dead-letter Topic that holds the letters, if it has any
  std::optional<MessageId> tail = {};            // newer letters stay; the default is Engine::tail()
  std::uint64_t limit = 10'000;                  // letters that a redrive moves; at least 1
  std::vector<MessageId> ids = {};               // of the message to move, or of the only letters to redrive or purge
  std::optional<std::uint64_t> tail_start = {};  // as in ManagedRequest
  bool with_refused = false;                     // A purge also discards the messages whose move is refused.
  bool blocking = false;                         // A move takes only a job that holds a slot of its key, and lets that key go on.
  bool disk_pressure = false;                    // A move is then refused, unless it helps to free a log.
  // Takes only what a strict peek lists: no message whose move is refused, and no letter by the id of its original.
  bool strict = false;
};
struct CancelRequest {
  std::string topic = {}, channel = {};  // Without a Channel, it concerns all.
  std::vector<MessageId> ids = {};       // none twice
  storage::UniqueHash unique_id = {};    // instead of the ids
};
// How many bytes of copies the latest reading of the volume allows until the next one.
struct VolumeRoom {
  bool known = true;                      // No automatic move begins before the first reading.
  std::uint64_t move_bytes = UINT64_MAX;  // for automatic moves
  std::uint64_t redrive_bytes = UINT64_MAX;
  std::uint64_t utmost_bytes = UINT64_MAX;  // for every copy, also for the moves that may exceed `move_bytes`
};
// What discovery says about the Topics of all Brokers. A setting is present only if every owner that counts has the same.
struct AgreedSettings {
  std::optional<DeliveryPolicy> policy;
  std::optional<bool> paused;
  bool operator==(const AgreedSettings&) const = default;
};
struct ListedTopic {
  std::string name;
  std::vector<std::string> channels;  // durable ones, by name
  AgreedSettings settings;
  bool pause_pending = false;                         // no owner has decided on the Topic's pause
  std::vector<std::string> paused_channels{};         // by every owner that has decided; sorted
  std::vector<std::string> pause_pending_channels{};  // no owner has decided; sorted
  std::vector<std::string> absent_channels{};         // Only Brokers that are away had these; sorted.
  std::vector<wire::Share> shares{};
};
struct OwnersAnswer {
  bool complete = false;                   // it covers every Broker
  Instant dated{};                         // no Broker was polled earlier
  std::vector<ListedTopic> topics;         // by name
  std::optional<std::uint64_t> brokers{};  // as in wire::Owners
};

}  // namespace rq::queue
