// Commands and flags of rustqueuectl, as CLI11 knows them.
#pragma once

#include <string>

#include "core/ctl/command.h"

namespace CLI {
class App;
}

namespace rq::service {

// What stands on a command line, as text.
struct CtlWords {
  ctl::Command command;  // its action and argument
  std::string name_space{}, name{}, kubeconfig{}, context{}, server{}, output{}, sort = "waiting";
  std::string wait{}, every{};  // durations; empty: not given
  std::string switched{};       // enable or disable
  std::string shell{};          // of `completion`
  bool direct = false, proxied = false;
  bool follow = true;  // of `rollout status`
  std::string brokers{}, lookup{}, token_file{}, publish_token_file{}, console_token_file{};
  std::string ttl{}, defer{}, grace{}, interval{};  // durations
  std::string proxies{};
  std::string since{};  // of --to and --from
  std::string limit{}, body_bytes{}, up_to{}, message{};
  std::string parallel{}, backoff{};
  bool reliable = false, all = false;
};

// `app` has the name that the program was called by. It writes into `words`, which outlives it.
void describe_usage(CLI::App& app, CtlWords& words);

}  // namespace rq::service
