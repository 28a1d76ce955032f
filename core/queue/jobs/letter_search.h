// Matches dead letters by their error, and counts them by group. Errors that differ only in their IDs are one group.
//
//  I1 It keeps at most kGroupsMax groups. The letters of further ones are counted, but in no group.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/queue/api/engine.h"

namespace re2 {
class RE2;
}

namespace rq::queue {

// Each word of four or more characters that has a digit becomes "*". Shorter ones, such as HTTP statuses, tell causes apart.
std::string error_pattern(std::string_view error);

class LetterSearch {
 public:
  static constexpr std::size_t kGroupsMax = 4'096, kGroupsReportedMax = 100;

  explicit LetterSearch(const PeekRequest& request);
  LetterSearch(LetterSearch&&) noexcept;
  ~LetterSearch();

  bool matches(std::string_view error) const;
  void count(std::string_view error, std::int64_t timestamp_ns);
  void report(PeekDone& done) const;

 private:
  std::unique_ptr<const re2::RE2> part_;  // It ignores case, in every alphabet.
  std::optional<std::uint64_t> group_;
  bool shows_errors_;
  std::uint64_t matching_ = 0;
  std::map<std::uint64_t, ErrorGroup> groups_;
};

}  // namespace rq::queue
