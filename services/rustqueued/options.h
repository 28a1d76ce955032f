// From the text of a TOML file and the environment to a Config. It reads no file, so the simulator's Pods use it too.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/config/config.h"
#include "core/flags/options.h"

namespace rq::service {

// Applies the defaults, the text and the environment, in that order. An error in the text names `path`, the line and the column.
std::expected<broker::Config, std::string> load_text(const std::string& path, std::string_view text,
                                                     const broker::Environment& environment);

// broker::spelling_doubts() of a text that load_text() has accepted.
std::vector<std::string> doubts_of_text(std::string_view text, const broker::Environment& environment);

// Adds the text of a file for nsqd to the options of its command line. Returns what is wrong with the text.
std::optional<std::string> add_nsqd_text(flags::Options& options, const std::string& path, std::string_view text);

}  // namespace rq::service
