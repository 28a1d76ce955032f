// Reads the command line and the configuration file of nsqd into one value for each flag.
//
//  I1 The first word that is no flag ends the command line, and the last value of a flag wins. Lists collect their values.
//  I2 A flag replaces the file's value, which is then not even checked.
//  I3 Nothing is dropped silently: every word and key that has no effect is in `ignored`.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/flags/table.h"

namespace rq::flags {

// Durations are nanoseconds, and Type::tls_required is a TlsRequired.
using Value = std::variant<std::string, std::int64_t, bool, std::vector<std::string>>;
enum TlsRequired : std::int64_t { kTlsOptional, kTlsExceptHttp, kTlsEverywhere };

// A top-level entry of the file. Scalars come as text.
struct FileEntry {
  enum class Kind : std::uint8_t { text, integer, scalar, list, other };
  std::string key;
  Kind kind = Kind::other;
  std::string text{};
  std::vector<std::string> items{};
};

struct Options {
  bool help = false;
  std::map<std::string_view, Value> given;  // by the name in the table
  std::vector<std::string> ignored;

  Value value(std::string_view name) const;  // as given, or the table's default
  std::string text(std::string_view name) const { return std::get<std::string>(value(name)); }
  std::int64_t number(std::string_view name) const { return std::get<std::int64_t>(value(name)); }
  bool on(std::string_view name) const { return std::get<bool>(value(name)); }
  std::vector<std::string> list(std::string_view name) const { return std::get<std::vector<std::string>>(value(name)); }
};

struct Refusal {
  int status = 1;  // of the process: 2 for an unknown flag or an unreadable value
  std::string reason;
};

// `words` are the arguments after the program's name.
std::expected<Options, Refusal> read_command_line(std::span<const std::string> words);
// Returns what is wrong with a value, by its key.
std::optional<std::string> add_file(Options& options, const std::vector<FileEntry>& file);

}  // namespace rq::flags
