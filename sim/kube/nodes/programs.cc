#include "sim/kube/nodes/programs.h"

#include <unistd.h>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <utility>
#include <vector>

#include "core/broker/broker.h"
#include "core/broker/http/native_json.h"
#include "core/config/level_choice.h"
#include "core/config/new_installation.h"
#include "core/config/start_drained.h"
#include "core/discovery/discovery.h"
#include "core/gateway/gateway.h"
#include "core/operator/operator.h"
#include "core/proxy/proxy.h"
#include "core/storage/format/new_data.h"
#include "core/storage/format/paths.h"
#include "services/program/topics_file.h"
#include "services/program/users_file.h"
#include "services/rustqueue-console/command_line.h"
#include "services/rustqueue-discovery/command_line.h"
#include "services/rustqueue-operator/command_line.h"
#include "services/rustqueue-proxy/command_line.h"
#include "services/rustqueued/command_line.h"
#include "services/rustqueued/options.h"
#include "sim/kube/fields.h"

namespace rq::sim {
namespace {

// Ends with a reason, or when it is asked to.
class IdleProgram final : public io::Program {
 public:
  explicit IdleProgram(std::optional<io::End> end = {}) : end_(std::move(end)) {}
  void start(Now) override {}
  void request_stop() override {
    if (!end_) end_ = io::End{};
  }
  const io::End* ended() const override { return end_ ? &*end_ : nullptr; }
  void expire(Now) override {}
  void settle(Now) override {}
  Instant next_deadline() const override { return Instant::never(); }

 private:
  std::optional<io::End> end_;
};

// Image::answer
class ScriptedProgram final : public io::Program {
 public:
  ScriptedProgram(io::Host& host, const Image& image) : answer_(image.answer), server_(host, {}) {}
  void start(Now) override { server_.listen(":4151"); }
  void request_stop() override { end_ = io::End{}; }
  const io::End* ended() const override { return end_ ? &*end_ : nullptr; }
  void expire(Now now) override { server_.expire(now); }
  void settle(Now now) override {
    while (const auto arrived = server_.next()) {
      if (arrived->what != http::Arrived::What::request) continue;
      if (auto response = answer_(server_.request(arrived->id))) server_.answer(arrived->id, std::move(*response));
    }
    server_.settle(now);
  }
  Instant next_deadline() const override { return server_.next_deadline(); }

 private:
  decltype(Image::answer) answer_;
  http::Server server_;
  std::optional<io::End> end_;
};

// While it exists, the process has the container's environment, which is where the option parsers look for variables.
class Invocation {
 public:
  explicit Invocation(const Container& container) : words_{container.command} {
    words_.insert(words_.end(), container.arguments.begin(), container.arguments.end());
    for (const auto& [name, value] : container.environment) variables_.push_back(name + "=" + value);
    variables_.push_back("KUBERNETES_SERVICE_HOST=" + container.api.server.host);
    for (std::string& word : words_) argv_.push_back(word.data());
    for (std::string& variable : variables_) envp_.push_back(variable.data());
    argv_.push_back(nullptr);
    envp_.push_back(nullptr);
    outer_ = std::exchange(environ, envp_.data());
  }
  ~Invocation() { environ = outer_; }
  Invocation(const Invocation&) = delete;

  template <class Parser>
  auto parse(Parser parser) {
    return parser(static_cast<int>(words_.size()), argv_.data());
  }

