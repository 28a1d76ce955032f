#include "core/declared/quantities.h"

#include <algorithm>
#include <span>
#include <string>

#include "core/base/text.h"

namespace rq::declared {
namespace {

struct QuantityUnit {
  std::string_view names;  // each between two blanks
  std::uint64_t factor;
};

constexpr QuantityUnit kUnitsOfBytes[] = {
    {"  b byte bytes ", 1},   {" k kb ", 1'000},         {" ki kib ", 1ull << 10}, {" m mb ", 1'000'000},
    {" mi mib ", 1ull << 20}, {" g gb ", 1'000'000'000}, {" gi gib ", 1ull << 30}, {" t tb ", 1'000'000'000'000},
    {" ti tib ", 1ull << 40},
};
constexpr QuantityUnit kUnitsOfSeconds[] = {
    {" s sec secs second seconds ", 1}, {" m min mins minute minutes ", 60}, {" h hr hrs hour hours ", 3'600},
    {" d day days ", 86'400},           {" w week weeks ", 604'800},
};

struct QuantityTerm {
  std::uint64_t value = 0;  // rounded down
  bool whole = true;
};

std::string_view take_leading(std::string_view& text, std::string_view characters) {
  const std::string_view taken = text.substr(0, text.find_first_not_of(characters));
  text.remove_prefix(taken.size());
  return taken;
}

// Takes one number and its unit from the front of lowercase text.
std::optional<QuantityTerm> take_quantity_term(std::string_view& text, std::span<const QuantityUnit> units) {
  constexpr std::size_t kDigitsMax = 19;
  __extension__ using Wide = unsigned __int128;
  const std::string_view number = take_leading(text, "0123456789._");
  take_leading(text, " ");
  const std::string unit_name = " " + std::string(take_leading(text, "abcdefghijklmnopqrstuvwxyz")) + " ";
  take_leading(text, " ");
  const auto unit =
      std::ranges::find_if(units, [&](const QuantityUnit& each) { return each.names.find(unit_name) != std::string_view::npos; });
  if (unit == units.end() || std::ranges::count(number, '.') > 1) return std::nullopt;
  Wide digits = 0, divisor = 1;
  std::size_t count = 0;
  for (std::size_t at = 0; at < number.size(); ++at) {
    if (number[at] == '_' || number[at] == '.') continue;
    if (++count > kDigitsMax) return std::nullopt;
    digits = digits * 10 + static_cast<unsigned>(number[at] - '0');
    if (number.find('.') < at) divisor *= 10;
  }
  const Wide scaled = digits * unit->factor;
  if (count == 0 || scaled / divisor > INT64_MAX) return std::nullopt;
  return QuantityTerm{static_cast<std::uint64_t>(scaled / divisor), scaled % divisor == 0};
}

}  // namespace

std::optional<std::uint64_t> parse_bytes(std::string_view text) {
  const std::string lowercase = lower(trimmed(text, " \t"));
  std::string_view rest = lowercase;
  const std::optional<QuantityTerm> term = take_quantity_term(rest, kUnitsOfBytes);
  return term && rest.empty() ? std::optional(term->value) : std::nullopt;
}

std::optional<std::uint64_t> parse_seconds(std::string_view text) {
  std::string lowercase = lower(trimmed(text, " \t"));
  if (lowercase.find_first_not_of("0123456789._") == std::string::npos) lowercase += 's';
  std::uint64_t sum = 0;
  for (std::string_view rest = lowercase; !rest.empty();) {
    const std::optional<QuantityTerm> term = take_quantity_term(rest, kUnitsOfSeconds);
    if (!term || !term->whole || term->value > INT64_MAX - sum) return std::nullopt;
    sum += term->value;
  }
  return sum;
}

}  // namespace rq::declared
