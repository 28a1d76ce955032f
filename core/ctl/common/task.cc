#include "core/ctl/common/task.h"

#include "core/base/utf8.h"

namespace rq::ctl {

// Tabs and line ends cannot make a terminal do or hide anything. A carriage return alone could overwrite the line.
void Session::print_raw(std::string_view body) {
  if (!command.raw_to_terminal) return terminal.say(body);
  std::string shown;
  for (std::string_view rest = body; !rest.empty();) {
    const std::size_t end = std::min(rest.find_first_of("\t\n"), rest.size());
    const std::size_t text_end = end > 0 && rest.substr(end - 1).starts_with("\r\n") ? end - 1 : end;
    shown.append(escaped_controls(rest.substr(0, text_end))).append(rest.substr(text_end, end + 1 - text_end));
    rest.remove_prefix(std::min(rest.size(), end + 1));
  }
  terminal.say(shown);
  if (shown != body && !std::exchange(escaped_raw, true))
    terminal.complain(
        "Warning: control characters and bytes that are not UTF-8 are shown as escapes. Redirect the output to get the exact "
        "bytes.");
}

}  // namespace rq::ctl
