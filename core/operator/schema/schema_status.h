// The fields of a RustQueue's status.
#pragma once

#include <string_view>

#include "core/operator/schema/schema.h"

namespace rq::op::parts {

inline constexpr std::string_view kStatuses[] = {"True", "False", "Unknown"};

inline constexpr Field kCondition[] = {
    {.name = "type", .type = Type::text, .about = "What it is about.", .limits = {.required = true}},
    {.name = "status",
     .type = Type::text,
     .about = "True, False or Unknown.",
     .limits = {.choices = kStatuses, .required = true}},
    {.name = "reason", .type = Type::text, .about = "Why, in one word.", .limits = {.required = true}},
    {.name = "message", .type = Type::text, .about = "Why, for people.", .limits = {.required = true}},
    {.name = "lastTransitionTime",
     .type = Type::date,
     .about = "When status or reason last changed.",
     .limits = {.required = true}},
    {.name = "observedGeneration",
     .type = Type::int64,
     .about = "The generation that it was written for.",
     .limits = {.nullable = true}},
};
inline constexpr Field kOperation[] = {
    {.name = "id",
     .type = Type::text,
     .about = "Names this operation; another target or revision makes another one.",
     .limits = {.required = true}},
    {.name = "kind",
     .type = Type::text,
     .about = "Rollout, Rollback, ScaleUp, ScaleDown or Maintenance.",
     .limits = {.required = true}},
    {.name = "phase", .type = Type::text, .about = "How far it is.", .limits = {.required = true}},
    {.name = "target",
     .type = Type::text,
     .about = "The image, the number of Brokers or the Broker that it is about.",
     .limits = {.required = true}},
    {.name = "revision", .type = Type::text, .about = "The revision that Brokers get.", .limits = {.required = true}},
    {.name = "message", .type = Type::text, .about = "What it waits for.", .limits = {.required = true}},
    {.name = "startedAt", .type = Type::text, .about = "Since when its time counts.", .limits = {.required = true}},
    {.name = "updatedAt", .type = Type::text, .about = "When it last changed.", .limits = {.required = true}},
    {.name = "completedAt", .type = Type::text, .about = "When it ended.", .limits = {.nullable = true}},
    {.name = "previousImage", .type = Type::text, .about = "What Brokers ran before.", .limits = {.nullable = true}},
    {.name = "currentBroker",
     .type = Type::text,
     .about = "The Broker that is being drained, replaced or maintained, or the first one that is being added.",
     .limits = {.nullable = true}},
};
inline constexpr Field kStatus[] = {
    {.name = "observedGeneration",
     .type = Type::int64,
     .about = "The generation that the operator last worked on; -1 before it has looked.",
     .limits = {.nullable = true}},
    {.name = "desiredBrokers", .type = Type::int32, .about = "Brokers that there should be.", .preset = "0"},
    {.name = "readyBrokers", .type = Type::int32, .about = "Brokers that are ready.", .preset = "0"},
    {.name = "phase", .type = Type::text, .about = "What the operator does or waits for.", .preset = R"("")"},
    {.name = "message", .type = Type::text, .about = "The same for people, with what to do about it.", .preset = R"("")"},
    {.name = "activeStorageFeatureLevel",
     .type = Type::int32,
     .about = "Highest level of the data format that a Broker writes.",
     .preset = "1"},
    {.name = "conditions",
     .type = Type::list,
     .about = "The state in single questions.",
     .preset = "[]",
     .members = kCondition,
     .items = Type::object},
    {.name = "currentOperation",
     .type = Type::object,
     .about = "The latest rollout, scaling or maintenance.",
     .limits = {.nullable = true},
     .members = kOperation},
    {.name = "operationHistory",
     .type = Type::list,
     .about = "The operations before it, the oldest first.",
     .preset = "[]",
     .limits = {.most = 20},
     .members = kOperation,
     .items = Type::object},
    {.name = "orphanedPvcs",
     .type = Type::list,
     .about = "Claims of Brokers that scaling took away. They keep their messages until you delete them.",
     .preset = "[]"},
    {.name = "desiredStorageSize", .type = Type::text, .about = "Size that the volumes should have.", .preset = R"("")"},
    {.name = "kodoProducerRestartBaselineNonce",
     .type = Type::text,
     .about = "The nonce when the Gateways were first advertised.",
     .limits = {.nullable = true}},
};

}  // namespace rq::op::parts
