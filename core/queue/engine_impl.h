// The inside of the Engine, shared by its source files.
#pragma once

#include <array>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/queue/jobs/administration.h"
#include "core/queue/jobs/cancels.h"
#include "core/queue/jobs/collection_ticks.h"
#include "core/queue/jobs/compaction.h"
#include "core/queue/jobs/dead_letters.h"
#include "core/queue/jobs/declared_sweep.h"
#include "core/queue/jobs/finds.h"
#include "core/queue/jobs/following_marker.h"
#include "core/queue/jobs/history_file.h"
#include "core/queue/jobs/management.h"
#include "core/queue/jobs/other_owners.h"
#include "core/queue/jobs/owners_file.h"
#include "core/queue/jobs/peeks.h"
#include "core/queue/jobs/permit_reviews.h"
#include "core/queue/jobs/saved_leases.h"
#include "core/queue/jobs/schedule_file.h"
#include "core/queue/jobs/scrub.h"
#include "core/queue/jobs/snapshots.h"
#include "core/queue/jobs/transfers.h"
#include "core/storage/opener/opener.h"

namespace rq::queue {

struct Engine::Impl {
  Impl(io::Host& host_ref, EngineOptions options_value) : host(host_ref), options(std::move(options_value)) {
    topics.listen({&dead_letters, &compaction, &letter_log});
  }

  io::Host& host;
  EngineOptions options;
  io::FileId lock = io::FileId::none;
  storage::BrokerImage identity;
  Shared shared{host, options, options.write_handles_max};
  std::unique_ptr<storage::Opener> opener;  // It is destroyed first, because its scripts may wait for the reserve in `shared`.
  TopicTable topics{shared, identity.without_manifest};
  OtherOwners other_owners{shared, topics};

  DeclaredSweep sweep{shared, topics};
  RecentOrigins origins{shared};
  RecentErrors errors{shared};
  LetterLog letter_log{shared, topics, origins, errors};
  Finds finds{shared, topics, letter_log};
  DeadLetters dead_letters{shared, topics, letter_log};
  HistoryFile histories{shared, topics};
  ScheduleFile schedules{shared};
  PermitReviews permit_reviews{shared, topics};
  FollowingMarker following{shared};
  OwnersFile owners_file{shared, topics};
  SavedLeases leases{shared, topics};
  Peeks peeks{shared, topics, letter_log};
  Transfers transfers{shared, topics, letter_log};
  Cancels cancels{shared, topics, letter_log, transfers};
  Compaction compaction{shared, topics};
  Scrub scrub{shared, topics, compaction};
  Snapshots summaries{shared, topics, other_owners, false}, statistics{shared, topics, other_owners, true};
  Management management{shared, topics, statistics};
  Administration administration{shared, topics};
  // Only Engine::advance names them again, since their order in a turn matters.
  const std::array<Job*, 21> jobs{&origins,      &errors,     &cancels,        &finds,      &histories, &sweep,
                                  &dead_letters, &peeks,      &transfers,      &compaction, &scrub,     &summaries,
                                  &statistics,   &management, &administration, &leases,     &following, &owners_file,
                                  &letter_log,   &schedules,  &permit_reviews};

  // --- calls
  bool well_formed(std::string_view topic, const Operation& operation);  // Otherwise it has been refused.
  void request(std::string_view topic, Operation operation, Now now);
  void refuse(const Operation& operation, Code code, std::string detail = {}) {
    operation.answer(shared.events, {code, std::move(detail)});
  }
  // Why a call is refused whatever its Topic holds; ok if it is not.
  Outcome check_call(std::string_view topic, std::optional<MessageId> tail, std::optional<std::uint64_t> tail_start = {}) const;
  Outcome check_new_channel(std::string_view topic, std::string_view channel, Now now) const;  // for a SUB or a receive
  Code access_of(const Consumer& consumer, Now now) const {
    return shared.access.check(consumer.lane->topic().name(), consumer.lane->channel().name(), now.wall);
  }
  static bool held_too_long(const Consumer& consumer, MessageId message, Now now);
  Code check_command(ConsumerId consumer, MessageId message, Now now) const;  // ok: its Channel decides
  bool has_worker_for(const Topic* topic);
  bool retire_worker(Instant used_until);

  // --- the start
  std::vector<TopicId> unsettled;  // They may still have expired messages.
  void recovered();
  void settle_opening(Now now);

  // --- the turn
  std::int64_t wall_offset = 0;
  Instant last_wall_look{};
  Instant retry_at{};  // Scripts without a file handle are tried again then.
  void take_advances(Now now);
  void run_topics(Now now);
  void serve_waiting(Now now);
  void trim_bodies();
  void fault_now();

  // --- the ticks of collection and expiry
  CollectionTicks collection{shared, topics, other_owners, compaction};
  Instant discard_at{};
  void collect(Now now);
  void discard(Now now);

  // --- the stop
  std::vector<std::unique_ptr<storage::Script>> flushes;
  std::vector<TopicId> to_flush;
  std::unique_ptr<storage::Script> farewell;
  void advance_stop();
  static void on_flushed(void* self, storage::Script& script);
};

}  // namespace rq::queue
