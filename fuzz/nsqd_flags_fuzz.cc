// The command line and the file of nsqd. The first line of the input holds the words, with "|" between them, and the rest is the
// file.
#include <cstdint>
#include <tuple>

#include "core/base/check.h"
#include "core/flags/table.h"
#include "fuzz/nsqd_flags_check.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace rq;
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  const std::string_view line = input.substr(0, input.find('\n')), file = input.substr(line.size());
  std::vector<std::string> words(1);
  for (const char c : line) c == '|' ? void(words.emplace_back()) : words.back().push_back(c);

  fuzz::KnownMachine machine;
  if (size % 4 != 0) machine.data = {7, size % 4};
  RQ_CHECK(!fuzz::broken_rule(words, file, machine));
  for (const std::string& word : words) static_cast<void>(flags::hint_for_word(word));
  std::ignore = service::load_text("rustqueued.toml", file, {});
  return 0;
}
