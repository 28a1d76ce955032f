// The unique IDs of a Topic's jobs, and the request IDs of its latest publishes. It decides which messages of a publish are
// stored, and what the caller is told about the others.
//
//  I1 An ID is taken while a durable Channel has yet to finish its job, and for unique_seconds after the publish. Meanwhile, a
//     message with that ID is stored only if it replaces the job.
//  I2 For five minutes, a request that has stored something gets the same response again, and stores nothing more.
//  I3 A publish is decided once, when its turn comes. So no limit refuses the repeat of something that is stored.
//  I4 All Topics share limits.node_unique_bytes. At that limit a new ID is refused, and none that is taken is forgotten. Request
//     IDs are recorded only in its first half.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/queue/node/shared.h"
#include "core/storage/format/unique_table.h"

namespace rq::queue {

struct Publish;

// What becomes of a publish that has unique IDs or a request ID.
struct Naming {
  explicit Naming(PublishNames given) : names(std::move(given)) {}

  PublishNames names;
  bool decided = false;
  // The response. Until the publish is appended, a job that it stores has its index among the stored ones instead of an id.
  PublishDone done{};
  Position named_through = 0;  // No job that the response names lies behind this, unless the publish itself stores it.
  std::size_t new_ids = 0;     // that need memory
  bool records_request = false;
  std::optional<MessageMeta> replaced{};  // It has only its position and its id until `found_replaced`.
  bool found_replaced = false;
};

class UniqueIds {
 public:
  static constexpr std::uint64_t kRequestSeconds = 300;

  UniqueIds(Shared& shared, Topic& topic) : shared_(shared), topic_(topic) {}
  ~UniqueIds() { load({}); }
  UniqueIds(const UniqueIds&) = delete;
  UniqueIds& operator=(const UniqueIds&) = delete;

  void load(storage::UniqueTable table);
  const storage::UniqueTable& table() const { return table_; }

  // --- a publish, in this order
  void decide(Publish& request, Now now);  // It leaves only the bodies that are to be stored, and adds the record's bytes.
  Outcome refusal(const Naming& naming, Now now);
  // Its jobs get their ids. Returns the payload of its noop record, which is empty if it needs none.
  std::string take(Naming& naming, MessageId first_id, Position first_position, Now now);

  // The ID no longer names this job. That is durable once UniqueLog::durable() reaches the result.
  std::uint64_t free(const storage::UniqueHash& unique_id, MessageId job);

  void review(Now now);
  void forget_all_free(Now now) { sweep(table_.size(), now); }
  void add_stats(wire::DeclaredFigures& figures) const;

 private:
  bool repeat_response(Naming& naming, Now now) const;
  void sort_out_duplicates(Publish& request, Now now);
  void leave_out(PublishDone& done, Slice body) const;
  std::uint64_t window_seconds();
  bool is_taken(const storage::UniqueEntry& entry, Now now);
  bool may_forget(const storage::UniqueEntry& entry, Now now);
  void sweep(std::size_t steps, Now now);
  void charge();

  Shared& shared_;
  Topic& topic_;
  storage::UniqueTable table_;
  std::uint64_t charged_bytes_ = 0;
  std::size_t sweep_at_ = 0;
  std::uint64_t window_seconds_ = 0;  // the latest that was declared
  std::uint64_t duplicates_ = 0;
};

Outcome lacks_unique_seconds(std::string_view topic);
Outcome away_from_home(std::uint64_t home);
// The job that a unique ID names, also if it has become free since. A former home still knows its IDs. `topic` may be null.
std::expected<MessageId, Outcome> job_named(const Shared& shared, std::string_view topic_name, const Topic* topic,
                                            const storage::UniqueHash& unique_id);

}  // namespace rq::queue
