// All that the operator watches in its namespace, and what of it one cluster's pass looks at.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/kube/informer.h"
#include "core/operator/objects/observation.h"

namespace rq::op {

class Cache {
 public:
  // Without the whole cluster nothing outside the namespace is asked for.
  Cache(kube::Client& client, const std::string& name_space, bool whole_cluster, const Definitions& definitions);
  Cache(const Cache&) = delete;

  void start(Now now);
  void stop();
  bool take(kube::Event& event);  // false: it belongs to somebody else
  bool known() const;             // everything was listed
  std::string trouble() const;    // why not, or why nothing new comes

  // Secrets are watched one by one: nobody else's are read. know_secret() is false until it is known whether this one is there.
  bool know_secret(const std::string& name, Now now);
  void keep_secrets(std::vector<std::string> names);  // and those of Pods; of all others the watch ends

  const std::map<std::string, Json>& queues() const { return queues_.objects(); }
  const Json* child(const kube::Resource& resource, const std::string& name) const;  // of children_of(); null: there is none
  void learn(const kube::Resource& resource, Json object);                           // from the answer to a write
  void forget(const kube::Resource& resource, const std::string& name, std::string_view uid);
  std::uint64_t queue_changes() const { return queues_.changes(); }
  std::uint64_t pod_changes() const { return pods_.changes(); }
  std::uint64_t topic_source_changes() const { return topic_sources_.changes(); }

  // `queue` has to outlive it. Brokers' answers, tokens and the rest are for the caller.
  Observation look_at(const Json& queue) const;

 private:
  kube::Informer* find(const kube::Resource& resource, const std::string& name);
  void look_at_nodes(Observation& out) const;

  kube::Client& client_;
  const std::string name_space_;
  const bool whole_cluster_;
  const Definitions& definitions_;  // read by somebody else
  kube::Informer queues_, pods_, claims_, nodes_, classes_, volumes_, topic_sources_;
  std::array<kube::Informer, 10> children_;
  std::vector<kube::Informer*> watched_;  // of these, all that are
  std::map<std::string, std::unique_ptr<kube::Informer>> secrets_;
};

// The objects of a cluster that are looked at by name.
std::vector<std::pair<kube::Resource, std::string>> children_of(std::string_view queue);

}  // namespace rq::op
