// Merges the topics files of several applications into the declarations that a Broker follows.
//
//  I1 No file takes a setting away from another. Within a file, an exact name hides a prefix. Across files, an entry inherits
//     what it doesn't set from the other files' prefixes, the longest first.
//  I2 Files that name the same entry must agree on each setting that both have, and on each Channel that both declare.
//  I3 No file makes another's jobs disposable: a TTL and drop_oldest need every file that names the entry, and are not inherited.
//  I4 The result doesn't depend on the order of the files.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/declared/document.h"

namespace rq::declared {

inline constexpr std::string_view kSourceExtension = ".toml";
inline constexpr std::string_view kDefaultDeadLetterSuffix = ".DLQ";

// Like read_file_root(), but for one file of several, whose home may come from another one.
std::expected<Document, RootError> read_source_root(const boost::json::value& root, const Reading& reading);
// Why this entry can't do without a home; nothing if it can.
std::optional<std::string> defect_without_home(const Entry& entry);
// `rustqueued --dev` is every Topic's home.
Declarations on_dev_broker(const Declarations& declarations);

struct SourceFile {
  std::string name;  // for messages
  Declarations declarations;
};

using HomesByEntry = std::map<std::string, std::uint64_t>;

struct Merged {
  Declarations declarations;
  HomesByEntry kept_homes;  // that entries need, but no file states
};
struct Conflict {
  std::string entry, text;  // The text names the entry and the files.
};

// An entry that needs a home and gets none from a file keeps the one in `earlier_homes`. An error has at least one conflict.
std::expected<Merged, std::vector<Conflict>> merge_files(std::vector<const SourceFile*> files,
                                                         std::string_view dead_letter_suffix,
                                                         const HomesByEntry& earlier_homes = {});

// The entry of one file that applies to the entry `name` of the result, which may be a prefix itself; null if none does.
const Entry* covering_entry(const Declarations& file, std::string_view name, std::string_view dead_letter_suffix);

// The files of a directory. They reach a FileParser as one text, so that they are compared, checksummed and judged as a whole.
struct Directory {
  struct File {
    std::string name, text;
  };
  std::string dead_letter_suffix;
  std::vector<File> files{};

  static bool is_source(std::string_view name) { return name.ends_with(kSourceExtension) && !name.starts_with('.'); }
  std::string packed() const;
  static std::optional<Directory> unpack(std::string_view text);  // nothing for the text of a single file
};

}  // namespace rq::declared
