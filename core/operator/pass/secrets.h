// The Secrets that Brokers mount: whether they are usable, and what of them counts as new.
#pragma once

#include <expected>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/operator/objects/blueprint.h"
#include "core/operator/objects/observation.h"
#include "core/operator/objects/plan.h"
#include "core/operator/objects/report.h"
#include "core/operator/schema/spec.h"

namespace rq::op {

struct Secrets {
  std::string revision;      // of all that is mounted
  std::optional<Step> step;  // has to be done first: the Secret is missing, or lacks a token
  bool proxy_has_ca = false, uses_publish_token = false;
};
std::vector<std::string> named_secrets(const Json& queue);  // A name is empty if its field is not set.
Condition secrets_observed(const Observation& seen);
// The failure says which Secret has what wrong.
std::expected<Secrets, std::string> look_at_secrets(const Observation& seen, const Spec& spec);

// The Secrets other than `current` that Brokers mount, after a change of spec.registrySecretName.
std::set<std::string> older_secrets(const Observation& seen, const std::string& current);
// Some discovery Pod that serves does not mount the Secret which a replaced Broker would get.
bool discovery_lacks_secret(const Observation& seen, const Blueprint& blueprint);
// The Brokers' template has to keep its Secret, so that discovery can read a Broker whose Pod somebody deletes now.
bool template_awaits_discovery(const Observation& seen, const Blueprint& blueprint);
// Some discovery Pod could not read the registry of a Broker that restarted now.
bool discovery_lacks_token(const Observation& seen, const Blueprint& blueprint);

}  // namespace rq::op
