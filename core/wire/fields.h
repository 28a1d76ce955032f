// One table defines a JSON object for both its writer and its reader. A struct has a table if `fields_of` takes it:
//
//   constexpr Field<Row> kRowFields[] = {field<&Row::name>("name", kRequired), field<&Row::depth>("depth")};
//   Fields<Row> fields_of(const Row&) { return kRowFields; }
//
// A member has any type that json_target() reads, except a map. The writer keeps the table's order and omits an empty optional.
// The reader ignores unknown keys.
#pragma once

#include <algorithm>
#include <expected>
#include <span>
#include <utility>

#include "core/base/delivery_policy.h"
#include "core/base/json_reader.h"
#include "core/base/json_writer.h"

namespace rq::wire {

enum Presence : std::uint8_t {
  kRequired,  // A document without it is invalid.
  kStandard,  // A reader can do without it.
  kDetail,    // Likewise, and the Console leaves it out of its snapshot, which repeats every Broker's Channels.
  kIfSet,     // It is omitted while it is false, zero or empty.
};

template <class Row>
struct Field {
  std::string_view name;  // empty if it stands for several keys
  Presence presence;
  void (*put)(JsonWriter&, const Field&, const Row&, Presence up_to);
  void (*add)(JsonObject&, const Field&, Row&, Presence needed);
};
template <class Row>
using Fields = std::span<const Field<Row>>;

// Writes the members of the open object, without those whose presence is beyond `up_to`.
template <class Row>
void put_fields(JsonWriter& json, const Row& row, Presence up_to = kIfSet) {
  for (const Field<Row>& one : fields_of(row))
    if (one.presence <= up_to) one.put(json, one, row, up_to);
}
template <class Value>
void put_value(JsonWriter& json, const Value& value, Presence up_to = kIfSet) {
  if constexpr (JsonOptional<Value>) {
    put_value(json, *value, up_to);
  } else if constexpr (JsonScalar<Value>) {
    json.value(value);
  } else if constexpr (JsonList<Value>) {
    json.begin_array();
    for (const auto& element : value) put_value(json, element, up_to);
    json.end_array();
  } else {
    put_fields(json.begin_object(), value, up_to);
    json.end_object();
  }
}

// The object must have every key whose presence is at most `needed`.
template <class Row>
void add_members(JsonObject& object, Row& row, Presence needed = kRequired) {
  for (const Field<Row>& one : fields_of(row)) one.add(object, one, row, needed);
}

// --- the rows of a table

template <class Row, class Value>
Row row_of(Value Row::*);

constexpr JsonObject::Need need_of(Presence presence, Presence needed) {
  return presence <= needed ? JsonObject::Need::required : JsonObject::Need::optional;
}

template <class Value>
bool is_omitted(const Value& value, Presence presence) {
  if constexpr (JsonOptional<Value>) return !value.has_value();
  if constexpr (JsonList<Value>) return presence == kIfSet && value.empty();
  if constexpr (JsonScalar<Value>) return presence == kIfSet && value == Value{};
  return false;
}

// `kPath` leads from the row to the value: to a member of its own, of a base class, or of one of its members.
template <class Row, auto... kPath>
constexpr Field<Row> field_at(std::string_view name, Presence presence = kStandard) {
  return {name, presence,
          [](JsonWriter& json, const Field<Row>& self, const Row& row, Presence up_to) {
            const auto& value = (row.*....*kPath);
            if (!is_omitted(value, self.presence)) put_value(json.key(self.name), value, up_to);
          },
          [](JsonObject& object, const Field<Row>& self, Row& row, Presence needed) {
            object.add(self.name, (row.*....*kPath), need_of(self.presence, needed));
          }};
}
template <auto kMember, class Row = decltype(row_of(kMember))>
constexpr Field<Row> field(std::string_view name, Presence presence = kStandard) {
  return field_at<Row, kMember>(name, presence);
}

// A key that the reader ignores.
template <class Row>
constexpr Field<Row> unread_field(std::string_view name, decltype(Field<Row>::put) put) {
  return {name, kStandard, put, [](JsonObject&, const Field<Row>&, Row&, Presence) {}};
}
// The place of a key that the caller of put_between() writes.
template <class Row>
constexpr Field<Row> place_of(std::string_view name) {
  return unread_field<Row>(name, [](JsonWriter&, const Field<Row>&, const Row&, Presence) {});
}
// A second key for a member.
template <auto kMember, class Row = decltype(row_of(kMember))>
constexpr Field<Row> echo_field(std::string_view name) {
  return unread_field<Row>(name, field_at<Row, kMember>(name).put);
}
// A key that is always zero or empty.
template <class Value, class Row>
constexpr Field<Row> blank_field(std::string_view name) {
  return unread_field<Row>(
      name, [](JsonWriter& json, const Field<Row>& self, const Row&, Presence) { put_value(json.key(self.name), Value{}); });
}

// An object of its own for some members of the same row.
template <class Row, const auto& kFields>
constexpr Field<Row> nested_fields(std::string_view name, Presence presence = kStandard) {
  return {name, presence,
          [](JsonWriter& json, const Field<Row>& self, const Row& row, Presence up_to) {
            json.key(self.name).begin_object();
            for (const Field<Row>& one : kFields)
              if (one.presence <= up_to) one.put(json, one, row, up_to);
            json.end_object();
          },
          [](JsonObject& object, const Field<Row>& self, Row& row, Presence needed) {
            auto nested = std::make_unique<JsonObject>();
            for (const Field<Row>& one : kFields) one.add(*nested, one, row, needed);
            object.add(self.name, object.own(std::move(nested)), need_of(self.presence, needed));
          }};
}

// A mode that this version does not know leaves `out` as it is, like one that is not reported.
template <class Out>
struct PolicyTarget final : JsonTarget {
  explicit PolicyTarget(Out& policy) : out(policy) {}
  const char* on_text(std::string_view text) override {
    mode = text;
    return nullptr;
  }
  const char* on_parent_end() override {
    const std::optional<DeliveryPolicy> read = DeliveryPolicy::parse(std::exchange(mode, {}), std::exchange(ttl, {}));
    if (read && read->ttl_discard && !read->valid()) return "a TTL Topic without a valid TTL";
    if (read) out = read->ttl_discard ? *read : DeliveryPolicy{};
    return nullptr;
  }
  Out& out;
  std::string mode;
  std::optional<std::uint64_t> ttl;
};

// The two keys of a delivery policy.
template <auto kMember, DeliveryPolicy::NoTtl kNoTtl, class Row = decltype(row_of(kMember))>
constexpr Field<Row> policy_fields() {
  return {{},
          kStandard,
          [](JsonWriter& json, const Field<Row>&, const Row& row, Presence) {
            if (const std::optional<DeliveryPolicy> policy = row.*kMember) policy->put(json, kNoTtl);
          },
          [](JsonObject& object, const Field<Row>&, Row& row, Presence) {
            auto target = std::make_unique<decltype(PolicyTarget(row.*kMember))>(row.*kMember);
            object.add(DeliveryPolicy::kTtlKey, target->ttl, JsonObject::Need::optional);
            object.add(DeliveryPolicy::kModeKey, object.own(std::move(target)), JsonObject::Need::optional);
          }};
}

// All keys of a base class.
template <class Base, class Row>
constexpr Field<Row> base_fields() {
  return {{},
          kRequired,
          [](JsonWriter& json, const Field<Row>&, const Row& row, Presence up_to) { put_fields<Base>(json, row, up_to); },
          [](JsonObject& object, const Field<Row>&, Row& row, Presence needed) { add_members<Base>(object, row, needed); }};
}

// All keys of a member that is no object of its own.
template <auto kMember, class Row = decltype(row_of(kMember))>
constexpr Field<Row> part_fields() {
  return {{},
          kRequired,
          [](JsonWriter& json, const Field<Row>&, const Row& row, Presence up_to) { put_fields(json, row.*kMember, up_to); },
          [](JsonObject& object, const Field<Row>&, Row& row, Presence needed) { add_members(object, row.*kMember, needed); }};
}

// --- whole objects

template <class Row>
std::string json_of(const Row& row) {
  std::string out;
  JsonWriter json(out);
  put_value(json, row);
  return out;
}

// The failure says what is wrong with the document.
template <class Row>
std::expected<Row, std::string> read_object(ConstBuf json, Presence needed = kRequired) {
  Row row{};
  JsonObject reader;
  add_members(reader, row, needed);
  if (JsonDefect defect = read_json(json, reader)) return std::unexpected(std::move(*defect));
  return row;
}

// Writes the members that stand between these two keys. An empty name is the start or the end of the table.
template <class Row>
void put_between(JsonWriter& json, const Row& row, std::string_view after, std::string_view before) {
  const Fields<Row> all = fields_of(row);
  auto one = after.empty() ? all.begin() : std::ranges::find(all, after, &Field<Row>::name) + 1;
  for (; one != all.end() && (before.empty() || one->name != before); ++one) one->put(json, *one, row, kIfSet);
}

// A long list is written element by element, between these two calls. They write the rest of the object.
template <class Row>
void open_list(JsonWriter& json, const Row& row, std::string_view list) {
  put_between(json.begin_object(), row, {}, list);
  json.key(list).begin_array();
}
template <class Row>
void close_list(JsonWriter& json, const Row& row, std::string_view list) {
  put_between(json.end_array(), row, list, {});
  json.end_object();
}

}  // namespace rq::wire
