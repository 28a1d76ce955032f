#include "core/ctl/common/table.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "core/base/check.h"
#include "core/base/utc.h"
#include "core/base/utf8.h"

namespace rq::ctl {
namespace {

// Characters of UTF-8 text, each taken to be one column wide.
std::size_t width_of(std::string_view text) {
  return static_cast<std::size_t>(
      std::ranges::count_if(text, [](char c) { return (static_cast<unsigned char>(c) & 0xc0) != 0x80; }));
}

}  // namespace

std::string time_text(std::int64_t at_ms, WallTime now, Format format) {
  if (format != Format::table) return rfc3339_seconds(at_ms / 1'000);
  constexpr std::int64_t kSecondsMax = 3'000'000'000;
  const std::int64_t seconds = std::clamp(at_ms / 1'000 - now.ms() / 1'000, -kSecondsMax, kSecondsMax);
  return seconds > 0 ? "in " + duration_text(seconds * kSecond) : duration_text(-seconds * kSecond) + " ago";
}

std::string printable(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const Character next = first_character(text);
    out += next.valid && !is_control(next.code) ? text.substr(0, next.bytes) : " ";
    text.remove_prefix(next.bytes);
  }
  return out;
}

void Table::add(std::vector<std::string> cells) {
  RQ_CHECK(cells.size() == columns_.size());
  for (std::string& cell : cells) cell = cell.empty() ? "-" : printable(cell);
  rows_.push_back(std::move(cells));
}

std::string Table::number(std::uint64_t value) const { return format_ == Format::table ? grouped(value) : std::to_string(value); }

std::string Table::bytes(std::uint64_t value) const {
  return format_ == Format::table ? diagnosis::bytes_text(value) : std::to_string(value);
}

std::string Table::age(std::uint64_t seconds) {
  if (seconds < 120) return std::to_string(seconds) + "s";
  if (seconds < 7'200) return std::to_string(seconds / 60) + "m";
  return seconds < 172'800 ? std::to_string(seconds / 3'600) + "h" : std::to_string(seconds / 86'400) + "d";
}

std::string Table::text() const {
  std::vector<std::size_t> order(columns_.size());
  std::iota(order.begin(), order.end(), 0);
  if (format_ != Format::table)
    std::stable_partition(order.begin(), order.end(), [&](std::size_t i) { return !columns_[i].added; });
  std::vector<std::size_t> widths;
  for (std::size_t i = 0; i < columns_.size(); ++i) {
    widths.push_back(columns_[i].heading.size());
    for (const auto& row : rows_) widths[i] = std::max(widths[i], width_of(row[i]));
  }
  std::string out;
  const auto put = [&](std::size_t i, std::string_view cell) {
    if (format_ != Format::table) {
      out.append(i != order.front() ? "\t" : "").append(cell);
      return;
    }
    const std::string blanks(widths[i] - width_of(cell), ' ');
    const bool last = i + 1 == columns_.size();
    out.append(i > 0 ? "  " : "").append(columns_[i].number ? blanks : "").append(cell);
    out.append(columns_[i].number || last ? "" : blanks);
  };
  for (const std::size_t i : order) put(i, columns_[i].heading);
  out += '\n';
  for (const auto& row : rows_) {
    for (const std::size_t i : order) put(i, row[i]);
    out += '\n';
  }
  return out;
}

}  // namespace rq::ctl
