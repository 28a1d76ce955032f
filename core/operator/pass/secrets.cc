#include "core/operator/pass/secrets.h"

#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include "core/api/conditions.h"
#include "core/base/base64.h"
#include "core/base/check.h"
#include "core/base/fingerprint.h"
#include "core/base/text.h"
#include "core/base/text_file.h"
#include "core/operator/objects/live.h"
#include "core/operator/objects/names.h"
#include "core/operator/pass/reconcile.h"

namespace rq::op {
namespace {

constexpr std::array<std::string_view, 4> kTokens{"admin-token", "registry-token", "console-token", "publish-token"};
constexpr std::size_t kTokensAlways = 3;

std::string decoded(const Json& secret, std::string_view key) {
  return from_base64(kube::text_at(secret, {"data", key})).value_or(std::string());
}

std::string token_of(const Json& secret, std::string_view key) {
  const std::string content = decoded(secret, key);
  return std::string(trimmed(utf8_text(content).value_or(content), " \t\r\n"));
}

// With an auth server or required certificates, a Broker refuses HTTP publishes that have no token. That token is optional, so a
// Secret with three tokens stays valid. Other queues ignore it, because a change of their configuration restarts their Brokers.
bool uses_publish_token(const Spec& spec, const Json& secret) {
  const bool closes_http = !spec.auth_addresses.empty() || spec.requires_certificates();
  return spec.requires_credentials || (closes_http && !token_of(secret, "publish-token").empty());
}

// Of a header's value.
bool is_plain(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return c > 0x20 && c < 0x7f; });
}

Step make_secret(const Observation& seen, const std::string& name) {
  RQ_CHECK(seen.new_tokens.size() >= kTokensAlways);
  Object values;
  for (std::size_t i = 0; i < kTokensAlways; ++i) values[to_json(kTokens[i])] = to_json(seen.new_tokens[i]);
  Object metadata{{"name", to_json(name)},
                  {"ownerReferences", Array{owner_of(kube::name_of(seen.queue), kube::uid_of(seen.queue))}}};
  Object body{{"apiVersion", "v1"},
              {"kind", "Secret"},
              {"metadata", std::move(metadata)},
              {"type", "Opaque"},
              {"stringData", std::move(values)}};
  return {.request = {.verb = kube::Verb::create,
                      .resource = kSecrets,
                      .name_space = std::string(kube::text_at(seen.queue, {"metadata", "namespace"})),
                      .body = std::move(body),
                      .manager = std::string(kManager)}};
}

// Only into the Secret as it was seen: a late watch must not replace a token that producers already have.
Step add_publish_token(const Observation& seen, const std::string& name, const Json& secret) {
  Object body{{"metadata", Object{{"resourceVersion", to_json(kube::version_of(secret))}}},
              {"stringData", Object{{"publish-token", to_json(seen.new_tokens.at(0))}}}};
  return {.request = {.verb = kube::Verb::merge,
                      .resource = kSecrets,
                      .name_space = std::string(kube::text_at(seen.queue, {"metadata", "namespace"})),
                      .name = name,
                      .body = std::move(body),
                      .manager = std::string(kManager)}};
}

// Of the first `count` tokens.
std::string defect_of_tokens(const Json& secret, const std::string& name, std::size_t count) {
  std::array<std::string, kTokens.size()> tokens;
  for (std::size_t i = 0; i < count; ++i) {
    tokens[i] = token_of(secret, kTokens[i]);
    if (tokens[i].empty()) return fmt::format("Secret {} has no {}", name, kTokens[i]);
    if (const auto text = utf8_text(tokens[i]); !text) return fmt::format("{} of Secret {} {}", kTokens[i], name, text.error());
    if (!is_plain(tokens[i]))
      return fmt::format("{} of Secret {} is not a valid token: it must be printable ASCII without spaces", kTokens[i], name);
    for (std::size_t other = 0; other < i; ++other)
      if (tokens[other] == tokens[i])
        return fmt::format("{} and {} of Secret {} are equal: the tokens must differ", kTokens[other], kTokens[i], name);
  }
  return {};
}

std::string revision_of(const Json& secret, const Spec& spec, std::span<const std::string_view> keys) {
  if (!spec.rollout.by_content) return std::string(kube::version_of(secret));
  std::string all;
  for (const std::string_view key : keys) all += fmt::format("{}={}\n", key, kube::text_at(secret, {"data", key}));
  return fingerprint(all);
}

// The proxy runs on every Node, and a kubelet may read the whole of any Secret that one of its Pods mounts. So even the CA comes
// from the proxy's own Secret, if from any.
std::string defect_of_proxy_secret(const Observation& seen, const std::string& name, const Json& of_brokers) {
  if (name.empty()) return {};
  const Json* secret = seen.object(kSecrets, name);
  const std::string subject = fmt::format("Secret {} of spec.proxyTlsSecretName", name);
  if (secret == nullptr) return subject + " does not exist";
  for (const char* key : {"tls.crt", "tls.key"})
    if (token_of(*secret, key).empty()) return subject + " has no " + key;
  if (token_of(*secret, "tls.key") != token_of(of_brokers, "tls.key")) return {};
  return subject + " has the Brokers' private key: the proxy needs its own, because it runs on every Node";
}

}  // namespace

