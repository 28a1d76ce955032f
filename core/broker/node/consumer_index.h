// Which machine of a table (core/io/slot_table.h) consumes as whom: what SessionTable and LiveFeeds need to route what the engine
// says of a consumer. A Machine has consumer().
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <vector>

#include "core/io/slot_table.h"
#include "core/queue/api/engine.h"

namespace rq::broker {

template <class Machine>
class ConsumerIndex {
 public:
  explicit ConsumerIndex(const io::SlotTable<Machine>& table) : table_(table) {}
  ConsumerIndex(const ConsumerIndex&) = delete;

  bool empty() const { return slots_.empty(); }
  Machine* find(queue::ConsumerId consumer) const {
    const auto found = slots_.find(static_cast<std::uint64_t>(consumer));
    if (found == slots_.end()) return nullptr;
    Machine* machine = table_.at(found->second);
    return machine != nullptr && machine->consumer() == consumer ? machine : nullptr;
  }

  // Without a look at the machine, which may not be in the cache. It may have ceased to be that consumer in this turn.
  const Machine* last_known(queue::ConsumerId consumer) const {
    const auto found = slots_.find(static_cast<std::uint64_t>(consumer));
    return found == slots_.end() ? nullptr : table_.at(found->second);
  }

  // After a subscription was answered: its consumer leads here from now on, if it has one.
  void add(std::uint32_t slot) {
    const queue::ConsumerId consumer = table_.at(slot)->consumer();
    if (consumer == queue::ConsumerId::none) return;
    if (slot >= of_slot_.size()) of_slot_.resize(slot + 1, queue::ConsumerId::none);
    slots_.emplace(static_cast<std::uint64_t>(consumer), slot);
    of_slot_[slot] = consumer;
  }
  // At the end of a turn: forgets a consumer that its machine no longer is.
  void flushed(std::uint32_t slot, const Machine& machine) {
    if (slot >= of_slot_.size() || of_slot_[slot] == machine.consumer()) return;
    slots_.erase(static_cast<std::uint64_t>(of_slot_[slot]));
    of_slot_[slot] = queue::ConsumerId::none;
  }

 private:
  const io::SlotTable<Machine>& table_;
  boost::unordered_flat_map<std::uint64_t, std::uint32_t> slots_;  // by consumer
  std::vector<queue::ConsumerId> of_slot_;                         // what slots_ holds for each
};

// Deliveries and changes of policies in the order in which the engine made them.
template <class Deliver, class Change>
void in_order(const queue::Events& events, Deliver&& deliver, Change&& change) {
  std::size_t changes = 0;
  const auto catch_up = [&](std::size_t deliveries) {
    for (; changes < events.policy_changes.size() && events.policy_changes[changes].deliveries <= deliveries; ++changes)
      change(events.policy_changes[changes].consumer);
  };
  for (std::size_t i = 0; i < events.deliveries.size(); ++i) {
    catch_up(i);
    deliver(events.deliveries[i]);
  }
  catch_up(events.deliveries.size());
}

}  // namespace rq::broker
