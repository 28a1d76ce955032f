// Parts of a message's body, cut between characters.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace rq::ctl {

// `text` with a few words on each side, or nothing if the body does not contain it. A JSON encoder may have written 张 as \u5f20
// or / as \/, so the text is also looked for with JSON's escapes decoded. The excerpt is then decoded too.
std::optional<std::string> excerpt_around(std::string_view body, std::string_view text);

// The start of a longer body, without the bytes of a character that the cut has split.
std::string_view whole_characters(std::string_view start);

}  // namespace rq::ctl
