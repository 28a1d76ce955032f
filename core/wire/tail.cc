#include "core/wire/tail.h"

#include "core/base/hex.h"

namespace rq::wire {

std::optional<Tail> parse_tail(std::string_view text) {
  const std::size_t dash = text.find('-');
  const std::optional<std::uint64_t> id = parse_hex16(text.substr(0, dash));
  if (!id) return std::nullopt;
  if (dash == text.npos) return Tail{*id};
  const std::optional<std::uint64_t> start = parse_hex16(text.substr(dash + 1));
  return start ? std::optional(Tail{*id, start}) : std::nullopt;
}

std::string tail_text(std::string_view id, std::string_view start_id) { return std::string(id) + '-' + std::string(start_id); }

}  // namespace rq::wire
