#include "core/queue/channel/batch_leases.h"

#include <algorithm>
#include <iterator>

#include "core/base/check.h"

namespace rq::queue {
namespace {
static_assert(Channel::kBatchMax <= 64, "a bit for each");
std::uint64_t lowest_bits(std::size_t count) { return ~std::uint64_t{0} >> (64 - count); }
std::uint64_t count_of(std::uint64_t bits) { return static_cast<std::uint64_t>(std::popcount(bits)); }
}  // namespace

// --- lookup

std::optional<std::size_t> BatchLeases::Batch::index_of(MessageId id) const {
  std::size_t index = id - messages.front().id;
  if (index >= messages.size() || messages[index].id != id) {  // other Topics took ids in between
    const auto at = std::partition_point(messages.begin(), messages.end(), [id](const Message& each) { return each.id < id; });
    index = static_cast<std::size_t>(at - messages.begin());
  }
  if (!holds(index) || messages[index].id != id) return std::nullopt;
  return index;
}

BatchLeases::Batches::iterator BatchLeases::around(MessageId id) {
  const auto after = batches_.upper_bound(Id{id});
  return after == batches_.begin() ? batches_.end() : std::prev(after);
}

std::optional<Instant> BatchLeases::deadline_of(MessageId id) {
  const auto at = around(id);
  if (at == batches_.end() || !at->second.index_of(id)) return std::nullopt;
  return at->second.deadline();
}

bool BatchLeases::contains(Position position) const {
  const auto after = batches_.upper_bound(First{position, 0});
  if (after == batches_.begin()) return false;
  const auto& [first, batch] = *std::prev(after);
  return batch.holds(position - first.position);
}

Channel::Standing BatchLeases::standing(Position position) const {
  if (!contains(position)) return {};
  const Batch& batch = std::prev(batches_.upper_bound(First{position, 0}))->second;
  return {.attempts = 1, .holder = batch.owner, .lease_end = batch.deadline()};
}

std::optional<Position> BatchLeases::lowest() const {
  if (batches_.empty()) return std::nullopt;
  const auto& [first, batch] = *batches_.begin();
  return first.position + static_cast<Position>(std::countr_zero(batch.held));
}

std::uint64_t BatchLeases::held_by(ConsumerId owner) const {
  std::uint64_t count = 0;
  for (const auto& [first, batch] : batches_) count += batch.owner == owner ? count_of(batch.held) : 0;
  return count;
}

// --- the usual life of a batch

void BatchLeases::add(std::span<const Reservation> reserved, ConsumerId owner, Instant now, std::int64_t lease_ns) {
  RQ_CHECK(!reserved.empty() && reserved.size() <= Channel::kBatchMax && reserved.front().message.id > highest_id());
  const Reservation& first = reserved.front();
  Batch& batch = batches_.try_emplace(batches_.end(), First{first.message.position, first.message.id})->second;
  batch.owner = owner;
  batch.first_token = first.token;
  batch.delivered = now;
  batch.lease_ns = lease_ns;
  batch.held = lowest_bits(reserved.size());
  batch.messages.resize(reserved.size());
  std::transform(reserved.begin(), reserved.end(), batch.messages.begin(), [](const Reservation& each) {
    return Message{each.message.id, each.message.timestamp_ns};
  });
  deadlines_.arm(batch, now + lease_ns, lease_ns);
  in_flight_ += reserved.size();
}

std::size_t BatchLeases::renew(const Reservation& first, Instant now, std::int64_t max_timeout_ns) {
  const auto at = around(first.message.id);
  if (at == batches_.end()) return 0;
  Batch& batch = at->second;
  if (batch.first_token != first.token || batch.held != lowest_bits(batch.messages.size())) return 0;
  deadlines_.disarm(batch);
  deadlines_.arm(batch, std::min(now + batch.lease_ns, batch.delivered + max_timeout_ns), batch.lease_ns);
  return batch.messages.size();
}

std::optional<storage::Range> BatchLeases::finish(ConsumerId owner, std::span<const MessageId> ids) {
  const auto at = around(ids.front());
  if (at == batches_.end() || at->second.owner != owner) return std::nullopt;
  const Batch& batch = at->second;
  const std::optional<std::size_t> index = batch.index_of(ids.front());
  if (!index) return std::nullopt;
  const std::size_t most = std::min(ids.size(), static_cast<std::size_t>(std::countr_one(batch.held >> *index)));
  std::size_t count = 1;
  while (count < most && ids[count] == ids.front() + count && ids[count] == batch.messages[*index + count].id) ++count;
  const Position position = at->first.position + *index;
  let_go(at, lowest_bits(count) << *index);
  return storage::Range{position, position + count - 1};
}

void BatchLeases::let_go(Batches::iterator at, std::uint64_t bits) {
  in_flight_ -= count_of(bits);
  at->second.held &= ~bits;
  if (at->second.held != 0) return;
  deadlines_.disarm(at->second);
  batches_.erase(at);
}

// --- handing to Outstanding

Outstanding::Entry& BatchLeases::make_entry(Batches::iterator at, std::size_t index) {
  const auto& [first, batch] = *at;
  const Message& message = batch.messages[index];
  return singles_.take_fresh({.position = first.position + index, .id = message.id, .timestamp_ns = message.timestamp_ns},
                             batch.first_token + index, batch.owner, batch.delivered, batch.deadline(), batch.lease_ns);
}

Outstanding::Entry* BatchLeases::single_out(MessageId id) {
  const auto at = around(id);
  if (at == batches_.end()) return nullptr;
  const std::optional<std::size_t> index = at->second.index_of(id);
  if (!index) return nullptr;
  Outstanding::Entry& entry = make_entry(at, *index);
  let_go(at, std::uint64_t{1} << *index);
  return &entry;
}

void BatchLeases::single_out_all(Batches::iterator at) {
  for (std::size_t index = 0; index < at->second.messages.size(); ++index)
    if (at->second.holds(index)) make_entry(at, index);
  let_go(at, at->second.held);
}

void BatchLeases::single_out_through(Position through) {
  while (!batches_.empty() && batches_.begin()->first.position <= through) single_out_all(batches_.begin());
}

void BatchLeases::single_out_overdue(Instant now) {
  while (!deadlines_.empty() && deadlines_.earliest() <= now) single_out_all(around(deadlines_.first()->messages.front().id));
}

void BatchLeases::check_invariants() const {
  std::uint64_t held = 0;
  First last{0, 0};
  for (const auto& [first, batch] : batches_) {
    RQ_CHECK(first.position > last.position && first.id == batch.messages.front().id);
    for (const Message& message : batch.messages) {
      RQ_CHECK(message.id > last.id);
      last.id = message.id;
    }
    last.position = first.position + batch.messages.size() - 1;
    RQ_CHECK(batch.armed() && batch.held != 0 && batch.held <= lowest_bits(batch.messages.size()));
    held += count_of(batch.held);
  }
  RQ_CHECK(held == in_flight_ && deadlines_.size() == batches_.size());
  deadlines_.check_invariants();
}

}  // namespace rq::queue
