// What is valid in a configuration and may still surprise the person who wrote it.
#pragma once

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

// The same for the way in which they are written: an ambiguous unit, two variables for one key, or one that is not read.
std::vector<std::string> spelling_doubts(const ConfigFile& file, const Environment& environment);

}  // namespace rq::broker
