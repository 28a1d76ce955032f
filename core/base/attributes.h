// What a message can carry beside its body.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace rq {

// An empty member is absent. A key can name a customer, so no log, metric or error text has one.
struct Attributes {
  static constexpr std::size_t kKeyBytesMax = 128, kTraceparentBytes = 55;

  std::string_view key{}, traceparent{};

  bool empty() const { return key.empty() && traceparent.empty(); }
  bool operator==(const Attributes&) const = default;
};

// Each returns what is wrong with the text, or nothing.
std::string_view defect_of_key(std::string_view text);
std::string_view defect_of_unique_id(std::string_view text);  // It has the rules of a key.
std::string_view defect_of(const Attributes& attributes);

// What a message keeps of a producer's trace context: nothing if it is invalid, and the known fields of a later version.
std::string_view usable_traceparent(std::string_view text);

// In a batch and in an NSQ frame, they stand before the body: | key length u8 | key | traceparent length u8 | traceparent |
void put_attributes(std::string& out, const Attributes& attributes);
std::optional<Attributes> take_attributes(std::string_view& message);  // It leaves the body, and checks only the lengths.
// One such field. With binary=unique, a third one has the unique ID.
void put_short_text(std::string& out, std::string_view text);
std::optional<std::string_view> take_short_text(std::string_view& rest);

}  // namespace rq
