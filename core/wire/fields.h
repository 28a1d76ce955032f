// One table defines a JSON object for both its writer and its reader. A struct has a table if `fields_of` takes it:
//
//   Fields<Row> fields_of(const Row&) {
//     static constexpr Field<Row> kFields[] = {field<&Row::name>("name", kRequired), field<&Row::depth>("depth")};
//     return kFields;
//   }
//
// A member is a bool, an integer, a string or a struct with a table. It may also be a vector of strings or structs, or an
// optional of any of these. The writer keeps the table's order and omits an empty optional. The reader ignores unknown keys.
#pragma once

#include <algorithm>
#include <concepts>
#include <memory>
#include <span>
#include <tl/expected.hpp>
#include <utility>

#include "core/base/delivery_policy.h"
#include "core/base/json_reader.h"
#include "core/base/json_writer.h"

namespace rq::wire {

enum Presence : std::uint8_t {
  kRequired,  // A document without it is invalid.
  kStandard,  // Every release writes it, and a reader can do without it.
  kAdded,     // Some release lacks it.
  kIfSet,     // It is omitted while it is false, zero or empty.
};

// Reads one object into the members that were added to it.
class FieldsReader : public JsonObject {
 public:
  explicit FieldsReader(Presence needed = kRequired) : needed_(needed) {}
  void add_member(std::string_view name, Presence presence, std::unique_ptr<JsonTarget> target);
  void add_policy(DeliveryPolicy& policy) { add_policy_keys().policy_ = &policy; }
  void add_policy(std::optional<DeliveryPolicy>& policy) { add_policy_keys().reported_ = &policy; }
  const char* on_object_end() override;

 private:
  FieldsReader& add_policy_keys();

  const Presence needed_;
  std::vector<std::unique_ptr<JsonTarget>> targets_;
  std::string mode_;
  std::optional<std::uint64_t> ttl_;
  DeliveryPolicy* policy_ = nullptr;
  std::optional<DeliveryPolicy>* reported_ = nullptr;
};

template <class Row>
struct Field {
  std::string_view name;  // empty if it stands for several keys
  Presence presence;
  void (*put)(JsonWriter&, const Field&, const Row&, Presence up_to);
  void (*add)(FieldsReader&, const Field&, Row&);
};
template <class Row>
using Fields = std::span<const Field<Row>>;

// Writes the members of the open object, without those whose presence is beyond `up_to`.
template <class Row>
void put_fields(JsonWriter& json, const Row& row, Presence up_to = kIfSet) {
  for (const Field<Row>& one : fields_of(row))
    if (one.presence <= up_to) one.put(json, one, row, up_to);
}
template <class Row>
void add_fields(FieldsReader& reader, Row& row) {
  for (const Field<Row>& one : fields_of(row)) one.add(reader, one, row);
}

namespace detail {

template <class T>
concept Optional = requires(T value) {
  value.has_value();
};
template <class T>
concept Scalar = std::integral<T> || std::same_as<T, std::string>;
template <class T>
concept List = !Scalar<T> && requires(T value) {
  value.emplace_back();
};

template <class Value>
void put_value(JsonWriter& json, const Value& value, Presence up_to) {
  if constexpr (Optional<Value>) {
    put_value(json, *value, up_to);
  } else if constexpr (List<Value>) {
    json.begin_array();
    for (const auto& element : value) put_value(json, element, up_to);
    json.end_array();
  } else if constexpr (Scalar<Value>) {
    json.value(value);
  } else {
    put_fields(json.begin_object(), value, up_to);
    json.end_object();
  }
}

template <class Value>
bool is_omitted(const Value& value, Presence presence) {
  if constexpr (Optional<Value>) return !value.has_value();
  if constexpr (List<Value>) return presence == kIfSet && value.empty();
  if constexpr (Scalar<Value>) return presence == kIfSet && value == Value{};
  return false;
}

// `Out` is the value itself, an optional of it, or a list that it joins.
template <class Value, class Out>
const char* store(Out& out, Value value) {
  if constexpr (std::is_assignable_v<Out&, Value>) {
    out = std::move(value);
  } else if constexpr (Optional<Out>) {
    out->push_back(std::move(value));
  } else {
    out.push_back(std::move(value));
  }
  return nullptr;
}

template <class Value, class Out>
class ScalarReader final : public JsonTarget {
 public:
  explicit ScalarReader(Out& out) : out_(out) {}
  const char* on_null() override { return std::same_as<Out, std::optional<Value>> ? nullptr : kType; }
  const char* on_bool(bool value) override { return take(value); }
  const char* on_unsigned(std::uint64_t value) override { return take_number(value); }
  const char* on_negative(std::int64_t value) override { return std::is_signed_v<Value> ? take_number(value) : kType; }
  const char* on_text(std::string_view value) override { return take(std::string(value)); }

