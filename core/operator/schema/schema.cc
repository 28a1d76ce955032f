#include "core/operator/schema/schema.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <utility>

#include "core/operator/schema/json_text.h"

namespace rq::op {
namespace {

namespace json = boost::json;
using kube::Json;

std::string_view type_name(Type type) {
  switch (type) {
    case Type::text:
    case Type::date:
      return "string";
    case Type::int32:
    case Type::int64:
      return "integer";
    case Type::flag:
      return "boolean";
    case Type::quantity:
      return {};
    case Type::object:
    case Type::map:
      return "object";
    case Type::list:
      return "array";
  }
  return {};
}

void put_type(json::object& out, Type type) {
  if (type == Type::quantity) {
    out["x-kubernetes-int-or-string"] = true;
    return;
  }
  out["type"] = to_json(type_name(type));
  if (type == Type::date) out["format"] = "date-time";
  if (type == Type::int32) out["format"] = "int32";
  if (type == Type::int64) out["format"] = "int64";
}

void put_limits(json::object& out, const Field& field) {
  const bool is_text = field.type == Type::text, is_list = field.type == Type::list;
  const Limits& limits = field.limits;
  if (limits.least) out[is_text ? "minLength" : is_list ? "minItems" : "minimum"] = *limits.least;
  if (limits.most) out[is_text ? "maxLength" : is_list ? "maxItems" : "maximum"] = *limits.most;
  if (!limits.pattern.empty() && !is_list) out["pattern"] = to_json(limits.pattern);
  if (limits.nullable) out["nullable"] = true;
  if (limits.choices.empty()) return;
  json::array& choices = out["enum"].emplace_array();
  for (const std::string_view choice : limits.choices)
    choices.emplace_back(field.type == Type::flag ? Json(choice == "true") : Json(to_json(choice)));
}

json::object schema_of(const Field& field);

void put_members(json::object& out, const Field& field) {
  json::array required;
  json::object& members = out["properties"].emplace_object();
  for (const Field& member : field.all_members()) {
    members[to_json(member.name)] = schema_of(member);
    if (member.limits.required) required.emplace_back(to_json(member.name));
  }
  if (!required.empty()) out["required"] = std::move(required);
  for (const Rule& rule : field.rules) {
    if (out.find("x-kubernetes-validations") == out.end()) out["x-kubernetes-validations"] = json::array();
    out["x-kubernetes-validations"].as_array().push_back(
        json::object{{"rule", to_json(rule.cel)}, {"message", to_json(rule.message)}});
  }
}

json::object schema_of(const Field& field) {
  json::object out;
  put_type(out, field.type);
  if (!field.about.empty()) out["description"] = to_json(field.about);
  put_limits(out, field);
  if (!field.preset.empty()) out["default"] = json::parse(to_json(field.preset));
  if (field.type == Type::object) put_members(out, field);
  if (field.type != Type::list && field.type != Type::map) return out;
  json::object items;
  put_type(items, field.items);
  if (!field.limits.pattern.empty()) items["pattern"] = to_json(field.limits.pattern);
  if (field.items == Type::object) put_members(items, field);
  out[field.type == Type::list ? "items" : "additionalProperties"] = std::move(items);
  return out;
}

// ---- what a server does with an object

void complete_members(const Field& field, json::object& object) {
  const auto known = [&](std::string_view name) {
    return std::ranges::any_of(field.all_members(), [&](const Field& member) { return member.name == name; });
  };
  for (auto at = object.begin(); at != object.end();)
    at = known({at->key().data(), at->key().size()}) ? at + 1 : object.erase(at);
  for (const Field& member : field.all_members()) {
    const auto at = object.find(to_json(member.name));
    const bool absent = at == object.end() || (at->value().is_null() && !member.limits.nullable);
    if (absent && member.preset.empty()) {
      if (at != object.end()) object.erase(at);
      continue;
    }
    Json& value = object[to_json(member.name)];
    if (absent) value = json::parse(to_json(member.preset));
    complete(member, value);
  }
}

// ---- what the table allows

bool has_type(Type type, const Json& value) {
  switch (type) {
    case Type::text:
    case Type::date:
      return value.is_string();
    case Type::int32:
    case Type::int64:
      return value.is_int64();
    case Type::flag:
      return value.is_bool();
    case Type::quantity:
      return value.is_string() || value.is_int64();
    case Type::object:
    case Type::map:
      return value.is_object();
    case Type::list:
      return value.is_array();
  }
  return false;
}

std::string defect_of(const Field& field, const Json& value, const std::string& path);

std::string defect_of_members(const Field& field, const json::object& object, const std::string& path) {
  for (const Field& member : field.all_members()) {
    const auto at = object.find(to_json(member.name));
    const std::string inner = fmt::format("{}.{}", path, member.name);
    if (at == object.end()) {
      if (member.limits.required) return fmt::format("{}: Required value", inner);
      continue;
    }
    if (std::string defect = defect_of(member, at->value(), inner); !defect.empty()) return defect;
  }
  for (const Rule& rule : field.rules)
    if (!rule.holds(object)) return fmt::format("{}: Invalid value: {}", path, rule.message);
  return {};
}

bool matches(const Json& value, std::string_view pattern) {
  const json::string& text = value.get_string();
  return RE2::PartialMatch(re2::StringPiece(text.data(), text.size()), re2::StringPiece(pattern.data(), pattern.size()));
}

std::string defect_of(const Field& field, const Json& value, const std::string& path) {
  const Limits& limits = field.limits;
  if (value.is_null() && limits.nullable) return {};
  const auto invalid = [&](std::string_view why) {
    return fmt::format("{}: Invalid value: {}: {}", path, json::serialize(value), why);
  };
  if (!has_type(field.type, value)) return invalid(fmt::format("must be of type {}", type_name(field.type)));
  std::optional<std::int64_t> size;
  if (value.is_int64()) size = value.get_int64();
  if (value.is_string()) size = static_cast<std::int64_t>(value.get_string().size());
  if (value.is_array()) size = static_cast<std::int64_t>(value.get_array().size());
  if (size && limits.least && *size < *limits.least) return invalid(fmt::format("should be at least {}", *limits.least));
  if (size && limits.most && *size > *limits.most) return invalid(fmt::format("should be at most {}", *limits.most));
  if (!limits.choices.empty()) {
    const std::string text = value.is_string() ? std::string(value.get_string()) : json::serialize(value);
    if (std::ranges::find(limits.choices, text) == limits.choices.end()) return invalid("Unsupported value");
  }
  if (value.is_string() && !limits.pattern.empty() && !matches(value, limits.pattern))
    return invalid(fmt::format("should match '{}'", limits.pattern));
  if (field.type == Type::object) return defect_of_members(field, value.get_object(), path);
  const auto defect_of_item = [&](const Json& item, const std::string& inner) -> std::string {
    if (!has_type(field.items, item)) return fmt::format("{}: Invalid value: must be of type {}", inner, type_name(field.items));
    if (field.items == Type::text && !limits.pattern.empty() && !matches(item, limits.pattern))
      return fmt::format("{}: Invalid value: {}: should match '{}'", inner, json::serialize(item), limits.pattern);
    return field.items == Type::object ? defect_of_members(field, item.get_object(), inner) : std::string();
  };
  if (field.type == Type::list)
    for (std::size_t i = 0; i < value.get_array().size(); ++i)
      if (std::string defect = defect_of_item(value.get_array()[i], fmt::format("{}[{}]", path, i)); !defect.empty())
        return defect;
  if (field.type == Type::map)
    for (const auto& [name, item] : value.get_object())
      if (std::string defect = defect_of_item(item, fmt::format("{}.{}", path, std::string_view(name.data(), name.size())));
          !defect.empty())
        return defect;
  return {};
}

}  // namespace

Json definition_of(const CustomKind& kind) {
  json::object version{{"name", to_json(kVersion)}, {"served", true}, {"storage", true}};
  if (!kind.columns.empty()) {
    json::array& columns = version["additionalPrinterColumns"].emplace_array();
    for (const Column& column : kind.columns)
      columns.push_back(json::object{{"name", to_json(column.name)},
                                     {"type", to_json(column.type)},
                                     {"jsonPath", to_json(column.path)},
                                     {"description", to_json(column.about)}});
  }
  json::object members{{"apiVersion", json::object{{"type", "string"}}},
                       {"kind", json::object{{"type", "string"}}},
                       {"metadata", json::object{{"type", "object"}}},
                       {"spec", schema_of(kind.spec)}};
  if (kind.status) {
    members["status"] = schema_of(*kind.status);
    version["subresources"] = json::object{{"status", json::object()}};
  }
  version["schema"] = json::object{{"openAPIV3Schema", json::object{{"type", "object"},
                                                                    {"description", to_json(kind.about)},
                                                                    {"required", json::array{"spec"}},
                                                                    {"properties", std::move(members)}}}};
  json::object names{{"kind", to_json(kind.name)},
                     {"listKind", fmt::format("{}List", kind.name)},
                     {"plural", to_json(kind.plural)},
                     {"singular", to_json(kind.singular)}};
  if (!kind.short_name.empty()) names["shortNames"] = json::array{to_json(kind.short_name)};
  return json::object{{"apiVersion", "apiextensions.k8s.io/v1"},
                      {"kind", "CustomResourceDefinition"},
                      {"metadata", json::object{{"name", fmt::format("{}.{}", kind.plural, kGroup)}}},
                      {"spec", json::object{{"group", to_json(kGroup)},
                                            {"scope", "Namespaced"},
                                            {"names", std::move(names)},
                                            {"versions", json::array{std::move(version)}}}}};
}

void complete(const Field& field, Json& value) {
  if (field.type == Type::object && value.is_object()) complete_members(field, value.get_object());
  if (field.items != Type::object) return;
  if (field.type == Type::list && value.is_array())
    for (Json& item : value.get_array())
      if (item.is_object()) complete_members(field, item.get_object());
  if (field.type == Type::map && value.is_object())
    for (auto& [name, item] : value.get_object())
      if (item.is_object()) complete_members(field, item.get_object());
}

void complete(const CustomKind& kind, Json& object) {
  json::object& members = object.as_object();
  for (auto at = members.begin(); at != members.end();) {
    const std::string_view name(at->key().data(), at->key().size());
    const bool known =
        name == "apiVersion" || name == "kind" || name == "metadata" || name == "spec" || (name == "status" && kind.status);
    at = known ? at + 1 : members.erase(at);
  }
  if (const auto at = members.find("spec"); at != members.end()) complete(kind.spec, at->value());
  if (!kind.status) return;
  if (members.find("status") == members.end()) {
    if (kind.status->preset.empty()) return;
    members["status"] = json::parse(to_json(kind.status->preset));
  }
  complete(*kind.status, members["status"]);
}

std::string defect_of(const CustomKind& kind, const Json& object) {
  const Json* spec = kube::find(object, {"spec"});
  if (spec == nullptr) return "spec: Required value";
  if (std::string defect = defect_of(kind.spec, *spec, "spec"); !defect.empty()) return defect;
  const Json* status = kube::find(object, {"status"});
  return kind.status && status != nullptr ? defect_of(*kind.status, *status, "status") : std::string();
}

}  // namespace rq::op
