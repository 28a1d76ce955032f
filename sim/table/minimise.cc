#include "sim/table/minimise.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <vector>

namespace rq::sim {
namespace {

std::vector<std::string_view> words_of(std::string_view text) {
  std::vector<std::string_view> words;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find(' '), text.size());
    if (end > 0) words.push_back(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return words;
}

std::string text_of(const std::vector<std::string_view>& words) { return fmt::format("{}", fmt::join(words, " ")); }

bool names_a_rule(std::string_view word) {
  return word.size() > 1 && word[0] >= 'A' && word[0] <= 'Z' && word[1] >= '0' && word[1] <= '9';
}

}  // namespace

std::string failure_kind(std::string_view failure) {
  std::vector<std::string_view> kind;
  const std::size_t details = failure.find(": ", failure.starts_with("ledger: ") ? failure.find(' ') : 0);
  for (const std::string_view word : words_of(failure.substr(0, std::min(details, failure.find(" ("))))) {
    // Counts, times and numbered names change with the plan.
    kind.push_back(names_a_rule(word) || word.find_first_of("0123456789") == std::string_view::npos ? word : "#");
    if (names_a_rule(word)) break;
  }
  return text_of(kind);
}

std::string minimise(const std::string& plan, std::string_view failure,
                     const std::function<std::string(const std::string& plan)>& failure_of) {
  std::vector<std::string_view> kept = words_of(plan);
  for (const std::string_view pair : words_of(plan)) {
    std::vector<std::string_view> smaller = kept;
    std::erase(smaller, pair);
    const std::string found = failure_of(text_of(smaller));
    if (!found.empty() && failure_kind(found) == failure_kind(failure)) kept = smaller;
  }
  return text_of(kept);
}

}  // namespace rq::sim
