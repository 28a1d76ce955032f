// Strict reading of JSON documents: unknown keys are ignored; a repeated known key, a missing required key, a wrong
// type, a number that is not a plain integer in range, invalid UTF-8 and trailing bytes are errors. A stream of parser events
// goes into targets, so that a 64 MiB checkpoint never becomes a tree.
#pragma once

#include <concepts>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/text.h"

namespace rq {

// Receives one value. Every function returns null, or what is wrong. Nothing matches by default.
class JsonTarget {
 public:
  virtual ~JsonTarget() = default;
  virtual const char* on_null() { return kType; }
  virtual const char* on_bool(bool) { return kType; }
  virtual const char* on_unsigned(std::uint64_t) { return kType; }
  virtual const char* on_negative(std::int64_t) { return kType; }
  virtual const char* on_text(std::string_view) { return kType; }
  virtual const char* on_object_begin() { return kType; }
  // The target of that member's value; null to skip it.
  virtual const char* on_key(std::string_view, JsonTarget*&) { return kType; }
  virtual const char* on_object_end() { return nullptr; }
  virtual const char* on_array_begin() { return kType; }
  virtual JsonTarget* element() { return nullptr; }
  virtual const char* on_array_end() { return nullptr; }
  virtual const char* on_parent_end() { return nullptr; }  // of a member of a JsonObject, whether it was there or not

  static constexpr const char* kType = "value of the wrong type";
  static constexpr const char* kRange = "number out of range";
};

// Null, or what is wrong with the document.
using JsonDefect = std::optional<std::string>;
JsonDefect read_json(ConstBuf text, JsonTarget& document);

// The target that reads into `out`: a bool, an integer, a string, or a struct for which `add_members(JsonObject&, Struct&)`
// exists. It may also be a vector of those, or a map by strings or decimals in which the last of equal keys wins. An optional of
// any of them takes null too.
template <class Out, class Value = Out>
std::unique_ptr<JsonTarget> json_target(Out& out);

// An object with known members. A repeated known key and a missing required one are errors.
class JsonObject : public JsonTarget {
 public:
  enum class Need : std::uint8_t { required, optional };
  template <class Value>
  void add(std::string_view name, Value& out, Need need = Need::required) {
    if constexpr (std::derived_from<Value, JsonTarget>) {
      fields_.push_back({name, &out, need});
    } else {
      add(name, own(json_target(out)), need);
    }
  }
  JsonTarget& own(std::unique_ptr<JsonTarget> target) { return *owned_.emplace_back(std::move(target)); }

  const char* on_object_begin() override;
  const char* on_key(std::string_view key, JsonTarget*& target) override;
  const char* on_object_end() override;

 private:
  struct Field {
    std::string_view name;
    JsonTarget* target;
    Need need;
    bool seen = false;
  };
  std::vector<Field> fields_;
  std::vector<std::unique_ptr<JsonTarget>> owned_;
  std::string reason_;
};

template <class T>
concept JsonOptional = requires(T value) {
  value.has_value();
};
template <class T>
concept JsonScalar = std::integral<T> || std::same_as<T, std::string>;
template <class T>
concept JsonList = requires(T value) {
  value.emplace_back();
};

namespace json_targets {

// `Out` is the value itself, an optional of it, or a list that it joins.
template <class Value, class Out>
class Into {
 public:
  explicit Into(Out& out) : out_(out) {}

 protected:
  const char* null() const { return std::same_as<Out, std::optional<Value>> ? nullptr : JsonTarget::kType; }
  const char* store(Value value) {
    if constexpr (JsonList<Out> && !std::same_as<Out, Value>) {
      out_.push_back(std::move(value));
    } else {
      out_ = std::move(value);
    }
    return nullptr;
  }
  Out& out_;
};

template <class Value, class Out>
struct Scalar final : JsonTarget, Into<Value, Out> {
  using Into<Value, Out>::Into;
  const char* on_null() override { return this->null(); }
  const char* on_bool(bool value) override { return take(value); }
  const char* on_unsigned(std::uint64_t value) override { return take_number(value); }
  const char* on_negative(std::int64_t value) override { return std::is_signed_v<Value> ? take_number(value) : kType; }
  const char* on_text(std::string_view value) override { return take(std::string(value)); }

  template <class Read>
  const char* take([[maybe_unused]] Read value) {
    if constexpr (std::same_as<Read, Value>) return this->store(std::move(value));
    return kType;
  }
  const char* take_number([[maybe_unused]] std::integral auto value) {
    if constexpr (std::integral<Value> && !std::same_as<Value, bool>)
      return std::in_range<Value>(value) ? take(static_cast<Value>(value)) : kRange;
    return kType;
  }
};

template <class Value, class Out>
struct Struct final : JsonObject, Into<Value, Out> {
  explicit Struct(Out& out) : Into<Value, Out>(out) { add_members(static_cast<JsonObject&>(*this), current); }
  const char* on_null() override { return this->null(); }
  const char* on_object_end() override {
    const char* wrong = JsonObject::on_object_end();
    return wrong != nullptr ? wrong : this->store(std::exchange(current, Value{}));
  }
  Value current{};
};

// The elements are gathered in `current`, and the whole is stored at its end.
template <class Value, class Out>
struct List final : JsonTarget, Into<Value, Out> {
  using Into<Value, Out>::Into;
  const char* on_null() override { return this->null(); }
  const char* on_array_begin() override { return nullptr; }
  JsonTarget* element() override { return each.get(); }
  const char* on_array_end() override { return this->store(std::exchange(current, {})); }
  Value current;
  const std::unique_ptr<JsonTarget> each = json_target<Value, typename Value::value_type>(current);
};

template <class Value, class Out>
struct Map final : JsonTarget, Into<Value, Out> {
  using Into<Value, Out>::Into;
  const char* on_null() override { return this->null(); }
  const char* on_object_begin() override { return nullptr; }
  const char* on_key(std::string_view text, JsonTarget*& target) override {
    target = each.get();
    if constexpr (std::integral<typename Value::key_type>) {
      const auto number = parse_decimal(text);
      if (!number) return "key that is not a decimal number";
      slot.key = *number;
    } else {
      slot.key = text;
    }
    return nullptr;
  }
  const char* on_object_end() override { return this->store(std::exchange(slot.all, {})); }
  struct Slot {
    Slot& operator=(typename Value::mapped_type value) {
      all[key] = std::move(value);
      return *this;
    }
    Value all;
    typename Value::key_type key{};
  } slot;
  const std::unique_ptr<JsonTarget> each = json_target<Slot, typename Value::mapped_type>(slot);
};

}  // namespace json_targets

template <class Out, class Value>
std::unique_ptr<JsonTarget> json_target(Out& out) {
  if constexpr (JsonOptional<Value>) {
    return json_target<Out, typename Value::value_type>(out);
  } else if constexpr (JsonScalar<Value>) {
    return std::make_unique<json_targets::Scalar<Value, Out>>(out);
  } else if constexpr (JsonList<Value>) {
    return std::make_unique<json_targets::List<Value, Out>>(out);
  } else if constexpr (requires { typename Value::mapped_type; }) {
    return std::make_unique<json_targets::Map<Value, Out>>(out);
  } else {
    return std::make_unique<json_targets::Struct<Value, Out>>(out);
  }
}

}  // namespace rq
