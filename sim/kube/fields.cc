#include "sim/kube/fields.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <utility>

namespace rq::sim {
namespace {

namespace json = boost::json;
using kube::Json;

std::string text_of(const json::string_view text) { return {text.data(), text.size()}; }

// The name of an element in a path; empty: the list is one value. A port's protocol is TCP where none is said.
std::string element_name(const Kind& kind, std::string_view list, const Json& element) {
  if (is_set(list)) return "[" + json::serialize(element) + "]";
  std::string out;
  for (const std::string_view key : list_keys(kind, list)) {
    const Json* value = kube::find(element, {key});
    if (value == nullptr && key != "protocol") return {};
    out.append(out.empty() ? "[" : ",").append(key).append("=").append(value == nullptr ? "\"TCP\"" : json::serialize(*value));
  }
  return out.empty() ? out : out + "]";
}

bool is_keyed(const Kind& kind, std::string_view list, const json::array& elements) {
  if (!is_set(list) && list_keys(kind, list).empty()) return false;
  return std::ranges::all_of(elements, [&](const Json& element) { return !element_name(kind, list, element).empty(); });
}

void add_fields(const Kind& kind, const Json& value, FieldPath& path, Fields& out) {
  const std::string name = path.empty() ? "" : path.back();
  if (const json::object* object = value.if_object(); object != nullptr && !object->empty() && !is_atomic(name)) {
    for (const auto& [key, member] : *object) {
      path.push_back(text_of(key));
      add_fields(kind, member, path, out);
      path.pop_back();
    }
    return;
  }
  const json::array* list = value.if_array();
  if (list == nullptr || list->empty() || !is_keyed(kind, name, *list)) {
    out[path] = json::serialize(value);
    return;
  }
  for (const Json& element : *list) {
    path.push_back(element_name(kind, name, element));
    out[path] = "";
    if (element.is_object()) add_fields(kind, element, path, out);
    path.pop_back();
  }
}

// What the server sets, and what says which object it is.
bool is_own(const FieldPath& path) {
  static constexpr std::string_view kOwn[] = {"creationTimestamp",
                                              "deletionGracePeriodSeconds",
                                              "deletionTimestamp",
                                              "generateName",
                                              "generation",
                                              "managedFields",
                                              "name",
                                              "namespace",
                                              "resourceVersion",
                                              "uid"};
  if (path.size() == 1) return path[0] == "apiVersion" || path[0] == "kind" || path[0] == "metadata";
  return path.size() == 2 && path[0] == "metadata" && std::ranges::find(kOwn, path[1]) != std::end(kOwn);
}

void merge_into(const Kind& kind, std::string_view name, Json& live, const Json& wanted) {
  if (wanted.is_object() && live.is_object() && !is_atomic(name)) {
    for (const auto& [key, member] : wanted.get_object()) {
      Json& into = live.get_object()[key];
      merge_into(kind, {key.data(), key.size()}, into, member);
    }
    return;
  }
  if (!wanted.is_array() || !live.is_array() || !is_keyed(kind, name, wanted.get_array()) ||
      !is_keyed(kind, name, live.get_array())) {
    live = wanted;
    return;
  }
  json::array& list = live.get_array();
  for (const Json& element : wanted.get_array()) {
    const std::string wanted_name = element_name(kind, name, element);
    const auto same =
        std::ranges::find_if(list, [&](const Json& other) { return element_name(kind, name, other) == wanted_name; });
    if (same == list.end()) {
      list.push_back(element);
    } else if (element.is_object()) {
      merge_into(kind, {}, *same, element);
    }
  }
}

// True: nothing is left of the value.
bool remove_below(const Kind& kind, Json& value, const FieldPath& path, std::size_t at) {
  if (at == path.size()) return true;
  if (json::object* object = value.if_object()) {
    const auto member = object->find(path[at]);
    if (member == object->end() || !remove_below(kind, member->value(), path, at + 1)) return false;
    object->erase(member);
    return object->empty();
  }
  json::array* list = value.if_array();
  if (list == nullptr) return false;
  const auto named = [&](const Json& element) { return element_name(kind, path[at - 1], element) == path[at]; };
  const auto element = std::ranges::find_if(*list, named);
  if (element == list->end() || !remove_below(kind, *element, path, at + 1)) return false;
  list->erase(element);
  return list->empty();
}

// The path itself, or something in it.
bool has_below(const FieldSet& fields, const FieldPath& path) {
  const auto next = fields.lower_bound(path);
  return next != fields.end() && next->size() >= path.size() && std::equal(path.begin(), path.end(), next->begin());
}

}  // namespace

Fields fields_of(const Kind& kind, const Json& object) {
  Fields all;
  FieldPath path;
  add_fields(kind, object, path, all);
  std::erase_if(all, [](const auto& field) { return is_own(field.first); });
  return all;
}

void merge_fields(const Kind& kind, Json& live, const Json& wanted) { merge_into(kind, {}, live, wanted); }
void remove_field(const Kind& kind, Json& object, const FieldPath& path) { remove_below(kind, object, path, 0); }

void merge_patch(Json& target, const Json& patch) {
  const json::object* members = patch.if_object();
  if (members == nullptr) {
    target = patch;
    return;
  }
  if (!target.is_object()) target = json::object();
  for (const auto& [key, value] : *members) {
    if (value.is_null()) {
      target.get_object().erase(key);
    } else {
      merge_patch(target.get_object()[key], value);
    }
  }
}

void FieldOwners::changed(const Manager& by, const Fields& before, const Fields& after) {
  FieldSet touched;
  for (const auto& [path, value] : after)
    if (const auto old = before.find(path); old == before.end() || old->second != value) touched.insert(path);
  const auto disown = [&](const FieldPath& path) {
    for (auto& [manager, fields] : owned_) fields.erase(path);
  };
  for (const FieldPath& path : touched) disown(path);
  for (const auto& [path, value] : before)
    if (!after.contains(path)) disown(path);
  owned_[by].merge(touched);
}

FieldSet FieldOwners::applied(const Manager& by, const Fields& live, const Fields& wanted) {
  FieldSet named, dropped;
  for (const auto& [path, value] : wanted) named.insert(path);
  for (const FieldPath& path : owned_[by])
    if (!named.contains(path)) dropped.insert(path);
  for (auto& entry : owned_) {
    FieldSet& fields = entry.second;
    if (entry.first == by) continue;
    std::erase_if(fields, [&](const FieldPath& path) {
      const auto now = wanted.find(path);
      const auto was = live.find(path);
      return now != wanted.end() && (was == live.end() || was->second != now->second);
    });
    std::erase_if(dropped, [&](const FieldPath& path) { return has_below(fields, path); });
  }
  owned_[by] = std::move(named);
  return dropped;
}

}  // namespace rq::sim
