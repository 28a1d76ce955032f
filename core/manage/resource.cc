#include "core/manage/resource.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "core/api/names.h"
#include "core/base/fingerprint.h"

namespace rq::manage {
namespace {

using boost::json::array;
using boost::json::object;
using kube::Json;

constexpr std::array<std::string_view, 5> kPhases{"PREPARING", "ACTIVE", "APPLYING", "FAILED", "TOMBSTONED"};
constexpr std::array<std::string_view, 6> kActs{"CREATE", "CONFIGURE", "PAUSE", "UNPAUSE", "EMPTY", "DELETE"};

template <class Value, std::size_t kCount>
std::optional<Value> named(const std::array<std::string_view, kCount>& names, std::string_view name) {
  const auto at = std::find(names.begin(), names.end(), name);
  if (at == names.end()) return std::nullopt;
  return static_cast<Value>(at - names.begin());
}

Json text(std::string_view value) { return boost::json::string_view(value.data(), value.size()); }

// Signed, as a parser gives it.
Json number(std::uint64_t value) { return static_cast<std::int64_t>(std::min<std::uint64_t>(value, INT64_MAX)); }

Json texts(const std::vector<std::string>& values) {
  array out;
  for (const std::string& value : values) out.push_back(text(value));
  return out;
}

std::vector<std::string> texts_at(const Json& from, kube::Path path) {
  std::vector<std::string> out;
  for (const Json& one : kube::list_at(from, path))
    if (one.is_string()) out.emplace_back(one.get_string().c_str(), one.get_string().size());
  return out;
}

std::uint64_t count_or_zero(const Json& from, kube::Path path) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(0, kube::number_at(from, path).value_or(0)));
}

// The length in front makes ("a", "bc") another text than ("ab", "c").
void put_field(std::string& out, std::string_view field) {
  for (int shift = 56; shift >= 0; shift -= 8) out += static_cast<char>(field.size() >> shift & 0xff);
  out += field;
}

std::optional<Operation> read_operation(const Json& spec) {
  const Json* from = kube::find(spec, {"operation"});
  if (from == nullptr || !from->is_object()) return std::nullopt;
  const auto act = named<Act>(kActs, kube::text_at(*from, {"action"}));
  if (!act) return std::nullopt;
  Operation out;
  out.id = kube::text_at(*from, {"id"});
  out.act = *act;
  out.done = texts_at(*from, {"completedOwners"});
  out.created_ms = kube::number_at(*from, {"createdAtMs"}).value_or(0);
  out.updated_ms = kube::number_at(*from, {"updatedAtMs"}).value_or(0);
  out.attempt = kube::number_at(*from, {"attempt"}).value_or(0);
  for (const std::string& entry : texts_at(*from, {"tails"}))
    if (const std::size_t equals = entry.find('='); equals != std::string::npos)
      out.tails[entry.substr(0, equals)] = entry.substr(equals + 1);
  return out;
}

// A member that is not there is null: in a patch that takes away what stood there.
object spec_of(const Resource& resource, std::string_view queue) {
  object spec{{"queue", text(queue)},
              {"topic", text(resource.target.topic)},
              {"owners", texts(resource.owners)},
              {"phase", text(phase_name(resource.phase))},
              {"revision", number(resource.revision)},
              {"paused", resource.paused},
              {"tombstoneUntilMs", resource.tombstone_ms ? Json(*resource.tombstone_ms) : Json()},
              {"lastError", resource.error.empty() ? Json() : text(resource.error)},
              {"operation", nullptr}};
  if (resource.target.is_channel()) {
    spec["channel"] = text(resource.target.channel);
    spec["ephemeral"] = resource.ephemeral;
  } else {
    spec["deliveryMode"] = text(resource.policy.mode());
    spec["messageTtlSeconds"] = resource.policy.ttl_discard ? number(resource.policy.ttl_seconds) : Json();
  }
  if (const auto& operation = resource.operation) {
    spec["operation"] = object{
        {"id", text(operation->id)},     {"action", text(act_name(operation->act))}, {"completedOwners", texts(operation->done)},
        {"attempt", operation->attempt}, {"createdAtMs", operation->created_ms},     {"updatedAtMs", operation->updated_ms}};
    std::vector<std::string> tails;
    for (const auto& [broker, tail] : operation->tails) tails.push_back(fmt::format("{}={}", broker, tail));
    if (!tails.empty()) spec["operation"].get_object()["tails"] = texts(tails);
  }
  return spec;
}

