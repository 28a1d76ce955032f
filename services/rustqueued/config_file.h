// From the TOML file and the environment to a Config. Every error says where it comes from: the file, or the variable.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/config/config.h"
#include "core/config/config_notes.h"

namespace rq::service {

struct Loaded {
  broker::Config config;
  std::vector<broker::Override> overrides;
  std::vector<std::string> warnings{};  // about the options of nsqd
  std::vector<std::string> spelling_doubts{};
  std::string text{};  // of the file
  std::optional<std::uint64_t> memory_limit{};
  std::vector<std::string_view> lowered_keys{};  // to fit that limit

  std::vector<std::string> doubts() const;  // about the values and their spelling
};

// The content of a file. An error calls it `what`.
std::expected<std::string, std::string> read_text(const std::string& path, const char* what = "configuration",
                                                  std::size_t bytes_max = 1 << 20);

// Defaults, then the file (none when the path is empty), then the environment. An unset feature level follows the data.
std::expected<Loaded, std::string> load(const std::string& path, const broker::Environment& environment);

// The variables that configuration may read.
broker::Environment config_environment();

// Facts about files for the validation rules.
struct FileProbe final : broker::PathProbe {
  bool exists(const std::string& path) const override;
  bool regular_file(const std::string& path) const override;
};

}  // namespace rq::service
