// The flags of nsqd 1.3.0, each with the key of the Broker that it sets. The readers, the translation, the help text, the hints
// of rustqueued and the manual's reference page all come from this one table.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace rq::flags {

enum class Type : std::uint8_t { text, integer, duration, boolean, list, quantiles, log_level, tls_required, tls_version };

enum class Effect : std::uint8_t {
  sets,     // The key gets the value.
  derives,  // The key's value is computed from it.
  logs,     // It shapes the log.
  acts,     // It is for the command line only, and the file has no such key.
  none,
};

struct Flag {
  std::string_view name;
  Type type;
  std::string_view preset;  // as it would be typed; empty for none, or for a default that depends on the machine
  Effect effect;
  std::string_view key;
  std::string_view meaning;

  bool stands_alone() const { return type == Type::boolean || type == Type::tls_required; }
  std::string file_key() const;  // also the name under /config/
};

std::span<const Flag> table();
const Flag* find_flag(std::string_view name);
const Flag* find_file_key(std::string_view key);

std::string help_text(std::string_view program);

// What rustqueued says about a word of its command line or a key of its file that belongs to nsqd. Nothing for any other.
std::optional<std::string> hint_for_word(std::string_view word);
std::optional<std::string> hint_for_key(std::string_view key);

}  // namespace rq::flags
