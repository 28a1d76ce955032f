// The ids that `--id` names, on the command line or on standard input, as people and their tools write them: separated by line
// ends, blanks or commas, in either case, perhaps in quotes or as a JSON array, and in UTF-8.
//
//  I1 Anything else is an error that names its line, so a table or a document that was piped in by mistake chooses nothing.
//  I2 Memory holds at most kIdsMax ids and one word, however the input is split and however long it is.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace rq::ctl {

inline constexpr std::string_view kNoIdsText = "The input has no ids, so nothing was changed.";

class IdList {
 public:
  static constexpr std::size_t kIdsMax = 10'000'000;
  static constexpr std::uint64_t kBytesMax = 64 * kIdsMax;

  explicit IdList(std::string source) : source_(std::move(source)) {}  // such as "standard input", for errors

  bool add(std::string_view bytes);  // False: there is an error, and the rest of the input does not matter.
  std::expected<std::vector<std::uint64_t>, std::string> finish() &&;  // ascending, each once

 private:
  void end_word();

  const std::string source_;
  std::vector<std::uint64_t> ids_;
  std::string word_, error_;
  std::uint64_t bytes_ = 0, line_ = 1;
};

}  // namespace rq::ctl
