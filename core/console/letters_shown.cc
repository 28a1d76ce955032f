#include "core/console/letters_shown.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "core/base/hash.h"
#include "core/base/hex.h"
#include "core/base/text.h"
#include "core/wire/tail.h"

namespace rq::console {
namespace {

std::string filter_mark(const LetterQuery& query) {
  return hex16(
      hash64(fmt::format("{} {} {} {} {} {}", query.topic, query.channel, query.id, query.since_ms, query.group, query.error)));
}

}  // namespace

// "FILTER.BROKER.TAIL.COUNT", with the last three for each Broker
std::string LettersShown::text_of(const LetterQuery& query, const std::vector<BrokerLetters>& brokers) {
  if (query.is_filtered() && !query.counts) return {};
  std::string shares;
  for (const BrokerLetters& from : brokers)
    if (const std::uint64_t count = from.page ? from.page->matching.value_or(from.page->depth) : 0; count > 0)
      shares +=
          fmt::format(".{}.{}.{}", hex16(hash64(from.broker)), wire::tail_text(from.page->tail, from.page->start_id), count);
  return shares.empty() ? "" : filter_mark(query) + shares;
}

std::optional<LettersShown> LettersShown::read(std::string_view text, const LetterQuery& query) {
  std::vector<std::string_view> parts;
  for (const auto part : std::views::split(text, '.')) parts.emplace_back(part);
  if (parts.size() % 3 != 1 || parts.front() != filter_mark(query)) return std::nullopt;
  LettersShown shown;
  for (std::size_t at = 1; at < parts.size(); at += 3) {
    const std::optional<std::uint64_t> broker = parse_hex16(parts[at]), count = parse_decimal(parts[at + 2]);
    if (!broker || !count || !wire::parse_tail(parts[at + 1])) return std::nullopt;
    shown.shares_.push_back({*broker, std::string(parts[at + 1]), *count});
  }
  return shown;
}

const LettersShown::Share* LettersShown::find(std::string_view broker) const {
  const auto found = std::ranges::find(shares_, hash64(broker), &Share::broker);
  return found == shares_.end() ? nullptr : &*found;
}

}  // namespace rq::console