void leave_out_nulls(object& members) {
  for (auto at = members.begin(); at != members.end();) at = at->value().is_null() ? members.erase(at) : at + 1;
}

}  // namespace

std::string_view phase_name(Phase phase) { return kPhases[static_cast<std::size_t>(phase)]; }
std::string_view act_name(Act act) { return kActs[static_cast<std::size_t>(act)]; }

std::string small_act_name(Act act) {
  std::string out(act_name(act));
  for (char& c : out) c = static_cast<char>(c - 'A' + 'a');
  return out;
}

std::string object_name(std::string_view queue, const Target& target) {
  std::string fields;
  put_field(fields, queue);
  put_field(fields, target.topic);
  if (target.is_channel()) put_field(fields, target.channel);
  return (target.is_channel() ? "channel-" : "topic-") + fingerprint(fields);
}

std::optional<Resource> read_resource(const Json& object, std::string_view queue) {
  const Json* spec = kube::find(object, {"spec"});
  if (spec == nullptr || kube::text_at(*spec, {"queue"}) != queue) return std::nullopt;
  const auto phase = named<Phase>(kPhases, kube::text_at(*spec, {"phase"}));
  Resource out;
  out.target = {std::string(kube::text_at(*spec, {"topic"})), std::string(kube::text_at(*spec, {"channel"}))};
  if (!phase || out.target.topic.empty() || kube::name_of(object) != object_name(queue, out.target)) return std::nullopt;
  out.uid = kube::uid_of(object);
  out.version = kube::version_of(object);
  out.owners = texts_at(*spec, {"owners"});
  out.phase = *phase;
  out.revision = count_or_zero(*spec, {"revision"});
  out.paused = kube::flag_at(*spec, {"paused"});
  out.ephemeral = kube::flag_at(*spec, {"ephemeral"});
  if (kube::text_at(*spec, {"deliveryMode"}) == DeliveryPolicy::kTtlDiscard)
    out.policy = {true, count_or_zero(*spec, {"messageTtlSeconds"})};
  out.tombstone_ms = kube::number_at(*spec, {"tombstoneUntilMs"});
  out.error = kube::text_at(*spec, {"lastError"});
  out.operation = read_operation(*spec);
  return out;
}

kube::Request write_request(const Resource& resource, const Queue& queue) {
  object spec = spec_of(resource, queue.name);
  const std::string name = object_name(queue.name, resource.target);
  kube::Request out{.resource = resource.target.is_channel() ? api::kRustQueueChannels : api::kRustQueueTopics,
                    .name_space = queue.name_space};
  if (!resource.version.empty()) {
    out.verb = kube::Verb::merge;
    out.name = name;
    out.body = object{{"metadata", {{"resourceVersion", text(resource.version)}}}, {"spec", std::move(spec)}};
    return out;
  }
  leave_out_nulls(spec);
  const Json owner = object{{"apiVersion", api::kApiVersion}, {"kind", "RustQueue"}, {"name", text(queue.name)},
                            {"uid", text(queue.uid)},         {"controller", true},  {"blockOwnerDeletion", false}};
  out.verb = kube::Verb::create;
  out.body = object{{"apiVersion", api::kApiVersion},
                    {"kind", resource.target.is_channel() ? "RustQueueChannel" : "RustQueueTopic"},
                    {"metadata",
                     {{"name", text(name)},
                      {"namespace", text(queue.name_space)},
                      {"labels", {{api::kQueueLabel, text(queue.name)}}},
                      {"ownerReferences", array{owner}}}},
                    {"spec", std::move(spec)}};
  return out;
}

}  // namespace rq::manage
