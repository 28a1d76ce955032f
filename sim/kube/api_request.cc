#include "sim/kube/api_request.h"

#include <utility>
#include <vector>

#include "core/base/text.h"

namespace rq::sim {
namespace {

std::vector<std::string> split(std::string_view text, char by) {
  std::vector<std::string> out;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find(by), text.size());
    if (end > 0) out.emplace_back(trimmed(text.substr(0, end), " "));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return out;
}

// "a=b", "a==b", "a!=b", "a" or "!a".
bool holds(std::string_view term, const std::optional<std::string_view> (*value)(const kube::Json&, std::string_view),
           const kube::Json& object) {
  const std::size_t equal = term.find('=');
  if (equal == term.npos) {
    const bool absent = term.starts_with('!');
    return value(object, term.substr(absent ? 1 : 0)).has_value() != absent;
  }
  const bool unequal = equal > 0 && term[equal - 1] == '!';
  const std::string_view name = term.substr(0, equal - (unequal ? 1 : 0));
  const std::string_view wanted =
      term.substr(term.find_first_not_of('=', equal) == term.npos ? term.size() : term.find_first_not_of('=', equal));
  return (value(object, name) == wanted) != unequal;
}

const std::optional<std::string_view> label(const kube::Json& object, std::string_view name) {
  const kube::Json* found = kube::find(object, {"metadata", "labels", name});
  return found == nullptr ? std::nullopt : std::optional(kube::text_at(*found, {}));
}

const std::optional<std::string_view> field(const kube::Json& object, std::string_view name) {
  const std::size_t dot = name.find('.');
  return dot == name.npos ? kube::text_at(object, {name}) : kube::text_at(object, {name.substr(0, dot), name.substr(dot + 1)});
}

}  // namespace

bool ApiRequest::selects(const kube::Json& object) const {
  if (!place.name_space.empty() && kube::text_at(object, {"metadata", "namespace"}) != place.name_space) return false;
  for (const std::string& term : split(parameter("labelSelector"), ','))
    if (!holds(term, label, object)) return false;
  for (const std::string& term : split(parameter("fieldSelector"), ','))
    if (!holds(term, field, object)) return false;
  return true;
}

std::optional<ApiRequest> read_api_request(std::string_view text) {
  const auto target = http::parse_target(text);
  auto query = target ? http::Query::parse(target->query) : std::nullopt;
  if (!query) return std::nullopt;
  const std::vector<std::string> parts = split(target->path, '/');
  const bool core = !parts.empty() && parts[0] == "api";
  const std::size_t begin = core ? 2 : 3;
  if (parts.size() <= begin || (!core && parts[0] != "apis")) return std::nullopt;
  // "namespaces" is a resource itself, and a folder of others.
  std::size_t at = begin;
  ApiRequest out;
  out.query = std::move(*query);
  if (parts[at] == "namespaces" && parts.size() >= begin + 3 && parts[begin + 2] != "status") {
    out.place.name_space = parts[begin + 1];
    at += 2;
  }
  out.place.kind = find_kind(core ? std::string_view() : parts[1], parts[begin - 1], parts[at]);
  if (out.place.kind == nullptr || parts.size() > at + 3) return std::nullopt;
  if (parts.size() > at + 1) out.place.name = parts[at + 1];
  if (parts.size() > at + 2) out.subresource = parts[at + 2];
  const bool known = out.subresource.empty() || (out.subresource == "status" && out.place.kind->has_status) ||
                     ((out.subresource == "eviction" || out.subresource == "portforward") && out.place.kind->name == "Pod");
  return known ? std::optional(std::move(out)) : std::nullopt;
}

}  // namespace rq::sim
