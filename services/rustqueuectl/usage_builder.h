// What the descriptions of all commands share.
#pragma once

#include <CLI/CLI.hpp>
#include <string>

#include "services/rustqueuectl/usage.h"

namespace rq::service {

// An unset shell variable must not turn `channel delete "$T" "$C"` into another command.
inline CLI::Validator not_blank() {
  return {[](std::string& value) {
            return std::string(value.find_first_not_of(" \t\r\n") == value.npos ? "the value is empty" : "");
          },
          ""};
}

class UsageBuilder {
 public:
  UsageBuilder(CLI::App& app, CtlWords& words) : app_(app), words_(words) {}

  // `examples` are lines of "arguments  # what for".
  CLI::App* command(CLI::App* parent, const char* name, ctl::Action action, const char* what, const std::string& examples) {
    CLI::App* out = parent->add_subcommand(name, what);
    out->group("Commands");
    out->callback([&words = words_, action] { words.command.action = action; });
    add_examples(out, examples);
    return out;
  }
  void add_examples(CLI::App* to, const std::string& examples) const {
    std::string text = "Examples:";
    for (std::size_t at = 0; at < examples.size();) {
      const std::size_t end = std::min(examples.find('\n', at), examples.size());
      text += "\n  " + app_.get_name() + " " + examples.substr(at, end - at);
      at = end + 1;
    }
    if (to != &app_) text += "\n\nGlobal flags: " + app_.get_name() + " --help";
    to->footer(text);
  }
  void add_wait(CLI::App* to) {
    to->add_flag("--wait{10m}", words_.wait, "Wait for completion, up to 10m or --wait=TIME; exit with 1 on failure or timeout");
  }
  void add_route(CLI::App* to) {
    CLI::Option* direct = to->add_flag("--direct", words_.direct, "Connect to Brokers only at their Pod IPs");
    to->add_flag("--proxied", words_.proxied,
                 "Connect to Brokers only through the API server (needs RBAC permission for pods/portforward)")
        ->excludes(direct);
  }

 private:
  CLI::App& app_;
  CtlWords& words_;
};

// `topics`, which is also `topic list`. The examples call it `path`.
void add_topics(UsageBuilder& usage, CLI::App* parent, const char* name, std::string_view path, CtlWords& words);
// The commands for Topics, Channels and messages (queue_usage.cc).
void add_queue_commands(UsageBuilder& usage, CLI::App& app, CtlWords& words);

}  // namespace rq::service
