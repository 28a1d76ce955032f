#include "sim/operator/drawn_fields.h"

#include <fmt/format.h>

#include <boost/json/parse.hpp>
#include <functional>

#include "core/api/condition_types.h"
#include "core/operator/schema/schema.h"
#include "sim/kit/drawn.h"

namespace rq::sim::ops {
namespace {

using LeafVisitor = std::function<void(const std::string& name, const op::Field& field, const kube::Json* value)>;

// A list or a map is one field.
void visit_leaves(const std::string& name, const op::Field& field, const kube::Json* value, const LeafVisitor& visit) {
  if (field.type != op::Type::object || field.all_members().empty()) return visit(name, field, value);
  for (const op::Field& member : field.all_members())
    visit_leaves(fmt::format("{}.{}", name, member.name), member, value == nullptr ? nullptr : kube::find(*value, {member.name}),
                 visit);
}

std::string condition_setting(std::string_view type, std::string_view status) {
  return fmt::format("condition {}={}", type, status);
}

}  // namespace

std::vector<std::string> fields_and_conditions() {
  std::vector<std::string> names;
  visit_leaves("field spec", op::kRustQueue.spec, nullptr,
               [&](const std::string& name, const op::Field&, const kube::Json*) { names.push_back(name); });
  for (const std::string_view type : api::kConditionTypes)
    for (const char* status : {"True", "False"}) names.push_back(condition_setting(type, status));
  return names;
}

void note_fields(const kube::Json& queue) {
  visit_leaves("field spec", op::kRustQueue.spec, kube::find(queue, {"spec"}),
               [](const std::string& name, const op::Field& field, const kube::Json* value) {
                 if (value != nullptr && (field.preset.empty() || *value != boost::json::parse(std::string(field.preset))))
                   drawn_settings().insert(name);
               });
}

void note_conditions(const kube::Json& queue) {
  for (const kube::Json& each : kube::list_at(queue, {"status", "conditions"}))
    drawn_settings().insert(condition_setting(kube::text_at(each, {"type"}), kube::text_at(each, {"status"})));
}

}  // namespace rq::sim::ops
