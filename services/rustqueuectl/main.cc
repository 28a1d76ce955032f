// rustqueuectl: reads its command line, finds the cluster and runs one command on the real ports.
#include <unistd.h>

#include <array>
#include <cstdio>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/ctl/ctl.h"
#include "services/program/kube_config.h"
#include "services/program/run.h"
#include "services/rustqueuectl/check_topics.h"
#include "services/rustqueuectl/command_line.h"
#include "services/rustqueuectl/completion.h"
#include "services/rustqueuectl/credentials.h"
#include "services/rustqueuectl/input_ids.h"
#include "services/rustqueuectl/local_cluster.h"
#include "services/rustqueuectl/new_credentials.h"
#include "services/rustqueuectl/real_terminal.h"

namespace {

using namespace rq;

real::Runtime* g_ports = nullptr;

void print(std::FILE* to, const std::string& text) {
  if (text.empty()) return;
  std::fwrite(text.data(), 1, text.size(), to);
  std::fflush(to);
}

service::KubeSources kube_sources(const service::CtlLine& line) {
  service::KubeSources sources = service::KubeSources::from_environment();
  sources.file = line.kubeconfig;
  sources.context = line.context;
  return sources;
}

std::expected<kube::Config, std::string> find_cluster(const service::CtlLine& line) {
  if (line.server) return kube::Config{.server = *line.server};
  return service::find_kube_config(kube_sources(line));
}

bool lacks_kubeconfig(const service::CtlLine& line) { return !line.server && service::lacks_kube_config(kube_sources(line)); }

std::string advice_without_kubernetes(const ctl::Command& command) {
  std::string advice = "; without Kubernetes, use --brokers, --lookup or RUSTQUEUE_LOOKUP";
  if (!command.broker.empty()) advice += " (--broker only chooses among the Brokers that those name)";
  if (!ctl::asks_brokers(command.action)) return advice;
  const std::vector<std::string> local = service::local_cluster_flags();
  return advice + (local.empty() ? "; nothing listens on this machine's ports 4161 and 4151"
                                 : "; for the one on this machine, add " + local[0] + " " + local[1]);
}

// A guess can only show the wrong cluster, so no command that changes anything makes one.
std::variant<service::CtlLine, int> parse(std::string_view called, std::vector<std::string> arguments, bool terminal) {
  auto parsed = service::parse_ctl_line(called, arguments, terminal);
  const auto* line = std::get_if<service::CtlLine>(&parsed);
  if (line == nullptr || line->names_target || !ctl::on_kubernetes(line->command) ||
      !ctl::only_reads_brokers(line->command.action) || !lacks_kubeconfig(*line))
    return parsed;
  const std::vector<std::string> local = service::local_cluster_flags();
  if (local.empty()) return parsed;
  print(stderr, "There is no kubeconfig, so this uses " + local[0] + " " + local[1] + ".\n");
  arguments.insert(arguments.begin(), local.begin(), local.end());
  return service::parse_ctl_line(called, std::move(arguments), terminal);
}

std::string host_name() {
  std::array<char, 256> name{};
  return ::gethostname(name.data(), name.size() - 1) == 0 ? name.data() : "";
}

// The command, or why there is none.
std::expected<ctl::Ctl*, std::string> make(const service::CtlLine& line) {
  ctl::Command command = line.command;
  if (std::string wrong = service::read_credentials(line.files, command); !wrong.empty())
    return std::unexpected(std::move(wrong));
  command.host_name = host_name();
  command.can_ask = service::can_ask();
  kube::Config config;
  if (ctl::on_kubernetes(command)) {
    auto found = find_cluster(line);
    if (!found) return std::unexpected(found.error() + (lacks_kubeconfig(line) ? advice_without_kubernetes(command) : ""));
    config = std::move(*found);
    if (!line.name_space_given) command.name_space = config.name_space;
    if (const std::string wrong = ctl::check(command); !wrong.empty()) return std::unexpected("the kubeconfig's " + wrong);
    command.in_pod = config.token_file.starts_with(service::KubeSources{}.pod_account);
  }
  if (line.ids_from_input)
    if (std::string wrong = service::add_ids_of_standard_input(*command.ids); !wrong.empty())
      return std::unexpected(std::move(wrong));
  config.user_agent = "rustqueuectl/" RQ_VERSION;
  g_ports = &service::real_ports({.log = {.program = "rustqueuectl", .fd = STDERR_FILENO}});
  return new ctl::Ctl(g_ports->host(), std::move(config), std::move(command));
}

int generate(const service::NewCredentials& asked) {
  const auto text =
      asked.secret_file.empty() ? service::new_user(asked.user, asked.directory) : service::new_secret(asked.secret_file);
  if (!text) return service::fail(text.error());
  print(stdout, *text);
  return std::ferror(stdout) == 0 ? 0 : service::fail("cannot write to standard output");
}

int run(const service::CtlLine& line) {
  if (line.generate.wanted()) return generate(line.generate);
  if (!line.check.paths.empty()) return service::check_topics(line.check);
  const std::vector<std::string>& worker = line.command.program;
  const auto fail = [&](const std::string& why) {
    return line.command.action == ctl::Action::consume ? service::fail_in_log(why, line.json_log) : service::fail(why);
  };
  if (const std::string why = worker.empty() ? "" : service::why_not_runnable(worker.front()); !why.empty())
    return fail("cannot run " + worker.front() + ": " + why);
  service::Children children(worker);
  const auto program = make(line);
  return program ? service::run_on_terminal(*g_ports, **program, children, line.json_log) : fail(program.error());
}

// The first column of what a command prints, without its heading; nothing of one that takes too long for somebody who types.
std::set<std::string> names_from(const std::vector<std::string>& arguments) {
  constexpr int kSecondsMax = 3;
  const auto line = parse("rustqueuectl", arguments, false);
  const auto program =
      std::holds_alternative<int>(line) ? std::unexpected<std::string>("") : make(std::get<service::CtlLine>(line));
  if (!program) return {};
  int seconds = 0;
  service::run(*g_ports, **program, {.server = false, .each_second = [&] {
                                       if (++seconds <= kSecondsMax) return;
                                       print(stdout, ":4\n");
                                       service::leave(0);
                                     }});
  const std::string text = (*program)->terminal().take_output();
  std::set<std::string> out;
  for (std::size_t at = text.find('\n') + 1; at != 0 && at < text.size(); at = text.find('\n', at) + 1)
    out.insert(text.substr(at, text.find_first_of("\t\n", at) - at));
  out.erase("(no Channel)");
  return out;
}

int complete(const std::vector<std::string>& words) {
  const service::Candidates found = service::complete(words);
  for (const std::string& line : found.lines) print(stdout, line + "\n");
  if (!found.more.empty()) {
    for (const std::string& name : names_from(found.more))
      if (name.starts_with(words.back())) print(stdout, name + "\n");
  }
  print(stdout, ":4\n");
  return 0;
}

int run(int argc, char** argv) {
  const std::string_view called = argc > 0 ? argv[0] : "";
  std::vector<std::string> arguments(argv + (argc > 0 ? 1 : 0), argv + argc);
  // kubectl looks for a program of this name when it completes `kubectl rustqueue`.
  if (called.ends_with("kubectl_complete-rustqueue")) return complete(arguments);
  if (!arguments.empty() && arguments.front() == "__complete") return complete({arguments.begin() + 1, arguments.end()});
  const auto line = parse(called, std::move(arguments), ::isatty(STDOUT_FILENO) == 1);
  if (const int* status = std::get_if<int>(&line)) return *status;
  return run(std::get<service::CtlLine>(line));
}

}  // namespace

int main(int argc, char** argv) { service::leave(run(argc, argv)); }
