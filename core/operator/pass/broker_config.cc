#include "core/operator/pass/broker_config.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "core/base/json_writer.h"
#include "core/base/known_variables.h"
#include "core/base/quantities.h"
#include "core/base/text.h"
#include "core/config/config_keys.h"
#include "core/config/config_notes.h"
#include "core/operator/objects/config_text.h"
#include "core/operator/objects/fingerprint.h"
#include "core/operator/objects/validation.h"

namespace rq::op {
namespace {

broker::ConfigValue config_value_of(const Json& value) {
  if (value.is_int64()) return value.get_int64();
  if (value.is_bool()) return value.get_bool();
  if (value.is_string()) return std::string(kube::text_at(value, {}));
  std::vector<std::string> items;
  for (const Json& item : kube::list_at(value, {})) items.emplace_back(kube::text_at(item, {}));
  return items;
}

// What the fields of a spec set, in the file or otherwise.
broker::ConfigFile keys_of_fields(Spec spec, std::int64_t level) {
  adjust(spec, level);
  broker::ConfigFile out{{"storage.message_index_cache_bytes", spec.index_cache_bytes},
                         {"limits.auth_timeout_ms", spec.auth_timeout_ms},
                         {"security.console_dead_letters", spec.console_letters},
                         {"security.console_errors", spec.console_errors}};
  for (const auto& [key, text] : config_values(config_text(spec, {})))
    out.emplace_back(key, config_value_of(boost::json::parse(to_json(text))));
  return out;
}

bool is_reserved(const broker::ConfigKey& key, const broker::ConfigFile& own) {
  for (const char* section : {"node.", "security.", "websocket."})
    if (key.name.starts_with(section)) return true;
  for (const char* ending : {"_port", "_path", "_file"})
    if (key.name.ends_with(ending)) return true;
  return key.form == broker::ConfigKey::Form::address ||
         std::ranges::any_of(own, [&](const auto& each) { return each.first == key.name; });
}

std::string variable_of(const broker::ConfigKey& key) {
  return key.environment.empty() ? key.full_variable() : std::string(key.environment);
}

broker::Environment template_variables(const PodSettings& settings) {
  broker::Environment out;
  for (const Json& item : settings.env) {
    const bool indirect = kube::find(item, {"valueFrom"}) != nullptr;
    out[std::string(kube::text_at(item, {"name"}))] = indirect ? "$(valueFrom)" : kube::text_at(item, {"value"});
  }
  return out;
}

// Only the kubelet knows what these expand to. Returns whether one of them was a Broker's.
bool drop_indirect(broker::Environment& variables) {
  const auto is_indirect = [](const auto& each) { return each.second.contains("$("); };
  const bool drops_own = std::ranges::any_of(
      variables, [&](const auto& each) { return is_indirect(each) && each.first.starts_with(kVariablePrefix); });
  std::erase_if(variables, is_indirect);
  return drops_own;
}

std::optional<std::string> defect_of_broker_variables(const Spec& spec, std::int64_t level) {
  broker::Environment variables = template_variables(spec.broker);
  if (variables.empty()) return std::nullopt;
  if (auto misspelt = broker::misspelt_variable(variables)) return misspelt;
  const bool is_incomplete = drop_indirect(variables);
  const broker::ConfigFile own = keys_of_fields(spec, level);
  const auto config = broker::load_config(own, variables);
  // What the fields alone get wrong is not the variables' defect.
  const auto fields_are_valid = [&] {
    const auto alone = broker::load_config(own, {});
    return alone && !broker::validate(*alone);
  };
  if (!config) return fields_are_valid() ? std::optional(config.error()) : std::nullopt;
  if (is_incomplete) return std::nullopt;  // A rule between keys may hold with the values that are missing.
  if (auto idle = broker::idle_security_setting(*config)) return idle;
  auto broken = spec.broker_config.empty() ? broker::validate(*config) : std::nullopt;  // Otherwise read_broker_config() judges.
  return broken && fields_are_valid() ? broken : std::nullopt;
}

std::string defect_of_server_variables(std::string_view program, const PodSettings& settings) {
  for (const auto& [name, value] : template_variables(settings)) {
    const std::vector<OwnVariable> own = variables_of(program);
    if (std::string refusal = variable_refusal(program, own, name, value); !refusal.empty()) return refusal;
    const auto unit = SettingUnit::of(lower(name));
    const bool is_read = std::ranges::find(own, name, &OwnVariable::name) != own.end();
    if (const std::string doubt = unit && is_read ? unit->doubt(value) : ""; !doubt.empty())
      return fmt::format("{}: {}", name, doubt);
  }
  return {};
}

// The variables of spec.podTemplate.broker and of spec.brokerConfig, as they are written.
std::expected<broker::Environment, std::string> written_variables(const Spec& spec, const broker::ConfigFile& own) {
  constexpr std::size_t kValueBytesMax = 32'768;
  broker::Environment out = template_variables(spec.broker);
  for (const auto& member : spec.broker_config) {
    const broker::ConfigKey* key = broker::find_config_key(from_json(member.key()));
    if (key == nullptr)
      return std::unexpected("unknown key " + json_quoted(from_json(member.key())) + broker::key_hint(from_json(member.key())));
    if (is_reserved(*key, own))
      return std::unexpected(
          fmt::format("{} belongs to the operator: `kubectl explain rustqueue.spec` lists its fields", key->name));
    if (const auto* other = key->variable_in(out))
      return std::unexpected(
          fmt::format("{} is also set by {} in spec.podTemplate.broker.env: remove one", key->name, other->first));
    const Json& value = member.value();
    const std::string text = value.is_string() ? std::string(kube::text_at(value, {})) : boost::json::serialize(value);
    if (text.size() > kValueBytesMax || text.find_first_of(std::string_view("$\0", 2)) != std::string::npos)
      return std::unexpected(fmt::format("{} must have no $, no NUL and at most {} bytes", key->name, kValueBytesMax));
    if (auto ambiguous = broker::ambiguous_value(key->name, text)) return std::unexpected(std::move(*ambiguous));
    out[variable_of(*key)] = text;
  }
  drop_indirect(out);
  return out;
}

std::string some_names(const std::vector<std::string_view>& names) {
  constexpr std::ptrdiff_t kShownMax = 5;
  const std::ptrdiff_t more = std::max<std::ptrdiff_t>(std::ssize(names) - kShownMax, 0);
  return fmt::format("{}{}", fmt::join(names.begin(), names.end() - more, ", "),
                     more > 0 ? fmt::format(" and {} more", more) : "");
}

}  // namespace

std::string defect_of_extra_variables(const Spec& spec, std::int64_t level) {
  const std::pair<std::string_view, std::string> defects[] = {
      {"broker", defect_of_broker_variables(spec, level).value_or("")},
      {"discovery", defect_of_server_variables("rustqueue-discovery", spec.discovery)},
      {"proxy", defect_of_server_variables("rustqueue-proxy", spec.proxy)},
      {"gateway", defect_of_server_variables("rustqueue-proxy", spec.gateway)}};
  for (const auto& [component, defect] : defects)
    if (!defect.empty()) return fmt::format("spec.podTemplate.{}.env: {}", component, defect);
  return {};
}

BrokerConfig read_broker_config(const Spec& spec, std::int64_t level) {
  // An invalid field is reported by its own name.
  if (spec.broker_config.empty() || !defect_of(spec, level).empty()) return {};
  const auto refuse = [](const std::string& why) { return BrokerConfig{.defect = "spec.brokerConfig: " + why}; };
  const broker::ConfigFile own = keys_of_fields(spec, level);
  const auto written = written_variables(spec, own);
  if (!written) return refuse(written.error());
  auto config = broker::load_config(own, *written);
  if (!config) return refuse(config.error());
  if (const auto broken = broker::validate(*config)) return refuse(*broken);

  BrokerConfig out{.shutdown_seconds = static_cast<std::int64_t>(config->shutdown.grace_seconds)};
  for (const auto& doubts : {broker::doubts(*config), broker::spelling_doubts(*written, *config)})
    for (const std::string& doubt : doubts) out.doubt += "; " + doubt;
  broker::Environment plain;
  for (const auto& member : spec.broker_config) {
    const broker::ConfigKey& key = *broker::find_config_key(from_json(member.key()));
    const broker::ConfigSlot slot = key.slot(*config);
    const auto* list = std::get_if<std::vector<std::string>*>(&slot);
    plain[variable_of(key)] = list != nullptr ? fmt::format("{}", fmt::join(**list, ",")) : broker::slot_text(slot);
  }
  for (const auto& [name, value] : plain) out.variables.push_back(variable(name, value));
  return out;
}

std::optional<Condition> BrokerConfig::condition(const Observation& seen, std::int64_t brokers) const {
  constexpr std::string_view kType = "BrokerConfigApplied";
  if (!defect.empty()) return Condition{kType, false, "Invalid", defect};
  const Json* given = kube::find(seen.queue, {"spec", "brokerConfig"});
  if (variables.empty() && given != nullptr && given->is_object() && !given->get_object().empty())
    return Condition{kType, false, "Pending", "another field of the spec is invalid"};
  if (variables.empty() && !shows_condition(seen.queue, kType)) return std::nullopt;
  std::vector<std::string_view> pending;
  for (const Pod& pod : seen.brokers) {
    const Answer* answer = seen.answer(pod);
    const bool answers = answer != nullptr && answer->trouble.empty();
    if (!answers || !has_variables(pod.inputs, variables)) pending.push_back(pod.name);
  }
  if (!pending.empty())
    return Condition{kType, false, "Pending",
                     "these Brokers must still be replaced, or do not answer: " + some_names(pending) + doubt};
  if (std::ssize(seen.brokers) < std::max<std::int64_t>(brokers, 1))
    return Condition{kType, false, "Pending", "not all Broker Pods exist"};
  return Condition{kType, true, "InForce", "every Broker follows spec.brokerConfig" + doubt};
}

}  // namespace rq::op
