#include "core/base/quantities.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <string>
#include <utility>

#include "core/base/text.h"
#include "core/base/time.h"

namespace rq {
namespace {

__extension__ using WideCount = unsigned __int128;

struct QuantityUnit {
  std::string_view names;  // each between two blanks
  std::uint64_t factor;
};

constexpr QuantityUnit kUnitsOfBytes[] = {
    {"  b byte bytes ", 1},   {" k kb ", 1'000},         {" ki kib ", 1ull << 10}, {" m mb ", 1'000'000},
    {" mi mib ", 1ull << 20}, {" g gb ", 1'000'000'000}, {" gi gib ", 1ull << 30}, {" t tb ", 1'000'000'000'000},
    {" ti tib ", 1ull << 40},
};
constexpr QuantityUnit kUnitsOfTime[] = {
    {" ns ", 1},
    {" us \xc2\xb5s ", kMicrosecond},
    {" ms msec millisecond milliseconds ", kMillisecond},
    {" s sec secs second seconds ", kSecond},
    {" m min mins minute minutes ", 60 * kSecond},
    {" h hr hrs hour hours ", 3'600 * kSecond},
    {" d day days ", 86'400 * kSecond},
    {" w week weeks ", 604'800 * kSecond},
};

std::string_view take_leading(std::string_view& text, std::string_view characters) {
  const std::string_view taken = text.substr(0, text.find_first_not_of(characters));
  text.remove_prefix(taken.size());
  return taken;
}

// Takes one number and its unit from the front of lowercase text. The result is rounded down, but never to 0, which often means
// "no limit".
std::optional<WideCount> take_quantity_term(std::string_view& text, std::span<const QuantityUnit> units) {
  constexpr std::size_t kDigitsMax = 19;
  const std::string_view number = take_leading(text, "0123456789._");
  take_leading(text, " ");
  const std::string unit_name = " " + std::string(take_leading(text, "abcdefghijklmnopqrstuvwxyz\xc2\xb5")) + " ";
  take_leading(text, " ");
  const auto unit =
      std::ranges::find_if(units, [&](const QuantityUnit& each) { return each.names.find(unit_name) != std::string_view::npos; });
  if (unit == units.end() || std::ranges::count(number, '.') > 1) return std::nullopt;
  WideCount digits = 0, divisor = 1;
  std::size_t count = 0;
  for (std::size_t at = 0; at < number.size(); ++at) {
    if (number[at] == '_' || number[at] == '.') continue;
    if (++count > kDigitsMax) return std::nullopt;
    digits = digits * 10 + static_cast<unsigned>(number[at] - '0');
    if (number.find('.') < at) divisor *= 10;
  }
  const WideCount scaled = digits * unit->factor;
  if (count == 0 || (scaled % divisor != 0 && (unit->factor == 1 || scaled < divisor))) return std::nullopt;
  return scaled / divisor;
}

// In units of `unit_ns`. A bare number counts `bare_ns`.
std::optional<std::uint64_t> parse_time_span(std::string_view text, std::uint64_t unit_ns, std::uint64_t bare_ns) {
  const std::string lowercase = lower(trimmed(text, " \t\r\n"));
  const QuantityUnit bare[] = {{"  ", bare_ns}};
  std::span<const QuantityUnit> units = kUnitsOfTime;
  if (lowercase.find_first_not_of("0123456789._") == std::string::npos) units = bare;
  WideCount sum = 0;
  for (std::string_view rest = lowercase; !rest.empty();) {
    const auto term = take_quantity_term(rest, units);
    if (!term) return std::nullopt;
    sum += *term;
    if (sum / unit_ns > INT64_MAX) return std::nullopt;
  }
  if (lowercase.empty() || sum % unit_ns != 0) return std::nullopt;
  return static_cast<std::uint64_t>(sum / unit_ns);
}

}  // namespace

std::optional<std::uint64_t> parse_bytes(std::string_view text) {
  const std::string lowercase = lower(trimmed(text, " \t\r\n"));
  std::string_view rest = lowercase;
  const auto term = take_quantity_term(rest, kUnitsOfBytes);
  if (!term || !rest.empty() || *term > INT64_MAX) return std::nullopt;
  return static_cast<std::uint64_t>(*term);
}

std::optional<std::uint64_t> parse_seconds(std::string_view text) { return parse_time_span(text, kSecond, kSecond); }

std::optional<std::int64_t> parse_nanoseconds(std::string_view text) { return parse_time_span(text, 1, kSecond); }

// Behind a larger unit, as in "1H30M", nobody means months.
std::string duration_doubt(std::string_view text) {
  text = trimmed(text, " \t\r\n");
  std::string_view rest = text;
  take_leading(rest, "0123456789._ ");
  if (!parse_nanoseconds(text) || rest.substr(0, rest.find_first_of("0123456789. ")) != "M") return {};
  return fmt::format("\"{}\" could mean months or minutes; write m for minutes, or d for days", text);
}

std::optional<SettingUnit> SettingUnit::of(std::string_view name) {
  constexpr SettingUnit kSize{"a size such as 64MiB"};
  constexpr std::pair<std::string_view, SettingUnit> kEndings[] = {
      {"_bytes", kSize},
      {"_bytes_per_second", kSize},
      {"_buffer_size", kSize},
      {"_ms", {"whole milliseconds or a duration such as 30s", kMillisecond}},
      {"_seconds", {"whole seconds or a duration such as 5m", kSecond}},
      {"_minutes", {"whole minutes or a duration such as 1h", 60 * kSecond}},
  };
  std::string words(name);
  std::ranges::replace(words, '-', '_');
  for (const auto& [ending, unit] : kEndings)
    if (words.ends_with(ending)) return unit;
  return std::nullopt;
}

std::optional<std::uint64_t> SettingUnit::parse(std::string_view text) const {
  const auto unit_ns = static_cast<std::uint64_t>(ns);
  return ns == 0 ? parse_bytes(text) : parse_time_span(text, unit_ns, unit_ns);
}

}  // namespace rq
