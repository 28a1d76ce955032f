// A Topic's delivery policy. RELIABLE keeps a message until every Channel has finished it. TTL_DISCARD keeps it for a number of
// seconds from its timestamp. Where a policy can be absent or unknown, an optional holds it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace rq {

class JsonWriter;

struct DeliveryPolicy {
  static constexpr std::string_view kReliable = "RELIABLE", kTtlDiscard = "TTL_DISCARD";
  static constexpr std::string_view kModeKey = "delivery_mode", kTtlKey = "message_ttl_seconds";  // in JSON and in a query
  static constexpr std::uint64_t kTtlSecondsMax = 9'223'372'036;  // in nanoseconds it fits 63 bits

  bool ttl_discard = false;
  std::uint64_t ttl_seconds = 0;
  bool operator==(const DeliveryPolicy&) const = default;

  // Returns nothing for an unknown mode. A TTL that does not fit the mode gives a policy with a defect.
  static std::optional<DeliveryPolicy> parse(std::string_view mode, std::optional<std::uint64_t> ttl);
  static DeliveryPolicy of_ttl(std::uint64_t seconds) { return {seconds > 0, seconds}; }

  enum class Defect : std::uint8_t { none, needless_ttl, missing_ttl, ttl_too_large };
  Defect defect() const;
  bool valid() const { return defect() == Defect::none; }

  std::string_view mode() const { return ttl_discard ? kTtlDiscard : kReliable; }
  bool expires_sooner_than(const DeliveryPolicy& other) const {
    return ttl_discard && (!other.ttl_discard || ttl_seconds < other.ttl_seconds);
  }

  enum class NoTtl : std::uint8_t { omitted, null };
  void put(JsonWriter& json, NoTtl no_ttl) const;  // as two members of the open object
  std::string query() const;
  std::string log_fields() const;
};

// Fills in a message for people: "{reliable}" and "{discard}" stand for the modes, and "{max}" for the longest TTL.
std::string policy_message(std::string_view pattern);

}  // namespace rq
