// What an API server keeps: objects by kind, namespace and name, under one count of changes, and what it does to them for each
// verb.
//
//  I1 Every change has its own version, larger than all before; a write that changes nothing makes none.
//  I2 The state at each version from oldest() on can still be listed and watched from.
//  I3 An object is written only as its kind allows (rules.h), and has the defaults of its kind (defaults.h).
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "core/base/time.h"
#include "sim/kube/admission.h"
#include "sim/kube/fields.h"
#include "sim/kube/kinds.h"

namespace rq::sim {

struct Place {
  const Kind* kind = nullptr;
  std::string name_space, name;
  auto key() const { return std::tie(kind, name_space, name); }  // kinds are rows of one table, so their addresses have its order
  bool operator<(const Place& other) const { return key() < other.key(); }
  bool operator==(const Place& other) const { return key() == other.key(); }
};

struct Outcome {
  int status = 200;
  kube::Json body;  // the object, or a Status
};
Outcome refusal(int status, std::string_view reason, std::string_view message);

using Object = std::shared_ptr<const kube::Json>;
struct Change {
  std::uint64_t version;
  Place place;
  Object before, after;  // null: it was not there, or is gone
};

class Store {
 public:
  static constexpr std::size_t kChangesMax = 1'000;  // then the older half is forgotten

  Store();  // with the namespace "default"

  struct Write {
    std::string manager = "unknown";
    std::string subresource{};  // "status"; "binding" gives a Pod its node
    WallTime now{};
    bool keeps_status = false;  // of a new object, which then stands for one that an earlier release has left
  };
  Outcome get(const Place& place) const;
  Outcome get_at(std::uint64_t version, const Place& place) const;
  Outcome create(const Place& place, kube::Json object, const Write& write);
  Outcome replace(const Place& place, kube::Json object, const Write& write);
  Outcome merge(const Place& place, const kube::Json& patch, const Write& write);
  Outcome apply(const Place& place, const kube::Json& wanted, const Write& write);
  // Of a Pod that has a node: marked, until its kubelet removes it with a grace of 0.
  Outcome remove(const Place& place, const kube::Json& options, const Write& write);

  // A deletion that a PodDisruptionBudget may forbid.
  Outcome evict(const Place& pod, const kube::Json& eviction, const Write& write);

  Object find(const Place& place) const;                                              // null: there is none
  std::vector<Object> all(const Kind& kind, std::string_view name_space = {}) const;  // without a namespace: of all
  std::function<void(const Change&)> on_change;                                       // after it is made
  std::vector<std::string> unknown_members;  // of a RustQueue's spec: its definition is older than them, and drops them
  std::string refuses_pods;                  // no Pod is made while it says why, such as "exceeded quota: small"
  bool refuses_balancers = false;            // A quota lets no further Service have the type LoadBalancer.
  int refuses_traffic_distribution = 0;      // with this status: 500 if the server lacks the field, 422 if it lacks the value
  Admission admission;
  bool accounts_needed = false;  // a Pod is refused whose ServiceAccount is not there

  std::uint64_t version() const { return version_; }
  std::uint64_t oldest() const { return oldest_; }
  void forget(std::uint64_t before);  // versions; the latest one stays
  std::map<Place, Object> state_at(std::uint64_t version, const Kind& kind) const;
  const std::deque<Change>& changes() const { return changes_; }  // from oldest() + 1 on

 private:
  struct Stored {
    Object object;
    FieldOwners owners;
  };
  Outcome missing(const Place& place) const;
  void complete(const Kind& kind, kube::Json& object) const;
  std::optional<Outcome> refuse_pod(const Place& place, const kube::Json& object) const;
  std::optional<Outcome> refuse_service(const Place& place, const kube::Json& object) const;
  std::optional<Outcome> refuse_names(const Place& place, const kube::Json& object) const;
  Outcome update(const Place& place, Stored& stored, kube::Json wanted, const Write& write, bool applies);
  Outcome commit(const Place& place, const FieldOwners& owners, kube::Json object, int status);
  void note(const Place& place, Object before, Object after);
  Outcome drop(const Place& place, Outcome answer);

  std::map<Place, Stored> objects_;
  std::deque<Change> changes_;
  std::uint64_t version_ = 100, oldest_ = 100, uids_ = 0;
};

}  // namespace rq::sim
