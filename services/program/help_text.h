// Newer versions of CLI11 wrap a help's description and footer anew, which destroys the layout of examples.
#pragma once

namespace rq::service {

template <class Formatter>
void keep_paragraphs(Formatter& formatter) {
  if constexpr (requires { formatter.enable_footer_formatting(false); }) {
    formatter.enable_description_formatting(false);
    formatter.enable_footer_formatting(false);
  }
}

}  // namespace rq::service
