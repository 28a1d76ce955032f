// The TOML of a topics file.
#pragma once

#include <string_view>

#include "core/declared/document.h"

namespace rq::service {

declared::Parsed parse_topics_text(std::string_view text, const declared::Reading& reading);
declared::Parsed parse_topics_file(std::string_view text);      // a declared::FileParser
declared::Parsed parse_dev_topics_file(std::string_view text);  // the one of `rustqueued --dev`

}  // namespace rq::service
