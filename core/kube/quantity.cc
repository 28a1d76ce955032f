#include "core/kube/quantity.h"

#include <algorithm>
#include <limits>
#include <span>

namespace rq::kube {
namespace {

__extension__ using Wide = unsigned __int128;

constexpr std::uint64_t kNano = 1'000'000'000;
constexpr std::size_t kDigitsMax = 18, kFractionMax = 9;

struct Unit {
  std::string_view suffix;
  std::uint64_t nanos;
  std::uint64_t factor = 1;
};
constexpr std::uint64_t kKilo = 1'000, kMega = kKilo * kKilo, kGiga = kMega * kKilo;
constexpr Unit kSizes[] = {
    {"", kNano},
    {"k", kNano, kKilo},
    {"K", kNano, kKilo},
    {"M", kNano, kMega},
    {"G", kNano, kGiga},
    {"T", kNano, kGiga* kKilo},
    {"P", kNano, kGiga* kMega},
    {"E", kNano, kGiga* kGiga},
    {"Ki", kNano, 1ULL << 10},
    {"Mi", kNano, 1ULL << 20},
    {"Gi", kNano, 1ULL << 30},
    {"Ti", kNano, 1ULL << 40},
    {"Pi", kNano, 1ULL << 50},
    {"Ei", kNano, 1ULL << 60},
};
constexpr Unit kParts[] = {{"m", 1'000'000}, {"u", 1'000}, {"n", 1}};

const Unit* find_unit(std::span<const Unit> units, std::string_view suffix) {
  const auto at = std::ranges::find(units, suffix, &Unit::suffix);
  return at == units.end() ? nullptr : &*at;
}

struct Quantity {
  std::string_view whole, fraction;  // the digits before and behind the point
  const Unit* unit;
};

std::optional<Quantity> read_quantity(std::string_view text, bool sizes, bool parts) {
  const std::size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
  std::string_view fraction, suffix = text.substr(digits);
  if (suffix.starts_with('.')) {
    const std::size_t end = std::min(suffix.find_first_not_of("0123456789", 1), suffix.size());
    fraction = suffix.substr(1, end - 1);
    suffix.remove_prefix(end);
  }
  if (digits + fraction.size() == 0) return std::nullopt;
  const Unit* unit = sizes ? find_unit(kSizes, suffix) : suffix.empty() ? &kSizes[0] : nullptr;
  if (unit == nullptr && parts) unit = find_unit(kParts, suffix);
  if (unit == nullptr) return std::nullopt;
  return Quantity{text.substr(0, digits), fraction, unit};
}

// In billionths.
std::optional<Wide> amount_of(std::string_view text, bool sizes, bool parts) {
  const auto quantity = read_quantity(text, sizes, parts);
  if (!quantity) return std::nullopt;
  const auto [digits, fraction, unit] = *quantity;
  if (digits.size() > kDigitsMax || fraction.size() > kFractionMax) return std::nullopt;
  Wide whole = 0, part = 0, one = 1;
  for (const char c : digits) whole = whole * 10 + static_cast<unsigned>(c - '0');
  for (const char c : fraction) {
    part = part * 10 + static_cast<unsigned>(c - '0');
    one *= 10;
  }
  if (whole > std::numeric_limits<std::uint64_t>::max() / unit->factor) return std::nullopt;
  const Wide scaled = (whole * one + part) * unit->factor * unit->nanos;  // below 2^125
  return scaled / one + (scaled % one == 0 ? 0 : 1);
}

std::optional<std::uint64_t> in_units_of(std::optional<Wide> amount, std::uint64_t nanos) {
  if (!amount) return std::nullopt;
  const Wide value = (*amount + nanos - 1) / nanos;
  if (value > std::numeric_limits<std::uint64_t>::max()) return std::nullopt;
  return static_cast<std::uint64_t>(value);
}

}  // namespace

std::optional<std::uint64_t> storage_bytes(std::string_view text) { return in_units_of(amount_of(text, true, false), kNano); }

std::optional<double> approximate_bytes(std::string_view text) {
  const auto quantity = read_quantity(text, true, false);
  if (!quantity) return std::nullopt;
  double value = 0, one = 1;
  for (const char c : quantity->whole) value = value * 10 + (c - '0');
  for (const char c : quantity->fraction) {
    value = value * 10 + (c - '0');
    one *= 10;
  }
  value /= one;
  const unsigned base = quantity->unit->suffix.ends_with('i') ? 1'024 : 1'000;
  for (std::uint64_t factor = quantity->unit->factor; factor > 1; factor /= base) value *= base;
  return value;
}

std::optional<std::uint64_t> cpu_of(std::string_view text) { return in_units_of(amount_of(text, false, true), kNano / 1'000); }

bool same_amount(std::string_view a, std::string_view b) {
  const auto first = amount_of(a, true, true), second = amount_of(b, true, true);
  return first && first == second;
}

}  // namespace rq::kube
