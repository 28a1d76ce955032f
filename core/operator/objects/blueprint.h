// What the objects of one cluster are made from, and what they have in common.
#pragma once

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/operator/objects/cutover.h"
#include "core/operator/objects/names.h"
#include "core/operator/schema/json_text.h"
#include "core/operator/schema/spec.h"

namespace rq::op {

using Object = boost::json::object;
using Array = boost::json::array;

struct Blueprint {
  Spec spec;  // adjusted
  std::string queue, name_space, uid;
  std::string image;                    // that its Pods get
  std::string secret;                   // with the tokens
  bool uses_publish_token = false;      // of that Secret
  std::set<std::string> older_secrets;  // that Brokers mount until they are replaced
  std::string config;                   // of the Brokers
  std::optional<std::string> topics;    // their topics file, if they read one
  std::string topic_sources;            // the record that goes with that file; empty: none
  bool needs_time_zones = false;        // for that file
  Array variables;                      // of the Brokers, from spec.brokerConfig
  Array defaults;                       // more of them, which are no part of the revision (installation.h)
  bool admits_all_namespaces = false;   // although the spec doesn't say so
  bool has_had_brokers = false;         // whose level the status tells, if the StatefulSet is gone
  std::int64_t shutdown_seconds = 0;    // that `variables` give a Broker; 0 without them
  bool adopts_level = false;            // Its Brokers open data of a higher level (storage_level.h).
  std::int64_t new_data_level = 0;      // They create data at this level, if `config` has a lower one.
  Object level_annotations;             // of the StatefulSet
  // `config` at the lower levels with which Brokers started before the queue adopted theirs. The revision is that of the first.
  std::vector<std::string> configs_before_adoption;
  std::string revision, inputs;
  std::int64_t brokers = 0;             // replicas
  std::string claim_size, claim_class;  // of a new Broker's volume; no class: the default one
  bool proxy_has_ca = false;            // in its own Secret
  Topology topology;                    // where the Kodo cutover stands

  bool under_kodo() const { return spec.kodo.enabled || topology.profile; }
  bool proxy_serves_https() const { return !spec.proxy_tls_secret.empty() && !under_kodo(); }
};

// apiVersion, kind and metadata: the name, the labels of a component, and the RustQueue as its owner.
Object head_of(const Blueprint& from, std::string_view api_version, std::string_view kind, std::string_view name,
               std::string_view component);
Object owner_of(std::string_view queue, std::string_view uid);
Object labels_of(std::string_view queue, std::string_view component);

Object variable(std::string_view name, std::string_view value);
Object field_variable(std::string_view name, std::string_view path);  // of the Pod itself
Object probe_of(std::string_view path, std::string_view port, std::int64_t period_seconds, std::int64_t failures);
Object container_security();

// The template of a component's Pods from the container and the rest of their specification, with what the user adds to it.
Object pod_template(const Blueprint& from, std::string_view component, Object labels, const PodSettings& settings,
                    Object container, Object pod);

// A Service in front of a component's Pods. `ports`: name and number, at which the Pods have them, too.
struct Port {
  std::string_view name;
  std::int64_t number;
};
inline constexpr Port kProxyHttps{"https", 4152};
Object service_of(const Blueprint& from, std::string_view name, std::string_view component, const std::vector<Port>& ports,
                  bool headless);

// ---- the objects: core/operator/*_objects.cc

Object config_map(const Blueprint& from, std::string_view leaving = {});
Object broker_set(const Blueprint& from);
// It does not count the Broker `emptied`. While the Pod `rival` would take a freed Node, it lets no ready Broker go.
Object broker_budget(const Blueprint& from, std::string_view emptied = {}, std::string_view rival = {});
std::string_view excluded_from(const kube::Json& budget);  // `emptied`; empty: none
bool has_broker_budget(const Blueprint& from);

Object runtime_account(const Blueprint& from);
Object runtime_role(const Blueprint& from);
Object runtime_binding(const Blueprint& from);

Object discovery_labels(std::string_view queue, DiscoveryMode mode);
Object brokers_service(const Blueprint& from);
Object discovery_service(const Blueprint& from);
Object lookupd_service(const Blueprint& from);
Object proxy_service(const Blueprint& from);
inline constexpr std::string_view kTrafficDistribution = "trafficDistribution";  // of its spec; an older API server refuses it
Object external_service(const Blueprint& from);

Object broker_policy(const Blueprint& from);
Object internal_policy(const Blueprint& from);
Object all_namespaces_policy(const Blueprint& from);
Object proxy_policy(const Blueprint& from);    // only under the Kodo profile
Object gateway_policy(const Blueprint& from);  // the same

Object discovery_deployment(const Blueprint& from);
Object proxy_set(const Blueprint& from);
Object discovery_budget(const Blueprint& from);

}  // namespace rq::op
