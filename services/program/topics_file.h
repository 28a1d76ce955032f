// The TOML of a topics file.
#pragma once

#include <string_view>

#include "core/declared/document.h"

namespace rq::service {

declared::Parsed parse_topics_text(std::string_view text, const declared::Reading& reading);
declared::Parsed parse_topics_file(std::string_view text);      // a declared::FileParser
declared::Parsed parse_dev_topics_file(std::string_view text);  // the one of `rustqueued --dev`
// The one of a Broker in a Pod. It also accepts a file of comments, which the operator of 0.17.0 writes for no entries.
declared::Parsed parse_pod_topics_file(std::string_view text);

}  // namespace rq::service
