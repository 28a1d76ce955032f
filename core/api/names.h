// The labels, annotations and names by which one program finds what another one created.
#pragma once

#include <fmt/format.h>

#include <cstdint>
#include <string>
#include <string_view>

#include "core/kube/json.h"

namespace rq::api {

inline constexpr std::string_view kNameLabel = "app.kubernetes.io/name", kInstanceLabel = "app.kubernetes.io/instance",
                                  kManagedByLabel = "app.kubernetes.io/managed-by",
                                  kComponentLabel = "app.kubernetes.io/component";
inline constexpr const char* kQueueLabel = "rustqueue.io/queue";  // on RustQueueTopic and RustQueueChannel objects

inline constexpr std::string_view kRevisionAnnotation = "rustqueue.io/revision";           // on Pod templates, and so on Pods
inline constexpr std::string_view kPauseAnnotation = "rustqueue.io/pause-reconciliation";  // on a RustQueue

inline constexpr std::string_view kBroker = "broker", kDiscovery = "discovery", kProxy = "proxy";  // values of kComponentLabel
inline constexpr std::uint16_t kBrokerHttpPort = 4151;

// The label selector for the objects of one component of a cluster.
inline std::string selector_of(std::string_view queue, std::string_view component) {
  return fmt::format("{}={},{}={}", kInstanceLabel, queue, kComponentLabel, component);
}

inline std::string generated_secret_name(std::string_view queue) { return fmt::format("{}-auth", queue); }

// The Secret that holds the tokens of this RustQueue's Brokers.
inline std::string secret_name(const kube::Json& queue) {
  const std::string_view given = kube::text_at(queue, {"spec", "registrySecretName"});
  return given.empty() ? generated_secret_name(kube::name_of(queue)) : std::string(given);
}

}  // namespace rq::api