std::vector<std::string> named_secrets(const Json& queue) {
  std::vector<std::string> out{secret_name(queue)};
  for (const char* field : {"clientTlsSecretName", "proxyTlsSecretName", "usersSecretName"})
    out.emplace_back(kube::text_at(queue, {"spec", field}));
  return out;
}

Condition secrets_observed(const Observation& seen) {
  api::SecretVersions versions;
  for (const std::string& name : named_secrets(seen.queue))
    if (const Json* secret = seen.object(kSecrets, name)) versions[name] = kube::version_of(*secret);
  return {api::kSecretsObserved, true, "Versions", api::versions_text(versions)};
}

std::expected<Tokens, std::string> read_tokens(const Json& secret) {
  const std::string name(kube::name_of(secret));
  if (std::string defect = defect_of_tokens(secret, name, kTokensAlways); !defect.empty())
    return std::unexpected(std::move(defect));
  return Tokens{token_of(secret, kTokens[0]), token_of(secret, kTokens[1])};
}

std::set<std::string> older_secrets(const Observation& seen, const std::string& current) {
  std::set<std::string> out;
  for (const Pod& pod : seen.brokers) out.insert(pod.secret);
  if (const Json* set = seen.object(kStatefulSets, kube::name_of(seen.queue)))
    if (const Json* pod = kube::find(*set, {"spec", "template"})) out.insert(secret_of_pod(*pod));
  out.erase(current);
  out.erase("");
  return out;
}

bool discovery_lacks_secret(const Observation& seen, const Blueprint& blueprint) {
  const auto lacks_secret = [&](const Json* pod) {
    const auto mounts_it = [&](const Json& volume) {
      return kube::text_at(volume, {"secret", "secretName"}) == blueprint.secret;
    };
    return pod_of(*pod).ready && std::ranges::none_of(kube::list_at(*pod, {"spec", "volumes"}), mounts_it);
  };
  return !blueprint.older_secrets.empty() && std::ranges::any_of(seen.discoveries, lacks_secret);
}

bool template_awaits_discovery(const Observation& seen, const Blueprint& blueprint) {
  const Json* set = seen.object(kStatefulSets, blueprint.queue);
  const Json* pod = set == nullptr ? nullptr : kube::find(*set, {"spec", "template"});
  if (pod == nullptr) return false;
  const std::string mounted = secret_of_pod(*pod);
  return mounted != blueprint.secret && seen.object(kSecrets, mounted) != nullptr && discovery_lacks_secret(seen, blueprint);
}

bool discovery_lacks_token(const Observation& seen, const Blueprint& blueprint) {
  return std::ranges::any_of(seen.answers, [](const auto& entry) { return entry.second.previous_token_in_use; }) ||
         discovery_lacks_secret(seen, blueprint);
}

std::expected<Secrets, std::string> look_at_secrets(const Observation& seen, const Spec& spec) {
  const std::string name = secret_name(seen.queue);
  const Json* secret = seen.object(kSecrets, name);
  const bool generated = spec.secret.empty();
  if (secret == nullptr) {
    if (!generated) return std::unexpected(fmt::format("Secret {} of spec.registrySecretName does not exist", name));
    return Secrets{{}, make_secret(seen, name)};
  }
  // One that was restored or created by hand has the tokens. Another application's is never written.
  if (generated && !is_own(*secret, kube::name_of(seen.queue)) && token_of(*secret, kTokens[1]).empty())
    return std::unexpected(fmt::format(
        "Secret {} has no {} and was not created for this RustQueue: rename it, or name another in spec.registrySecretName", name,
        kTokens[1]));
  if (generated && spec.requires_credentials && kube::find(*secret, {"data", "publish-token"}) == nullptr)
    return Secrets{{}, add_publish_token(seen, name, *secret)};
  Secrets out;
  out.uses_publish_token = uses_publish_token(spec, *secret);
  const auto tokens = std::span(kTokens).first(out.uses_publish_token ? kTokens.size() : kTokensAlways);
  if (std::string defect = defect_of_tokens(*secret, name, tokens.size()); !defect.empty())
    return std::unexpected(std::move(defect));
  out.revision = revision_of(*secret, spec, tokens);
  if (spec.tls_secret.empty()) return out;
  const Json* tls = seen.object(kSecrets, spec.tls_secret);
  if (tls == nullptr)
    return std::unexpected(fmt::format("Secret {} of spec.clientTlsSecretName does not exist", spec.tls_secret));
  constexpr std::array<std::string_view, 3> kTlsKeys{"tls.crt", "tls.key", "ca.crt"};
  for (const std::string_view key : kTlsKeys) {
    const bool needed = key != "ca.crt" || spec.tls_client_auth != "none";
    if (needed && trimmed(decoded(*tls, key), " \t\r\n").empty())
      return std::unexpected(fmt::format("Secret {} of spec.clientTlsSecretName has no {}", spec.tls_secret, key));
  }
  if (std::string defect = defect_of_proxy_secret(seen, spec.proxy_tls_secret, *tls); !defect.empty())
    return std::unexpected(std::move(defect));
  out.revision += ":" + revision_of(*tls, spec, kTlsKeys);
  if (const Json* of_proxy = seen.object(kSecrets, spec.proxy_tls_secret))
    out.proxy_has_ca = !token_of(*of_proxy, "ca.crt").empty();
  return out;
}

}  // namespace rq::op
