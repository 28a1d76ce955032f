#include "bench/soak/record.h"

#include <fmt/format.h>

#include <algorithm>

namespace rq::soak {
namespace {
constexpr std::string_view kFirstWords = "rustqueue-ledger 1";
}

void Record::acknowledged(std::uint64_t number, std::uint32_t address, std::int64_t wall_ms) {
  account_.acknowledged(number, address, wall_ms);
  if (!with_changes_) return;
  new_acknowledged_[address].add(number);
  changed_ = true;
}

void Record::delivered(std::uint64_t number) {
  account_.delivered(number);
  if (!with_changes_) return;
  new_delivered_.add(number);
  changed_ = true;
}

void Record::unexpected() {
  ++totals.unexpected;
  changed_ = with_changes_;
}

std::optional<std::uint32_t> Record::number_of(const std::string& address) {
  const auto at = std::find(addresses_.begin(), addresses_.end(), address);
  const auto number = static_cast<std::uint32_t>(at - addresses_.begin());
  if (number >= Account::kAddressesMax) return {};
  if (at == addresses_.end()) addresses_.push_back(address);
  return number;
}

std::string Record::take_batch(std::int64_t wall_ms) {
  const std::string delivered = new_delivered_.take();
  std::string words = fmt::format("batch {} {} {} {} {} {} {} {} {}", wall_ms, totals.used, totals.publish_errors,
                                  totals.unexpected, totals.connections_max, totals.published_ns, totals.longest_silence_ns,
                                  totals.begun ? 1 : 0, delivered.empty() ? "-" : delivered);
  for (auto& [address, runs] : new_acknowledged_) words += fmt::format(" {}:{}", address, runs.take());
  new_acknowledged_.clear();
  changed_ = false;
  std::string line;
  put_line(line, words);
  return line;
}

std::string Record::save(std::int64_t wall_ms) {
  std::string out;
  put_line(out, fmt::format("{} {}", kFirstWords, topic_));
  for (const std::string& address : addresses_) put_line(out, "address " + address);
  account_.save(out);
  new_acknowledged_.clear();
  new_delivered_ = {};
  return out + take_batch(wall_ms);
}

std::optional<std::string> Record::load(std::string_view text) {
  std::uint64_t count = 0, bad = 0;
  while (!text.empty()) {
    const std::size_t size = std::min(text.find('\n'), text.size());
    const bool whole = size < text.size();
    const std::optional<std::string_view> words = whole ? read_line(text.substr(0, size)) : std::nullopt;
    text.remove_prefix(std::min(size + 1, text.size()));
    ++count;
    if (!words) {
      if (count == 1) return "it is no state file of rustqueue-ledger";
      if (bad == 0) bad = count;
    } else if (bad > 0) {
      return fmt::format("line {} is damaged", bad);
    } else if (count == 1) {
      if (!words->starts_with(kFirstWords) || words->size() < kFirstWords.size() + 2) return "it is of another version";
      topic_ = words->substr(kFirstWords.size() + 1);
    } else if (!load_line(*words)) {
      return fmt::format("line {} makes no sense", count);
    }
  }
  if (!account_.consistent()) return "what it says does not fit together";
  return {};
}

bool Record::load_line(std::string_view text) {
  Words words(text);
  const std::string_view what = words.next();
  if (what == "batch") return load_batch(words);
  if (what != "address") return account_.load(text);
  addresses_.emplace_back(words.next());
  return addresses_.size() <= Account::kAddressesMax;
}

bool Record::load_batch(Words words) {
  const std::uint64_t wall_ms = words.number();
  totals.used = words.number();
  totals.publish_errors = words.number();
  totals.unexpected = words.number();
  totals.connections_max = words.number();
  totals.published_ns = static_cast<std::int64_t>(words.number());
  totals.longest_silence_ns = static_cast<std::int64_t>(words.number());
  totals.begun = words.number() != 0;
  if (!words.ok()) return false;
  if (const std::string_view runs = words.next();
      runs != "-" && !read_runs(runs, [&](std::uint64_t n) { account_.delivered(n); }))
    return false;
  while (!words.empty()) {
    const std::uint64_t address = words.number(':');
    if (!words.ok() || address >= addresses_.size()) return false;
    bool fresh = true;
    const auto take = [&](std::uint64_t number) {
      fresh = fresh && !account_.is_acknowledged(number);
      if (fresh) account_.acknowledged(number, static_cast<std::uint32_t>(address), static_cast<std::int64_t>(wall_ms));
    };
    if (!read_runs(words.next(), take) || !fresh) return false;
  }
  return true;
}

}  // namespace rq::soak
