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

// Applies the defaults, the text and the environment, in that order. An error in the text names `path` and the line.
std::expected<broker::Config, std::string> load_text(const std::string& path, std::string_view text,
                                                     const broker::Environment& environment);

// Why rustqueued doesn't start with a configuration whose defaults have all been chosen.
std::optional<std::string> config_refusal(const broker::Config& config, const broker::PathProbe& paths);

// Puts in front of an error the variable or the line that sets the first of its keys. load_text() must have accepted `text`.
std::string with_origin(const std::string& path, std::string_view text, const broker::Environment& environment,
                        const std::string& error);

// Adds the text of a file for nsqd to the options of its command line. Returns what is wrong with the text.
std::optional<std::string> add_nsqd_text(flags::Options& options, const std::string& path, std::string_view text);

}  // namespace rq::service
