// Texts between the two kinds of views that they have.
#pragma once

#include <boost/json/string.hpp>
#include <string_view>

namespace rq::op {

inline boost::json::string_view to_json(std::string_view text) { return {text.data(), text.size()}; }
inline std::string_view from_json(boost::json::string_view text) { return {text.data(), text.size()}; }

}  // namespace rq::op
