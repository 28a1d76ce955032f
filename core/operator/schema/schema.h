// Custom resources as tables: what each field is, what it holds where nobody says it, and what it may hold. The definitions that
// an API server gets are made from them, and whoever has no such server, as the simulator, treats objects by the same table.
//
//  I1 Every field says in a sentence what it does: `kubectl explain` shows it.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "core/api/resources.h"
#include "core/kube/json.h"

namespace rq::op {

enum class Type : std::uint8_t {
  text,
  date,  // a text, RFC 3339
  int32,
  int64,
  flag,
  quantity,  // a text or a number, as Kubernetes has them for CPU, memory and storage
  object,    // of `members`
  map,       // of any names to values of the type `items`
  list,      // of `items`; where these are objects, `members` are theirs
};

struct Limits {
  std::optional<std::int64_t> least{}, most{};  // of a number, or of the length of a text or list
  std::string_view pattern{};                   // of a text, or of each in a list
  std::span<const std::string_view> choices{};
  bool required = false, nullable = false;
};

// What has to hold between members of an object: in CEL for a server, and as a function for everybody else.
struct Rule {
  std::string_view cel, message;
  bool (*holds)(const kube::Json& object);
};

struct Field {
  std::string_view name;
  Type type;
  std::string_view about;
  std::string_view preset{};  // as JSON. Empty: without one the field is absent
  Limits limits{};
  std::span<const Field> members{};
  Type items = Type::text;
  std::span<const Rule> rules{};
  std::span<const Field> (*make_members)() = nullptr;  // instead of `members`, where another table defines them

  std::span<const Field> all_members() const { return make_members != nullptr ? make_members() : members; }
};

struct Column {
  std::string_view name, type, path, about;
};

struct CustomKind {
  std::string_view name, plural, singular, short_name;
  std::string_view about;
  Field spec;
  std::optional<Field> status;  // a subresource
  std::span<const Column> columns;
};

using api::kGroup, api::kVersion;

extern const CustomKind kRustQueue, kRustQueueTopic, kRustQueueChannel;
std::span<const Field> declared_topic_fields();  // of an entry of spec.topics

kube::Json definition_of(const CustomKind& kind);  // a CustomResourceDefinition

// What a server does with an object before it keeps it: drops what it does not know, and puts in what nobody said.
void complete(const CustomKind& kind, kube::Json& object);
void complete(const Field& field, kube::Json& value);
// The first thing about it that the table does not allow, with the path of the field; empty: none. Of a completed object.
std::string defect_of(const CustomKind& kind, const kube::Json& object);

}  // namespace rq::op
