#include "bench/soak/state_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/crc32c.h"

namespace rq::soak {
namespace {
constexpr std::size_t kSumChars = 8;
std::string sum_of(std::string_view words) { return fmt::format("{:08x}", crc32c(bytes_of(words))); }
}  // namespace

void put_line(std::string& out, std::string_view words) { out.append(sum_of(words)).append(" ").append(words).append("\n"); }

std::optional<std::string_view> read_line(std::string_view line) {
  if (line.size() <= kSumChars || line[kSumChars] != ' ') return {};
  const std::string_view words = line.substr(kSumChars + 1);
  if (line.substr(0, kSumChars) != sum_of(words)) return {};
  return words;
}

std::string_view Words::next(char end) {
  const std::size_t size = std::min(rest_.find(end), rest_.size());
  const std::string_view word = rest_.substr(0, size);
  rest_.remove_prefix(std::min(size + 1, rest_.size()));
  return word;
}

std::uint64_t Words::number(char end) {
  const std::optional<std::uint64_t> value = parse_decimal(next(end));
  ok_ = ok_ && value;
  return value.value_or(0);
}

void Runs::add(std::uint64_t number) {
  if (count_ == 1 && number > start_) {
    stride_ = number - start_;
    count_ = 2;
  } else if (count_ > 1 && number == start_ + stride_ * count_) {
    ++count_;
  } else {
    flush();
    start_ = number;
    count_ = 1;
  }
}

void Runs::flush() {
  if (count_ == 0) return;
  if (!text_.empty()) text_ += ',';
  text_ += count_ == 1 ? std::to_string(start_) : fmt::format("{}+{}*{}", start_, stride_, count_);
  count_ = 0;
}

std::string Runs::take() {
  flush();
  return std::exchange(text_, {});
}

}  // namespace rq::soak
