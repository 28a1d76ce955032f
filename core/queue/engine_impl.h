// The inside of the Engine, shared by its source files.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/queue/compaction.h"
#include "core/queue/dead_letters.h"
#include "core/queue/declared_sweep.h"
#include "core/queue/deferred_count.h"
#include "core/queue/management.h"
#include "core/queue/other_owners.h"
#include "core/queue/peeks.h"
#include "core/queue/scrub.h"
#include "core/queue/shared.h"
#include "core/queue/topic.h"
#include "core/queue/transfers.h"
#include "core/storage/opener.h"

namespace rq::queue {

struct Engine::Impl final : TopicBook {
  Impl(io::Host& host_ref, EngineOptions options_value)
      : host(host_ref),
        options(std::move(options_value)),
        shared(host_ref, options, options.write_handles_max),
        scrub(shared),
        dead_letters(shared, *this, options.dead_letters) {
    shared.dead_letters = &dead_letters;
    shared.transfers = &transfers;
    shared.compaction = &compaction;
  }

  io::Host& host;
  EngineOptions options;
  EngineState state = EngineState::closed;
  std::unique_ptr<storage::Opener> opener;
  io::FileId lock = io::FileId::none;
  storage::BrokerImage identity;
  Shared shared;
  Scrub scrub;
  DeadLetters dead_letters;
  TopicMap topics;
  Peeks peeks{shared, topics};
  Transfers transfers{shared, topics, *this};
  OtherOwners other_owners{shared, topics};
  DeclaredSweep sweep{shared, topics, *this};
  std::map<std::uint64_t, Topic*> by_owner;
  Compaction compaction{shared, by_owner};
  std::unique_ptr<Management> management;
  std::vector<Topic*> held_back;  // Topics that hold work back

  // Publish committers: Topics by last use, so that idle ones retire when a slot is wanted.
  std::set<std::pair<std::int64_t, std::uint64_t>> committers;
  std::map<std::uint64_t, std::int64_t> committer_use;

  struct StatsJob {
    WaiterId waiter;
    std::string topic = {}, channel = {};  // of them alone; empty: all
    std::vector<TopicStats> done = {};
    bool no_topics = false;      // the names of the registry are not asked for, its revision alone
    std::uint64_t revision = 0;  // to wait for
    bool begun = false;
    std::uint64_t begun_at = 0;  // the revision when it looked at its first Topic
    // Where it goes on in a later turn.
    std::string current = {};
    DeferredCount deferred = {};
  };
  static constexpr std::size_t kStatsLooksPerTurn = 8'192;  // at a Topic, a Channel or a message; for each queue
  struct StatsQueue {
    bool counts_deferred;
    std::deque<StatsJob> jobs = {};
    std::size_t looks = 0;  // in this turn
    // True if it stopped at its looks, and goes on in the next turn.
    bool end_turn() { return std::exchange(looks, 0) >= kStatsLooksPerTurn && !jobs.empty(); }
  };
  StatsQueue summaries{false}, statistics{true};
  bool stats_go_on = false;

  // Stop.
  std::vector<std::unique_ptr<storage::Script>> flushes;
  std::vector<Topic*> to_flush;
  std::unique_ptr<storage::Script> farewell;
  bool flush_failed = false;
  std::int64_t wall_offset = 0;
  Instant last_wall_look{};
  // Collection: the next tick, and where it goes on.
  Instant collect_at = Instant::never();
  bool collecting = false;  // The first tick has come.
  std::string collect_after;
  void collect(Now now);
  // Expiry: the next pass, and the Topics that are not settled yet while the Engine opens.
  Instant discard_at{};
  std::vector<Topic*> unsettled;
  void discard(Now now);
  void settle_opening(Now now);
  static bool held_too_long(const Consumer& consumer, MessageId message, Now now);
  Instant retry_at{};  // scripts without a file handle are tried again then

  Topic* find(std::string_view name) {
    const auto found = topics.find(name);
    return found == topics.end() ? nullptr : found->second.get();
  }
  Topic* live(std::string_view name) {
    Topic* topic = find(name);
    return topic != nullptr && topic->live() ? topic : nullptr;
  }
  Outcome check_creation(std::string_view name, bool by_client) const;
  Topic& create(std::string name);
  Topic* source_topic(std::string_view name) override { return live(name); }
  Topic* target_topic(std::string_view name, Code& why) override;
  // Hands an operation to the Topic, creating it when `create_missing`. Answers errors itself.
  void operate(std::string_view topic, Operation operation, bool create_missing, Now now);
  void request(std::string_view topic, Operation operation, Now now);
  void refuse(const Operation& operation, Code code, std::string detail = {});
  // Why a call is refused whatever its Topic holds; ok if it is not.
  Outcome check_call(std::string_view topic, std::optional<MessageId> tail, std::optional<std::uint64_t> tail_start = {}) const;
  bool take_committer(Topic* topic, Now now);
  bool retire_committer(Now now);
  void fault_now();
  void recovered();
  void take_advances(Now now);
  void run_topics(Now now);
  void serve_waiting(Now now);
  void trim_bodies();
  void remove_gone(Topic& topic, Now now);
  Code access_of(const Consumer& consumer, Now now) const {
    return shared.access.check(consumer.topic->name(), consumer.lane->channel().name(), now.wall);
  }
  void manage(Now now);
  void take_managed();
  void advance_stats(Now now);
  void advance_queue(StatsQueue& queue, Now now);
  bool advance_job(StatsQueue& queue, Now now);  // the first one; true when it is done
  void count_deferred(TopicStats& stats, Topic& topic, const DeferredCount& count, Now now);
  TopicStats topic_stats(Topic& topic, const StatsJob& job, Now now);
  void advance_stop();
  static void on_flushed(void* self, storage::Script& script);
};

}  // namespace rq::queue
