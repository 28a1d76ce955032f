#include "core/operator/objects/fingerprint.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <map>
#include <utility>

#include "core/base/fingerprint.h"

namespace rq::op {
namespace {

Object scheduling_inputs(const Spec& spec) {
  return {{"topologyKey", to_json(spec.topology_key)},
          {"priorityClassName", to_json(spec.priority_class)},
          {"tolerations", spec.tolerations}};
}

Object resource_inputs(const Spec& spec) {
  return {{"cpuRequest", to_json(spec.cpu_request)},
          {"memoryRequest", to_json(spec.memory_request)},
          {"cpuLimit", to_json(spec.cpu_limit.value_or(""))},
          {"memoryLimit", to_json(spec.memory_limit.value_or(""))}};
}

Object setting_inputs(const PodSettings& settings) {
  Object out{{"labels", settings.labels},
             {"annotations", settings.annotations},
             {"resources", settings.resources},
             {"tolerations", settings.tolerations},
             {"spread", settings.spread},
             {"env", settings.env},
             {"priorityClassName", to_json(settings.priority_class)}};
  if (!settings.affinity.empty()) out["affinity"] = settings.affinity;
  if (!settings.volumes.empty()) out["volumes"] = Array{settings.volumes, settings.mounts};
  return out;
}

std::string input_mark(const std::string& text) { return fingerprint(text).substr(0, 8); }

}  // namespace

void set_revision(Blueprint& blueprint, std::string_view secrets, std::string_view restarted) {
  const Spec& spec = blueprint.spec;
  const std::string& config =
      blueprint.configs_before_adoption.empty() ? blueprint.config : blueprint.configs_before_adoption.front();
  // By what people call them, and in this order always.
  std::map<std::string_view, boost::json::value> inputs{
      {"image", Array{to_json(blueprint.image), to_json(spec.pull_policy)}},
      {kConfigurationInput, Array{to_json(config), spec.index_cache_bytes}},
      {"Secret", Array{to_json(blueprint.secret), to_json(spec.tls_secret), to_json(secrets)}},
      {"scheduling", Array{to_json(spec.node_selector), scheduling_inputs(spec)}},
      {"resources", resource_inputs(spec)},
  };
  // What a later release added counts only when it is used.
  if (!spec.broker.empty()) inputs[kPodTemplateInput] = setting_inputs(spec.broker);
  if (!spec.users_secret.empty()) inputs["usersSecretName"] = to_json(spec.users_secret);
  if (spec.follows_owners) inputs["followOwners"] = true;
  if (spec.console_letters) inputs["consoleDeadLetters"] = true;
  if (spec.console_errors) inputs["consoleDeadLetterErrors"] = true;
  if (blueprint.topics) inputs[kTopicsInput] = true;
  if (!blueprint.variables.empty()) inputs[kBrokerConfigInput] = blueprint.variables;
  if (spec.platform_user) inputs["podSecurity"] = "Platform";
  if (!spec.rollout.restart.empty() || !restarted.empty())
    inputs["restart request"] = Array{to_json(spec.rollout.restart), to_json(restarted)};
  std::string all;
  Object shorts;
  for (const auto& [name, value] : inputs) {
    const std::string text = boost::json::serialize(value);
    all += fmt::format("{}\n{}\n", name, text);
    shorts[to_json(name)] = to_json(input_mark(text));
  }
  blueprint.revision = fingerprint(all);
  blueprint.inputs = boost::json::serialize(shorts);
}

std::vector<std::string> changed_inputs(std::string_view before, std::string_view after) {
  boost::system::error_code bad;
  const auto old = boost::json::parse(to_json(before), bad);
  if (bad || !old.is_object()) return {};
  const auto now = boost::json::parse(to_json(after), bad);
  if (bad || !now.is_object()) return {};
  std::vector<std::string> out;
  for (const auto& [name, value] : now.get_object()) {
    const auto* was = old.get_object().if_contains(name);
    if (was == nullptr || *was != value) out.emplace_back(from_json(name));
  }
  for (const auto& [name, value] : old.get_object())
    if (!now.get_object().contains(name)) out.emplace_back(from_json(name));
  return out;
}

bool has_variables(std::string_view inputs, const Array& variables) {
  boost::system::error_code bad;
  const auto marks = boost::json::parse(to_json(inputs), bad);
  return kube::text_at(marks, {kBrokerConfigInput}) == (variables.empty() ? "" : input_mark(boost::json::serialize(variables)));
}

}  // namespace rq::op
