// Topics files as the sources of a merge (core/declared/sources.h).
#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "core/declared/document.h"

namespace rq::service {

// A declared::FileParser for one file of several, whose home may come from another one.
declared::Parsed parse_topics_source(std::string_view text);

// The text for parse_topics_file(): that of a single file, or else all files and the directories' files packed into one.
std::expected<std::string, std::string> read_topics(const std::vector<std::string>& paths, std::string_view dead_letter_suffix);

}  // namespace rq::service
