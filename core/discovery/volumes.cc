#include "core/discovery/volumes.h"

#include <utility>

namespace rq::discovery {

bool Volumes::observe(const std::string& endpoint) {
  const wire::Producer& broker = catalog_.producer_at(endpoint);
  if (lives_.size() >= kBrokersMax && !lives_.contains(broker)) return false;
  const wire::RegistryHead& head = catalog_.head_at(endpoint);
  Life& life = lives_[broker];
  // Two running Brokers with one identity, as after a copied configuration, would look like restarts of each other.
  if (life.endpoint != endpoint && catalog_.knows(life.endpoint) && catalog_.head_at(life.endpoint).start_id == life.start_id)
    return false;
  const bool restarted = std::exchange(life.start_id, head.start_id) != head.start_id;
  if (restarted) life.returned_empty = head.new_data && life.has_data;
  life.endpoint = endpoint;
  life.has_data = !head.drained && catalog_.has_durable_topic(endpoint);
  return restarted && life.returned_empty;
}

std::string_view Volumes::empty_start(std::string_view endpoint) const {
  const auto at = catalog_.knows(endpoint) ? lives_.find(catalog_.producer_at(endpoint)) : lives_.end();
  return at != lives_.end() && at->second.returned_empty ? at->second.start_id : std::string_view();
}

void Volumes::forget_absent() {
  std::erase_if(lives_, [this](const auto& entry) {
    const std::string& endpoint = entry.second.endpoint;
    return !catalog_.knows(endpoint) || catalog_.producer_at(endpoint) != entry.first;
  });
}

}  // namespace rq::discovery