 private:
  template <class Read>
  const char* take(Read value) {
    if constexpr (std::same_as<Read, Value>) return store(out_, std::move(value));
    return kType;
  }
  const char* take_number([[maybe_unused]] std::integral auto value) {
    if constexpr (std::integral<Value> && !std::same_as<Value, bool>)
      return std::in_range<Value>(value) ? take(static_cast<Value>(value)) : kRange;
    return kType;
  }
  Out& out_;
};

template <class Row, class Out>
class RowReader final : public FieldsReader {
 public:
  explicit RowReader(Out& out) : out_(out) { add_fields(*this, row_); }
  const char* on_object_end() override {
    const char* wrong = FieldsReader::on_object_end();
    return wrong != nullptr ? wrong : store(out_, std::exchange(row_, Row{}));
  }

 private:
  Out& out_;
  Row row_{};
};

template <class Out>
class ListReader final : public JsonTarget {
 public:
  ListReader(Out& out, std::unique_ptr<JsonTarget> element) : out_(out), element_(std::move(element)) {}
  const char* on_array_begin() override {
    if constexpr (Optional<Out>) out_.emplace();
    return nullptr;
  }
  JsonTarget* element() override { return element_.get(); }

 private:
  Out& out_;
  std::unique_ptr<JsonTarget> element_;
};

template <class Row, class Value>
Row row_of(Value Row::*);

}  // namespace detail

template <class Out, class Value = Out>
std::unique_ptr<JsonTarget> reader_of(Out& out) {
  if constexpr (detail::Optional<Value>) {
    return reader_of<Out, typename Value::value_type>(out);
  } else if constexpr (detail::List<Value>) {
    return std::make_unique<detail::ListReader<Out>>(out, reader_of<Out, typename Value::value_type>(out));
  } else if constexpr (detail::Scalar<Value>) {
    return std::make_unique<detail::ScalarReader<Value, Out>>(out);
  } else {
    return std::make_unique<detail::RowReader<Value, Out>>(out);
  }
}

// --- the rows of a table

template <auto kMember, class Row = decltype(detail::row_of(kMember))>
constexpr Field<Row> field(std::string_view name, Presence presence = kStandard) {
  return {name, presence,
          [](JsonWriter& json, const Field<Row>& self, const Row& row, Presence up_to) {
            if (!detail::is_omitted(row.*kMember, self.presence)) detail::put_value(json.key(self.name), row.*kMember, up_to);
          },
          [](FieldsReader& reader, const Field<Row>& self, Row& row) {
            reader.add_member(self.name, self.presence, reader_of(row.*kMember));
          }};
}

// The two keys of a delivery policy. A mode that this version does not know counts as not reported.
template <auto kMember, DeliveryPolicy::NoTtl kNoTtl, class Row = decltype(detail::row_of(kMember))>
constexpr Field<Row> policy_fields() {
  return {{},
          kStandard,
          [](JsonWriter& json, const Field<Row>&, const Row& row, Presence) {
            if (const std::optional<DeliveryPolicy> policy = row.*kMember) policy->put(json, kNoTtl);
          },
          [](FieldsReader& reader, const Field<Row>&, Row& row) { reader.add_policy(row.*kMember); }};
}

// All keys of a base class, or of a member that is no object of its own.
template <class Base, class Row>
constexpr Field<Row> base_fields() {
  return {{},
          kRequired,
          [](JsonWriter& json, const Field<Row>&, const Row& row, Presence up_to) { put_fields<Base>(json, row, up_to); },
          [](FieldsReader& reader, const Field<Row>&, Row& row) { add_fields<Base>(reader, row); }};
}
template <auto kMember, class Row = decltype(detail::row_of(kMember))>
constexpr Field<Row> part_fields() {
  return {{},
          kRequired,
          [](JsonWriter& json, const Field<Row>&, const Row& row, Presence up_to) { put_fields(json, row.*kMember, up_to); },
          [](FieldsReader& reader, const Field<Row>&, Row& row) { add_fields(reader, row.*kMember); }};
}

// --- whole objects

template <class Row>
void put_object(JsonWriter& json, const Row& row, Presence up_to = kIfSet) {
  detail::put_value(json, row, up_to);
}

template <class Row>
std::string json_of(const Row& row) {
  std::string out;
  JsonWriter json(out);
  put_object(json, row);
  return out;
}

// The failure says what is wrong with the document. It must have every key up to `needed`.
template <class Row>
tl::expected<Row, std::string> read_object(ConstBuf json, Presence needed = kRequired) {
  Row row{};
  FieldsReader reader(needed);
  add_fields(reader, row);
  if (JsonDefect defect = read_json(json, reader)) return tl::unexpected(std::move(*defect));
  return row;
}

// A long list is written element by element, between these two calls. They write the rest of the object.
template <class Row>
void open_list(JsonWriter& json, const Row& row, std::string_view list) {
  json.begin_object();
  for (auto one = fields_of(row).begin(); one->name != list; ++one) one->put(json, *one, row, kIfSet);
  json.key(list).begin_array();
}
template <class Row>
void close_list(JsonWriter& json, const Row& row, std::string_view list) {
  json.end_array();
  const Fields<Row> all = fields_of(row);
  for (auto one = std::ranges::find(all, list, &Field<Row>::name); ++one != all.end();) one->put(json, *one, row, kIfSet);
  json.end_object();
}

}  // namespace rq::wire
