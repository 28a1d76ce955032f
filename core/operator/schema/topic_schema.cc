// The tables of RustQueueTopic and RustQueueChannel: what the Console remembers of the Topics and Channels that it manages.
#include "core/base/delivery_policy.h"
#include "core/operator/schema/schema.h"

namespace rq::op {
namespace {

using std::string_view;

constexpr string_view kTopicPhases[] = {"PREPARING", "ACTIVE", "APPLYING", "FAILED", "TOMBSTONED"};
constexpr string_view kModes[] = {DeliveryPolicy::kReliable, DeliveryPolicy::kTtlDiscard};
constexpr string_view kTopicActions[] = {"CREATE", "CONFIGURE", "PAUSE", "UNPAUSE", "EMPTY", "DELETE"};
constexpr string_view kChannelActions[] = {"CREATE", "PAUSE", "UNPAUSE", "EMPTY", "DELETE"};

constexpr Field operation_id() {
  return {.name = "id",
          .type = Type::text,
          .about = "Names the operation at every Broker.",
          .limits = {.least = 16, .most = 128, .required = true}};
}
constexpr Field action(std::span<const string_view> choices) {
  return {.name = "action", .type = Type::text, .about = "What is done.", .limits = {.choices = choices, .required = true}};
}
constexpr Field kCreatedAt{
    .name = "createdAtMs", .type = Type::int64, .about = "When it began, in Unix milliseconds.", .limits = {.required = true}};
constexpr Field kUpdatedAt{
    .name = "updatedAtMs", .type = Type::int64, .about = "When it last went on.", .limits = {.required = true}};
constexpr Field kCompletedOwners{
    .name = "completedOwners", .type = Type::list, .about = "Brokers that have done it.", .preset = "[]"};
constexpr Field kAttempt{
    .name = "attempt", .type = Type::int32, .about = "How often it was tried again.", .preset = "0", .limits = {.least = 0}};
constexpr Field kTails{
    .name = "tails", .type = Type::list, .about = "For EMPTY, BROKER=ID: the newest message that it removes on each Broker."};

constexpr Field kTopicOperation[] = {operation_id(), action(kTopicActions), kCreatedAt, kUpdatedAt, kCompletedOwners, kAttempt,
                                     kTails};
constexpr Field kChannelOperation[] = {
    operation_id(), action(kChannelActions), kCreatedAt, kUpdatedAt, kCompletedOwners, kAttempt, kTails};

constexpr Field kQueue{
    .name = "queue", .type = Type::text, .about = "The RustQueue that it is in.", .limits = {.least = 1, .required = true}};
constexpr Field kTopic{
    .name = "topic", .type = Type::text, .about = "Name of the Topic.", .limits = {.least = 1, .required = true}};
constexpr Field kPhase{.name = "phase",
                       .type = Type::text,
                       .about = "How far the latest operation is.",
                       .limits = {.choices = kTopicPhases, .required = true}};
constexpr Field kOwners{.name = "owners", .type = Type::list, .about = "Brokers that have it.", .preset = "[]"};
constexpr Field kRevision{
    .name = "revision", .type = Type::int64, .about = "Grows with every change.", .preset = "0", .limits = {.least = 0}};
constexpr Field kPaused{.name = "paused", .type = Type::flag, .about = "Nothing is delivered from it.", .preset = "false"};
constexpr Field kTombstone{.name = "tombstoneUntilMs",
                           .type = Type::int64,
                           .about = "Until then nobody can make it again, in Unix milliseconds.",
                           .limits = {.nullable = true}};
constexpr Field kLastError{.name = "lastError",
                           .type = Type::text,
                           .about = "Why the latest operation failed.",
                           .limits = {.most = 1024, .nullable = true}};

constexpr Field kTopicSpec[] = {
    kQueue,
    kTopic,
    kPhase,
    kOwners,
    kRevision,
    kPaused,
    {.name = "deliveryMode",
     .type = Type::text,
     .about = "RELIABLE keeps messages until every Channel finished them, TTL_DISCARD for messageTtlSeconds.",
     .preset = R"("RELIABLE")",
     .limits = {.choices = kModes}},
    {.name = "messageTtlSeconds",
     .type = Type::int64,
     .about = "How long messages are kept with TTL_DISCARD.",
     .limits = {.least = 1, .nullable = true}},
    kTombstone,
    kLastError,
    {.name = "operation",
     .type = Type::object,
     .about = "What the Console is doing to it.",
     .limits = {.nullable = true},
     .members = kTopicOperation},
};
constexpr Field kChannelSpec[] = {
    kQueue,
    kTopic,
    {.name = "channel", .type = Type::text, .about = "Name of the Channel.", .limits = {.least = 1, .required = true}},
    {.name = "ephemeral", .type = Type::flag, .about = "It goes away with its last consumer.", .preset = "false"},
    kPhase,
    kOwners,
    kRevision,
    kPaused,
    kTombstone,
    kLastError,
    {.name = "operation",
     .type = Type::object,
     .about = "What the Console is doing to it.",
     .limits = {.nullable = true},
     .members = kChannelOperation},
};

// What the API server makes of the CEL rule below.
bool ttl_fits(const kube::Json& spec) {
  const auto ttl = kube::number_at(spec, {"messageTtlSeconds"});
  const bool discards = kube::text_at(spec, {"deliveryMode"}) == DeliveryPolicy::kTtlDiscard;
  return discards ? ttl.value_or(0) > 0 : !ttl;
}
constexpr Rule kTopicRules[] = {
    {"self.deliveryMode == 'TTL_DISCARD' ? has(self.messageTtlSeconds) && self.messageTtlSeconds > 0 : "
     "!has(self.messageTtlSeconds)",
     "messageTtlSeconds belongs to deliveryMode TTL_DISCARD, and to no other", ttl_fits},
};

constexpr Column kTopicColumns[] = {
    {"Queue", "string", ".spec.queue", "The RustQueue that it is in."},
    {"Topic", "string", ".spec.topic", "Name of the Topic."},
    {"Phase", "string", ".spec.phase", "How far the latest operation is."},
    {"Revision", "integer", ".spec.revision", "Grows with every change."},
};
constexpr Column kChannelColumns[] = {
    {"Queue", "string", ".spec.queue", "The RustQueue that it is in."},
    {"Topic", "string", ".spec.topic", "Name of the Topic."},
    {"Channel", "string", ".spec.channel", "Name of the Channel."},
    {"Phase", "string", ".spec.phase", "How far the latest operation is."},
};

}  // namespace

const CustomKind kRustQueueTopic{
    .name = "RustQueueTopic",
    .plural = api::kRustQueueTopics.plural,
    .singular = "rustqueuetopic",
    .short_name = "rqt",
    .about =
        "A Topic that the Console manages. Written by the Console, not for Git: Topics come into being with their first message.",
    .spec = {.name = "spec",
             .type = Type::object,
             .about = "What the Console remembers of it.",
             .members = kTopicSpec,
             .rules = kTopicRules},
    .status = {},
    .columns = kTopicColumns,
};

const CustomKind kRustQueueChannel{
    .name = "RustQueueChannel",
    .plural = api::kRustQueueChannels.plural,
    .singular = "rustqueuechannel",
    .short_name = "rqc",
    .about =
        "A Channel that the Console manages. Written by the Console, not for Git: Channels come into being with their first "
        "consumer.",
    .spec = {.name = "spec", .type = Type::object, .about = "What the Console remembers of it.", .members = kChannelSpec},
    .status = {},
    .columns = kChannelColumns,
};

}  // namespace rq::op
