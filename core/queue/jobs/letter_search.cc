#include "core/queue/jobs/letter_search.h"

#include <re2/re2.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "core/base/hash.h"
#include "core/base/text.h"

namespace rq::queue {

std::string error_pattern(std::string_view error) {
  constexpr std::size_t kIdBytesMin = 4;
  std::string pattern;
  pattern.reserve(error.size());
  for (std::size_t at = 0; at < error.size();) {
    std::size_t end = at;
    bool has_digit = false;
    for (; end < error.size(); ++end) {
      const char c = lower(error[end]);
      const bool is_digit = c >= '0' && c <= '9';
      if (!is_digit && (c < 'a' || c > 'z')) break;
      has_digit = has_digit || is_digit;
    }
    end = std::max(end, at + 1);
    pattern += has_digit && end - at >= kIdBytesMin ? "*" : error.substr(at, end - at);
    at = end;
  }
  return pattern;
}

LetterSearch::LetterSearch(const PeekRequest& request) : group_(request.error_group), shows_errors_(request.errors) {
  re2::RE2::Options options;
  options.set_literal(true);
  options.set_case_sensitive(false);
  options.set_log_errors(false);  // A text that isn't UTF-8 just matches nothing.
  part_ = std::make_unique<const re2::RE2>(request.error_part, options);
}

LetterSearch::LetterSearch(LetterSearch&&) noexcept = default;
LetterSearch::~LetterSearch() = default;

bool LetterSearch::matches(std::string_view error) const {
  return re2::RE2::PartialMatch({error.data(), error.size()}, *part_) && (!group_ || hash64(error_pattern(error)) == *group_);
}

void LetterSearch::count(std::string_view error, std::int64_t timestamp_ns) {
  ++matching_;
  if (!shows_errors_) return;
  std::string pattern = error_pattern(error);
  const std::uint64_t id = hash64(pattern);
  auto group = groups_.find(id);
  if (group == groups_.end()) {
    if (groups_.size() == kGroupsMax) return;  // I1
    group = groups_.emplace(id, ErrorGroup{id, std::move(pattern)}).first;
  }
  ++group->second.count;
  group->second.last_timestamp_ns = timestamp_ns;
}

void LetterSearch::report(PeekDone& done) const {
  done.matching = matching_;
  done.groups.clear();
  for (const auto& [id, group] : groups_) done.groups.push_back(group);
  std::ranges::stable_sort(done.groups, std::greater(), &ErrorGroup::count);
  done.groups.resize(std::min(done.groups.size(), kGroupsReportedMax));
}

}  // namespace rq::queue
