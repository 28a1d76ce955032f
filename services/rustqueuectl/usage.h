// Commands and flags of rustqueuectl, as CLI11 knows them.
#pragma once

#include <string>
#include <vector>

#include "core/ctl/common/command.h"
#include "services/rustqueuectl/command_line.h"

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
  std::string brokers{}, lookup{};
  SecretFiles files{};
  NewCredentials generate{};
  TopicsCheck check{};
  std::string ttl{}, defer{}, grace{}, interval{};  // durations
  std::string proxies{};
  std::string since{};  // of --to and --from
  std::string limit{}, body_bytes{}, up_to{}, message{};
  std::string parallel{}, backoff{}, timeout{}, hold{}, post{}, post_ca{}, content_type{};
  std::string rate{}, log_format{};
  std::vector<std::string> reject{}, ids{}, help_for{};
  bool reliable = false, all = false, body = false;
};

// A global flag that names a file of credentials. Every command takes all of them, so that one alias serves a cluster.
struct FileFlag {
  const char *name, *variable;
  std::string& value;
  const char *what, *otherwise = "";
};
std::vector<FileFlag> file_flags(CtlWords& words);

// `app` has the name that the program was called by. It writes into `words`, which outlives it.
void describe_usage(CLI::App& app, CtlWords& words);
// Takes the flags that few people need out of the help, which then names --help-all.
void hide_rare_flags(CLI::App& app);

}  // namespace rq::service
