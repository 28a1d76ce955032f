// What loads, and may still not be what its writer meant. rustqueued and the operator refuse the slips below, which
// rustqueue-nsqd only logs.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/config/config.h"

namespace rq::broker {

// The data directory of a configuration that names none. Unlike the other variables, it yields to the file.
inline constexpr const char* kDefaultDataPathVariable = "RUSTQUEUE_DEFAULT_DATA_PATH";

struct Override {
  std::string_view key;
  std::string variable;
  bool of_file = false;  // The file has set the key to another value than its default.
};

// The keys whose value a variable has changed, in table order. `file_alone` is the configuration without the environment.
std::vector<Override> overrides(const Config& file_alone, const Config& config, const Environment& environment);

// Settings that are permitted and hardly ever meant, each as a sentence.
std::vector<std::string> doubts(const Config& config);

// The same for the variables behind `config`: an ambiguous unit, two variables for one key, or one that is not read.
std::vector<std::string> spelling_doubts(const Environment& environment, const Config& config);

// The slips, each as an error that says what was probably meant.
std::optional<std::string> ambiguous_value(std::string_view key, const ConfigValue& value);  // of the file, such as "1M"
std::optional<std::string> misspelt_variable(const Environment& environment);  // a near miss of a name, or such a value
std::optional<std::string> idle_security_setting(const Config& config);        // one that has no effect without another

// "; did you mean queue.max_topics?" for an unknown key. Empty if no key is near.
std::string key_hint(std::string_view name);

}  // namespace rq::broker
