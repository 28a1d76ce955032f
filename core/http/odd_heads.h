// Request heads that RFC 9112 lets a server refuse, and that nsqd serves. The ports that stand in for nsqd serve them too.
#pragma once

#include <string>
#include <string_view>

namespace rq::http {

// A regular head that means what `head` means to nsqd. `head` is complete and has no continuation lines. If two parsers could
// disagree about the end of the body, the result asks for a close, so that no second request can hide there.
std::string regular_head(std::string_view head);

std::string with_carriage_returns(std::string_view head);  // before every line feed

}  // namespace rq::http
