// Reads and checks declarations, and writes them as a topics file. The Broker and the operator use the same reader: both turn
// their input into a JSON value first.
#pragma once

#include <boost/json/fwd.hpp>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "core/declared/declarations.h"
#include "core/declared/settings.h"

namespace rq::declared {

inline constexpr std::uint64_t kFileBytesMax = 4ull << 20;

struct Reading {
  enum class Spelling : std::uint8_t { file, object };  // Setting::key, or Setting::field
  Spelling spelling = Spelling::file;
  std::uint64_t backlog_bytes_min = kBacklogBytesMin;
  bool dev = false;                  // `rustqueued --dev` is every Topic's home, so `home` is required but not kept.
  const io::Zones* zones = nullptr;  // Without them, a schedule with a time zone is refused.
};

struct Document {
  static constexpr std::size_t kWarningsMax = 20;
  Declarations declarations;
  std::vector<std::string> warnings;  // about keys without effect, and entries that this Broker serves badly
};
// An error names the entry and the key.
using Parsed = std::expected<Document, std::string>;

Parsed read_entries(const boost::json::value& list, const Reading& reading = {});

struct RootError {
  std::string text;
  const boost::json::value* at = nullptr;  // inside the root, so that the caller can name its line
};
// `root` is the table of a whole file, which must hold the list `topics` and nothing else.
std::expected<Document, RootError> read_file_root(const boost::json::value& root, const Reading& reading = {});

// Adds the warnings about delays that a Broker at this feature level serves badly.
void warn_of_delays(Document& document, std::uint64_t feature_level);

// TOML from which the Broker reads the same declarations.
std::string file_text(const Declarations& declarations);
// It has the entries' origins in comments, which older Brokers ignore. This reads them from the operator's file.
void read_origins(std::string_view text, Declarations& declarations);
inline constexpr std::string_view kOperatorsComment = "# Written by the operator from spec.topics";

// The TOML library reaches for streams and locales, so a program hands its parser to core/. It runs on a worker thread.
using FileParser = Parsed (*)(std::string_view text);

}  // namespace rq::declared
