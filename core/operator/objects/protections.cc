#include "core/operator/objects/protections.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <vector>

#include "core/operator/objects/config_text.h"
#include "core/operator/objects/fingerprint.h"
#include "core/operator/objects/live.h"
#include "core/operator/objects/names.h"
#include "core/operator/objects/topic_sources.h"

namespace rq::op {
namespace {

struct Protection {
  std::string_view field;
  bool (*is_in)(const Spec&);
  const char *key = "", *part = "";  // The Brokers' configuration has it while the key's value has this part.
};

constexpr std::string_view kTopicsField = "spec.topics";

// The chart has the same list in _upgrade.tpl. No name is a part of another one.
constexpr Protection kProtections[] = {
    {"spec.requireCredentials", [](const Spec& spec) { return spec.requires_credentials; }},
    {"spec.clientTlsSecretName", [](const Spec& spec) { return !spec.tls_secret.empty(); }, "security.tls.certificate_file"},
    {"spec.clientTls.required", [](const Spec& spec) { return spec.tls_required; }, "security.tls.required", "true"},
    {"spec.clientTls.clientAuth", [](const Spec& spec) { return spec.tls_client_auth == "require-verify"; },
     "security.tls.client_auth", "require-verify"},
    {"spec.usersSecretName", [](const Spec& spec) { return !spec.users_secret.empty(); }, "security.users_file"},
    {"spec.auth.addresses", [](const Spec& spec) { return !spec.auth_addresses.empty(); }, "security.auth_http_addresses"},
    {"spec.networkPolicy.allowedFrom", [](const Spec& spec) { return spec.has_policies && !spec.only_peers.empty(); }},
    {kTopicsField, [](const Spec& spec) { return !spec.declared_topics.empty(); }},
};

const Json* own_object(const Observation& seen, const kube::Resource& resource, std::string_view name) {
  const Json* live = seen.object(resource, name);
  return live != nullptr && is_own(*live, kube::name_of(seen.queue)) ? live : nullptr;
}

std::string_view recorded_protections(const Observation& seen) {
  const Json* set = own_object(seen, kStatefulSets, kube::name_of(seen.queue));
  return set == nullptr ? std::string_view() : kube::text_at(*set, {"metadata", "annotations", kProtectionsAnnotation});
}

// The file gets its entries before the StatefulSet records them, and the operator of 0.17.0 never did.
bool brokers_have_topics(const Observation& seen, const Json* config) {
  const auto reads_file = [](const Pod& pod) { return pod.inputs.contains(fmt::format("\"{}\"", kTopicsInput)); };
  const bool in_file = config != nullptr && kube::text_at(*config, {"data", kTopicsKey}).contains("[[topics]]");
  const bool from_spec = seen.sourced == nullptr || seen.sourced->had_spec_entries.value_or(true);
  return in_file && from_spec && std::ranges::any_of(seen.brokers, reads_file);
}

}  // namespace

std::string protections_of(const Spec& spec) {
  std::vector<std::string_view> fields;
  for (const Protection& each : kProtections)
    if (each.is_in(spec)) fields.push_back(each.field);
  return fmt::format("{}", fmt::join(fields, ", "));
}

std::string dropped_protections(const Observation& seen, const Spec& spec) {
  const std::string_view recorded = recorded_protections(seen);
  const Json* config = own_object(seen, kube::kConfigMaps, config_name(kube::name_of(seen.queue)));
  const auto values = config_values(config == nullptr ? "" : kube::text_at(*config, {"data", "rustqueue.toml"}));
  std::vector<std::string_view> fields;
  for (const Protection& each : kProtections) {
    const bool configured = each.field == kTopicsField
                                ? brokers_have_topics(seen, config)
                                : values.contains(each.key) && values.at(each.key).find(each.part) != std::string::npos;
    if ((configured || recorded.find(each.field) != recorded.npos) && !each.is_in(spec)) fields.push_back(each.field);
  }
  return fmt::format("{}", fmt::join(fields, ", "));
}

std::string missing_confirmation(const Json& queue, std::string_view dropped) {
  const std::string generation = fmt::format("{}", kube::number_at(queue, {"metadata", "generation"}).value_or(0));
  if (dropped.empty() || kube::text_at(queue, {"metadata", "annotations", kConfirmAnnotation}) == generation) return {};
  return fmt::format(
      "this spec turns off {0}, so the operator does not apply it. Restore the spec, or confirm the change with the chart's "
      "queue.confirmTurnOff={1}, or with: kubectl annotate --overwrite -n {2} rustqueue/{3} {4}={1}",
      dropped, generation, kube::text_at(queue, {"metadata", "namespace"}), kube::name_of(queue), kConfirmAnnotation);
}

}  // namespace rq::op
