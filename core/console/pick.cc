#include "core/console/pick.h"

#include <fmt/format.h>

#include "core/base/histogram.h"

namespace rq::console {
namespace {

using boost::json::array;
using boost::json::object;
using kube::Json;
using Kind = Member::Kind;

constexpr std::size_t kBuckets = std::tuple_size_v<decltype(Histogram::buckets)>;

bool is_count(const Json* value) { return value != nullptr && (value->is_int64() || value->is_uint64()); }

bool is_histogram(const Json& value) {
  const array& buckets = kube::list_at(value, {"buckets"});
  if (buckets.size() != kBuckets || !is_count(kube::find(value, {"count"})) || !is_count(kube::find(value, {"sum_us"})))
    return false;
  for (const Json& bucket : buckets)
    if (!is_count(&bucket)) return false;
  return true;
}

Json empty_of(Kind kind) {
  switch (kind) {
    case Kind::number:
      return 0;
    case Kind::flag:
      return false;
    case Kind::text:
      return "";
    case Kind::object:
      return object();
    case Kind::histogram:
      return object{{"buckets", array()}, {"count", 0}, {"sum_us", 0}};
  }
  return nullptr;
}

bool fits(const Json& value, Kind kind) {
  switch (kind) {
    case Kind::number:
      return is_count(&value);
    case Kind::flag:
      return value.is_bool();
    case Kind::text:
      return value.is_string();
    case Kind::object:
      return value.is_object();
    case Kind::histogram:
      return is_histogram(value);
  }
  return false;
}

std::string name_of_member(const Member& member) {
  return member.object.empty() ? std::string(member.key) : fmt::format("{}.{}", member.object, member.key);
}

}  // namespace

std::expected<Json, std::string> pick(const Json& document, std::span<const Member> members) {
  if (!document.is_object()) return std::unexpected<std::string>("no JSON object");
  object out;
  for (const Member& member : members) {
    const Json* value =
        member.object.empty() ? kube::find(document, {member.key}) : kube::find(document, {member.object, member.key});
    if (value == nullptr && member.needed) return std::unexpected("missing key " + name_of_member(member));
    if (value != nullptr && !fits(*value, member.kind))
      return std::unexpected("value of the wrong type at " + name_of_member(member));
    object* into = &out;
    if (!member.object.empty()) {
      Json& inner = out[view_of(member.object)];
      if (!inner.is_object()) inner = object();
      into = &inner.get_object();
    }
    (*into)[view_of(member.key)] = value == nullptr ? empty_of(member.kind) : *value;
  }
  return Json(std::move(out));
}

std::uint64_t count_at(const Json& from, kube::Path path) {
  const Json* value = kube::find(from, path);
  if (value == nullptr) return 0;
  if (value->is_uint64()) return value->get_uint64();
  return value->is_int64() && value->get_int64() > 0 ? static_cast<std::uint64_t>(value->get_int64()) : 0;
}

void put_json(JsonWriter& json, const Json& value) {
  switch (value.kind()) {
    case boost::json::kind::null:
      json.null();
      return;
    case boost::json::kind::bool_:
      json.value(value.get_bool());
      return;
    case boost::json::kind::int64:
      json.value(std::int64_t{value.get_int64()});
      return;
    case boost::json::kind::uint64:
      json.value(std::uint64_t{value.get_uint64()});
      return;
    case boost::json::kind::double_:
      json.value(fmt::format("{}", value.get_double()));
      return;
    case boost::json::kind::string:
      json.value(std::string_view(value.get_string().data(), value.get_string().size()));
      return;
    case boost::json::kind::array:
      json.begin_array();
      for (const Json& element : value.get_array()) put_json(json, element);
      json.end_array();
      return;
    case boost::json::kind::object:
      json.begin_object();
      for (const auto& [key, member] : value.get_object()) {
        json.key({key.data(), key.size()});
        put_json(json, member);
      }
      json.end_object();
  }
}

}  // namespace rq::console
