// The one owner of the Broker's Topics. It creates, finds and removes them, and hands operations to them.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/queue/topic/topic.h"

namespace rq::queue {

class TopicTable {
 public:
  // `without_manifest` names the folders that wait for salvage.
  TopicTable(Shared& shared, std::vector<std::string>& without_manifest) : shared_(shared), without_manifest_(without_manifest) {}
  void listen(Listeners listeners) { listeners_ = listeners; }

  // Each is null if there is no such Topic. A pointer is valid until the Topics advance again.
  Topic* find(std::string_view name) const;
  Topic* find(TopicId id) const;
  Topic* live(std::string_view name) const;
  Topic& at(TopicId id) const { return *by_id_.at(id); }

  // The order is that of the names.
  std::size_t size() const { return by_name_.size(); }
  auto begin() const { return by_name_.begin(); }
  auto end() const { return by_name_.end(); }
  auto lower_bound(std::string_view name) const { return by_name_.lower_bound(name); }
  auto upper_bound(std::string_view name) const { return by_name_.upper_bound(name); }

  Topic& add_recovered(storage::TopicImage image);
  Outcome check_creation(std::string_view name, bool by_client) const;
  Topic& create(std::string name);
  // The Topic for one of the Broker's own publishes, created if it is missing. Null with the reason if it is closed to them.
  Topic* target(std::string_view name, Code& why);
  // Creates the Topic if the operation asks for that, and answers errors itself.
  void operate(std::string_view name, Operation operation, Now now);
  // The operations that came after the deletion go to a new Topic of the same name.
  void remove_gone(Topic& topic, Now now);

 private:
  Topic& add(std::unique_ptr<Topic> topic);

  Shared& shared_;
  std::vector<std::string>& without_manifest_;
  Listeners listeners_;
  std::map<std::string, std::unique_ptr<Topic>, std::less<>> by_name_;
  boost::unordered_flat_map<std::string_view, Topic*> by_hashed_name_;  // Each publish looks here.
  boost::unordered_flat_map<TopicId, Topic*> by_id_;
  std::set<TopicId> in_memory_;  // They are counted apart from the Topics with files.
};

}  // namespace rq::queue
