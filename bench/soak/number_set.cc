#include "bench/soak/number_set.h"

#include <fmt/format.h>

#include <bit>
#include <iterator>
#include <optional>

#include "bench/soak/state_text.h"
#include "core/base/hex.h"

namespace rq::soak {

bool NumberSet::contains(std::uint64_t number) const {
  const auto at = blocks_.find(number / kNumbers);
  if (at == blocks_.end()) return whole_.contains(number / kNumbers);
  return (at->second.bits[number % kNumbers / 64] >> number % 64 & 1) != 0;
}

bool NumberSet::insert(std::uint64_t number) {
  if (contains(number)) return false;
  Block& block = blocks_[number / kNumbers];
  block.bits[number % kNumbers / 64] |= std::uint64_t{1} << number % 64;
  ++count_;
  if (++block.count == kNumbers) {
    whole_.insert(number / kNumbers);
    blocks_.erase(number / kNumbers);
  }
  return true;
}

std::uint64_t NumberSet::count_common(const NumberSet& a, const NumberSet& b) {
  std::uint64_t common = 0;
  for (const auto& [index, block] : a.blocks_) {
    const auto at = b.blocks_.find(index);
    if (at == b.blocks_.end()) {
      common += b.whole_.contains(index) ? block.count : 0;
      continue;
    }
    for (std::uint64_t i = 0; i < kWords; ++i)
      common += static_cast<std::uint64_t>(std::popcount(block.bits[i] & at->second.bits[i]));
  }
  for (const auto& [index, block] : b.blocks_) common += a.whole_.contains(index) ? block.count : 0;
  for (const auto& [first, last] : a.whole_.all())
    for (std::uint64_t index = first; index <= last; ++index) common += b.whole_.contains(index) ? kNumbers : 0;
  return common;
}

void NumberSet::save(std::string& out, std::string_view name) const {
  for (const auto& [first, last] : whole_.all()) put_line(out, fmt::format("{} {}-{}", name, first, last));
  for (const auto& [index, block] : blocks_) {
    std::string words = fmt::format("{} {} ", name, index);
    for (const std::uint64_t bits : block.bits) words += hex16(bits);
    put_line(out, words);
  }
}

bool NumberSet::load(std::string_view text) {
  Words words(text);
  if (text.find('-') != std::string_view::npos) {
    const std::uint64_t first = words.number('-'), last = words.number();
    if (!words.ok() || !words.empty() || last > UINT64_MAX / kNumbers || !whole_.append(first, last)) return false;
    count_ += (last - first + 1) * kNumbers;
    return true;
  }
  const std::uint64_t index = words.number();
  const std::string_view bits = words.next();
  if (!words.ok() || bits.size() != 16 * kWords || whole_.contains(index) || blocks_.contains(index)) return false;
  Block& block = blocks_[index];
  for (std::uint64_t i = 0; i < kWords; ++i) {
    const std::optional<std::uint64_t> word = parse_hex16(bits.substr(16 * i, 16));
    if (!word) return false;
    block.bits[i] = *word;
    block.count += static_cast<std::uint32_t>(std::popcount(*word));
  }
  count_ += block.count;
  return block.count > 0 && block.count < kNumbers;
}

}  // namespace rq::soak
