// The fields of a spec that keep strangers out, and which of them a new spec would turn off.
//
//  I1 A protection counts while the StatefulSet or the ConfigMap shows it, so deleting one of them does not open the queue.
//  I2 A confirmation names one generation of the RustQueue. Turning a protection on or off makes another one, so a confirmation
//     that stays in Git, or comes back with a rollback, confirms nothing.
#pragma once

#include <string>
#include <string_view>

#include "core/operator/objects/observation.h"
#include "core/operator/schema/spec.h"

namespace rq::op {

// On a RustQueue. It is no field, because the API server would drop that until the CRDs are upgraded.
inline constexpr std::string_view kConfirmAnnotation = "rustqueue.io/confirm-turn-off";
// On the Brokers' StatefulSet: protections_of() the spec that it was written from, unless that is empty.
inline constexpr std::string_view kProtectionsAnnotation = "rustqueue.io/protections";

// Such as "spec.clientTlsSecretName, spec.usersSecretName". Empty: none.
std::string protections_of(const Spec& spec);
// In the same form, those that the queue has and this spec lacks.
std::string dropped_protections(const Observation& seen, const Spec& spec);

// Why the operator must wait, and what ends the wait. Empty: nothing is dropped, or this generation is confirmed.
std::string missing_confirmation(const Json& queue, std::string_view dropped);

}  // namespace rq::op
