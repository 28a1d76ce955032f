#include "bench/soak/account.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "bench/soak/state_text.h"
#include "core/base/check.h"

namespace rq::soak {

void Account::acknowledged(std::uint64_t number, std::uint32_t address, std::int64_t wall_ms) {
  RQ_CHECK(address < kAddressesMax);
  RQ_CHECK(acknowledged_.insert(number));
  if (delivered_.contains(number)) {
    std::uint64_t again = 0;
    if (const auto at = repeats_.find(number); at != repeats_.end()) {
      again = at->second;
      repeats_.erase(at);
    }
    unconfirmed_ -= 1 + again;
    duplicates_ += again;
    return;
  }
  miss(number, address, wall_ms);
}

void Account::miss(std::uint64_t number, std::uint32_t address, std::int64_t wall_ms) {
  Chunk& chunk = chunks_[number / Chunk::kNumbers];
  if (chunk.left++ == 0) chunk.since_ms = wall_ms;
  const std::uint64_t at = number % Chunk::kNumbers;
  chunk.addresses[at] = static_cast<std::uint8_t>(address + 1);
  chunk.groups_ms[at / Chunk::kInGroup] =
      static_cast<std::uint32_t>(std::clamp<std::int64_t>(wall_ms - chunk.since_ms, 0, UINT32_MAX));
  ++missing_;
}

void Account::delivered(std::uint64_t number) {
  const bool first = delivered_.insert(number);
  if (!acknowledged_.contains(number)) {
    ++unconfirmed_;
    if (!first) ++repeats_[number];
    return;
  }
  if (!first) {
    ++duplicates_;
    return;
  }
  const auto at = chunks_.find(number / Chunk::kNumbers);
  RQ_CHECK(at != chunks_.end() && at->second.addresses[number % Chunk::kNumbers] != 0);
  at->second.addresses[number % Chunk::kNumbers] = 0;
  if (--at->second.left == 0) chunks_.erase(at);
  --missing_;
}

std::vector<MissingRange> Account::missing_ranges(std::uint64_t stride, std::size_t limit) const {
  std::vector<MissingRange> ranges;
  std::array<std::size_t, kAddressesMax> latest{};  // of each address, its place in `ranges` + 1
  for (const auto& [index, chunk] : chunks_) {
    for (std::uint64_t i = 0; i < Chunk::kNumbers; ++i) {
      if (chunk.addresses[i] == 0) continue;
      const std::uint64_t number = index * Chunk::kNumbers + i;
      const std::uint32_t address = chunk.addresses[i] - 1u;
      const std::int64_t at_ms = chunk.since_ms + chunk.groups_ms[i / Chunk::kInGroup];
      std::size_t& place = latest[address];
      if (place == 0 || number - ranges[place - 1].last > stride) {
        if (ranges.size() == limit) continue;
        ranges.push_back({number, number, 0, address, at_ms, at_ms});
        place = ranges.size();
      }
      MissingRange& range = ranges[place - 1];
      range.last = number;
      ++range.count;
      range.from_ms = std::min(range.from_ms, at_ms);
      range.to_ms = std::max(range.to_ms, at_ms);
    }
  }
  return ranges;
}

void Account::save(std::string& out) const {
  acknowledged_.save(out, "acknowledged");
  delivered_.save(out, "delivered");
  for (const auto& [index, chunk] : chunks_) {
    std::map<std::uint32_t, std::pair<std::int64_t, Runs>> by_address;
    for (std::uint64_t i = 0; i < Chunk::kNumbers; ++i) {
      if (chunk.addresses[i] == 0) continue;
      auto& [at_ms, runs] = by_address[chunk.addresses[i] - 1u];
      if (runs.empty()) at_ms = chunk.since_ms + chunk.groups_ms[i / Chunk::kInGroup];
      runs.add(index * Chunk::kNumbers + i);
    }
    for (auto& [address, group] : by_address)
      put_line(out, fmt::format("missing {} {} {}", address, group.first, group.second.take()));
  }
  for (const auto& [number, count] : repeats_) put_line(out, fmt::format("repeated {} {}", number, count));
  put_line(out, fmt::format("counts {} {}", duplicates_, unconfirmed_));
}

bool Account::load(std::string_view text) {
  Words words(text);
  const std::string_view what = words.next();
  if (what == "acknowledged") return acknowledged_.load(words.rest());
  if (what == "delivered") return delivered_.load(words.rest());
  if (what == "missing") {
    const std::uint64_t address = words.number(), at_ms = words.number();
    if (!words.ok() || address >= kAddressesMax) return false;
    return read_runs(words.next(), [&](std::uint64_t number) {
      miss(number, static_cast<std::uint32_t>(address), static_cast<std::int64_t>(at_ms));
    });
  }
  if (what == "repeated") {
    const std::uint64_t number = words.number();
    repeats_[number] = words.number();
    return words.ok();
  }
  if (what != "counts") return false;
  duplicates_ = words.number();
  unconfirmed_ = words.number();
  return words.ok();
}

bool Account::consistent() const {
  std::uint64_t missing = 0;
  for (const auto& [index, chunk] : chunks_) {
    for (std::uint64_t i = 0; i < Chunk::kNumbers; ++i) {
      const std::uint64_t number = index * Chunk::kNumbers + i;
      if (chunk.addresses[i] == 0) continue;
      if (!acknowledged_.contains(number) || delivered_.contains(number)) return false;
      ++missing;
    }
  }
  return missing == missing_ && missing == acknowledged_.count() - NumberSet::count_common(acknowledged_, delivered_);
}

}  // namespace rq::soak