 private:
  std::vector<std::string> words_, variables_;
  std::vector<char*> argv_, envp_;
  char** outer_ = nullptr;
};

std::unique_ptr<io::Program> wrong_use() { return std::make_unique<IdleProgram>(io::End{2, "invalid command line"}); }

struct SimPaths final : broker::PathProbe {
  explicit SimPaths(const SimDisk& from) : disk(from) {}
  bool exists(const std::string& path) const override { return disk.exists(path); }
  bool regular_file(const std::string& path) const override { return disk.exists(path); }
  const SimDisk& disk;
};

declared::Parsed parse_with_small_limits(std::string_view text) {
  declared::Parsed parsed = service::parse_pod_topics_file(text);
  if (!parsed) return parsed;
  std::vector<declared::Entry> entries = parsed->declarations.entries();
  for (declared::Entry& entry : entries) entry.max_backlog_bytes /= kSmallLimitsDivisor;
  parsed->declarations = declared::Declarations(std::move(entries));
  return parsed;
}

std::unique_ptr<io::Program> make_broker(const Container& container, io::Host& host, io::Turn& turn) {
  const service::CommandLine line = Invocation(container).parse(service::parse_command_line);
  if (line.exit_status) return wrong_use();
  const std::string& path = line.config_path;
  if (!path.empty() && !container.disk->exists(path)) return failing_program("cannot read configuration " + path);
  broker::Environment variables;
  for (const auto& [name, value] : container.environment)
    if (name.starts_with("RUSTQUEUE_") || name == "POD_NAME") variables[name] = value;
  auto config = service::load_text(path, path.empty() ? "" : container.disk->content(path), variables);
  if (!config) return failing_program(config.error());
  const storage::DataPaths data(config->storage.data_path);
  std::optional<std::string> compatibility;
  if (container.disk->exists(data.format()))
    compatibility = container.disk->exists(data.compatibility()) ? container.disk->content(data.compatibility()) : "";
  broker::choose_level(*config, variables, compatibility);
  const bool is_marked = container.disk->exists(data.in_root(storage::kNewInstallationMarker));
  broker::choose_installation_defaults(*config, compatibility && !is_marked);
  const SimPaths paths(*container.disk);
  if (const auto wrong = service::config_refusal(*config, paths)) return failing_program("invalid configuration: " + *wrong);
  // The few messages of a simulation must still take the journal round many laps, and fill segments for compaction.
  config->storage.journal_bytes = storage::kJournalBytesMin;
  if (config->storage.feature_level >= storage::kJournalLevel) config->storage.max_segment_bytes = 1'000;
  const auto parser =
      container.variable(kSmallLimitsVariable).empty() ? &service::parse_pod_topics_file : &parse_with_small_limits;
  auto made = std::make_unique<broker::Broker>(
      host, turn, std::move(*config), broker::Process{.topics_parser = parser, .users_parser = &service::parse_users_file});
  if (broker::starts_drained(variables)) made->set_drain(true, false);
  return made;
}

std::unique_ptr<io::Program> make_discovery(const Container& container, io::Host& host, io::Turn&) {
  Invocation invocation(container);
  const auto line = invocation.parse(service::parse_discovery_line);
  if (line.index() != 0) return wrong_use();
  auto options = service::discovery_options(std::get<0>(line), &container.api);
  if (!options) return failing_program(options.error());
  return std::make_unique<discovery::Discovery>(host, std::move(*options));
}

std::unique_ptr<io::Program> make_proxy(const Container& container, io::Host& host, io::Turn&) {
  Invocation invocation(container);
  const auto line = invocation.parse(service::parse_proxy_line);
  if (line.index() != 0) return wrong_use();
  auto options = service::proxy_options(std::get<0>(line));
  if (!options) return failing_program(options.error());
  if (std::get<0>(line).kodo) return std::make_unique<gateway::Gateway>(host, std::move(*options));
  return std::make_unique<proxy::Proxy>(host, std::move(*options));
}

std::unique_ptr<io::Program> make_console(const Container& container, io::Host& host, io::Turn&) {
  Invocation invocation(container);
  const auto line = invocation.parse(service::parse_console_line);
  if (line.index() != 0) return wrong_use();
  auto options = service::console_options(std::get<0>(line), &container.api);
  if (!options) return failing_program(options.error());
  container.disk->put(options->folder + "/index.html", "<title>Console</title>");  // the image's web UI
  if (options->management) options->management->seed = std::to_string(host.random.split("sessions").next());
  return std::make_unique<console::Console>(host, std::move(*options));
}

std::unique_ptr<io::Program> make_operator(const Container& container, io::Host& host, io::Turn&) {
  const auto line = Invocation(container).parse(service::parse_operator_line);
  if (line.index() != 0) return wrong_use();
  op::Options options = service::operator_options(std::get<0>(line), container.api);
  options.token_seed = std::to_string(host.random.split("tokens").next());
  return std::make_unique<op::Operator>(host, std::move(options));
}

}  // namespace

std::unique_ptr<io::Program> failing_program(std::string reason) {
  return std::make_unique<IdleProgram>(io::End{1, std::move(reason)});
}

Programs::Programs() {
  add("rustqueued", make_broker);
  add("rustqueue-discovery", make_discovery);
  add("rustqueue-proxy", make_proxy);
  add("rustqueue-console", make_console);
  add("rustqueue-operator", make_operator);
}

std::unique_ptr<io::Program> Programs::make(const Container& container, io::Host& host, io::Turn& turn) const {
  if (container.image.fault == Image::Fault::crashes || container.image.fault == Image::Fault::no_use)
    return failing_program("the image is broken");
  if (container.image.fault == Image::Fault::hangs) return std::make_unique<IdleProgram>();
  if (container.image.answer) return std::make_unique<ScriptedProgram>(host, container.image);
  const auto found = makers_.find(container.command);
  return found == makers_.end() ? std::make_unique<IdleProgram>() : found->second(container, host, turn);
}

std::optional<Written> write_and_end(const Container& container) {
  const bool asked = container.argument("--capabilities-output") == "/dev/termination-log";
  if (container.command != "rustqueued" || !asked || container.image.fault == Image::Fault::hangs) return std::nullopt;
  if (container.image.fault == Image::Fault::crashes) return Written{1, ""};
  const kube::Json& other = container.image.capabilities;
  if (other.is_string()) return Written{0, std::string(other.get_string())};
  kube::Json all = boost::json::parse(broker::binary_capabilities_json());
  all.get_object()["binary_version"] = container.image.version;
  if (other.is_object()) merge_patch(all, other);
  return Written{0, boost::json::serialize(all)};
}

}  // namespace rq::sim
