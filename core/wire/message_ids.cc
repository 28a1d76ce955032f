#include "core/wire/message_ids.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/hex.h"

namespace rq::wire {

std::expected<std::vector<std::uint64_t>, std::string> parse_ids(std::string_view list) {
  const auto count = static_cast<std::size_t>(std::ranges::count(list, ',')) + 1;
  if (count > kIdsMax)
    return std::unexpected(fmt::format("id names {} messages, and a request takes at most {}", count, kIdsMax));
  std::vector<std::uint64_t> ids;
  for (std::size_t number = 1; number <= count; ++number) {
    const std::string_view text = list.substr(0, list.find(','));
    const std::optional<std::uint64_t> id = parse_hex16(text);
    if (!id)
      return std::unexpected(count == 1 ? std::string("id must be 16 lowercase hexadecimal digits")
                                        : fmt::format("id {} of {} is not 16 lowercase hexadecimal digits", number, count));
    if (std::ranges::find(ids, *id) == ids.end()) ids.push_back(*id);
    list.remove_prefix(std::min(list.size(), text.size() + 1));
  }
  return ids;
}

std::string ids_text(std::span<const std::uint64_t> ids) {
  std::string list;
  for (const std::uint64_t id : ids) list.append(list.empty() ? "" : ",").append(hex16(id));
  return list;
}

}  // namespace rq::wire
