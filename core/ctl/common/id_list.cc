#include "core/ctl/common/id_list.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/hex.h"
#include "core/base/short_text.h"
#include "core/base/text.h"
#include "core/base/text_file.h"
#include "core/base/utf8.h"
#include "core/ctl/common/table.h"

namespace rq::ctl {
namespace {
constexpr std::size_t kWordBytesMax = 40;  // An error shows so much of it.
}  // namespace

bool IdList::add(std::string_view bytes) {
  constexpr std::string_view kSeparators = " \t\r\n,\"[]";
  for (const char c : bytes) {
    if (!error_.empty()) break;
    if (++bytes_ > kBytesMax) error_ = fmt::format("{} is too long for a list of at most {} ids", source_, grouped(kIdsMax));
    if (kSeparators.find(c) != kSeparators.npos) {
      end_word();
      line_ += c == '\n' ? 1 : 0;
      continue;
    }
    word_ += c;
    if (word_.size() >= kWordBytesMax + kCharacterBytesMax) end_word();
  }
  return error_.empty();
}

void IdList::end_word() {
  const std::string bytes = std::exchange(word_, {});
  if (!error_.empty()) return;
  const auto word = utf8_text(shortened(bytes, kWordBytesMax));
  if (!word) error_ = fmt::format("{} {}", source_, word.error());
  if (!word || word->empty()) return;
  const std::optional<std::uint64_t> id = parse_hex16(lower(*word));
  if (!id) {
    error_ = fmt::format("{}{}: \"{}{}\" is not a message id of 16 hexadecimal digits", source_,
                         line_ > 1 ? fmt::format(", line {}", line_) : "", escaped_controls(*word),
                         bytes.size() > kWordBytesMax ? "..." : "");
    if (word->starts_with('{')) error_ += " (to take the ids out of a list of messages, use jq -r '.messages[].id')";
  } else if (ids_.size() == kIdsMax) {
    error_ = fmt::format("{} has more than {} ids; split it, and run the command for each part", source_, grouped(kIdsMax));
  } else {
    ids_.push_back(*id);
  }
}

std::expected<std::vector<std::uint64_t>, std::string> IdList::finish() && {
  end_word();
  if (!error_.empty()) return std::unexpected(error_ + "; nothing was changed");
  std::ranges::sort(ids_);
  ids_.erase(std::unique(ids_.begin(), ids_.end()), ids_.end());
  return std::move(ids_);
}

}  // namespace rq::ctl
