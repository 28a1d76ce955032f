#include "sim/kube/nodes/programs.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <utility>
#include <vector>

#include "core/base/text.h"
#include "core/broker/broker.h"
#include "core/broker/native_json.h"
#include "core/discovery/discovery.h"
#include "core/operator/operator.h"
#include "core/proxy/proxy.h"
#include "sim/kube/fields.h"
#include "sim/kube/nodes/config_text.h"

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

std::vector<std::string> items(std::string_view list) {
  std::vector<std::string> out;
  for (std::size_t at = 0; at < list.size();) {
    const std::size_t end = std::min(list.find(',', at), list.size());
    if (const std::string_view item = trimmed(list.substr(at, end - at), " "); !item.empty()) out.emplace_back(item);
    at = end + 1;
  }
  return out;
}

struct SimPaths final : broker::PathProbe {
  explicit SimPaths(const SimDisk& from) : disk(from) {}
  bool exists(const std::string& path) const override { return disk.exists(path); }
  bool regular_file(const std::string& path) const override { return disk.exists(path); }
  const SimDisk& disk;
};

std::unique_ptr<io::Program> make_broker(const Container& container, io::Host& host, io::Turn& turn) {
  const std::string path(container.argument("--config"));
  broker::ConfigFile file;
  if (!path.empty()) {
    if (!container.disk->exists(path)) return failing_program("cannot read configuration " + path);
    auto read = read_config_text(container.disk->content(path));
    if (!read) return failing_program(path + ": " + read.error());
    file = std::move(*read);
  }
  broker::Environment variables;
  for (const auto& [name, value] : container.environment)
    if (name.starts_with("RUSTQUEUE_") || name == "POD_NAME") variables[name] = value;
  auto config = broker::load_config(file, variables);
  if (!config) return failing_program(config.error());
  const SimPaths paths(*container.disk);
  if (const auto wrong = broker::validate(*config, &paths)) return failing_program("invalid configuration: " + *wrong);
  return std::make_unique<broker::Broker>(host, turn, std::move(*config));
}

std::unique_ptr<io::Program> make_discovery(const Container& container, io::Host& host, io::Turn&) {
  discovery::Options options;
  for (const std::string& item : items(container.variable("RUSTQUEUE_BROKERS"))) options.brokers.insert(item);
  if (options.brokers.empty()) {
    options.service.emplace().config = container.api;
    options.service->name = container.variable("RUSTQUEUE_BROKER_SERVICE");
  }
  if (const std::string_view file = container.variable("RUSTQUEUE_REGISTRY_TOKEN_FILE"); !file.empty())
    options.registry_token_file = file;
  options.allowed_origins = items(container.variable("RUSTQUEUE_WEBSOCKET_ALLOWED_ORIGINS"));
  options.gateways = {container.variable("RUSTQUEUE_KODO_COMPATIBILITY_ENABLED") == "true",
                      std::string(container.variable("RUSTQUEUE_KODO_GATEWAY_ADDRESS"))};
  return std::make_unique<discovery::Discovery>(host, std::move(options));
}

std::unique_ptr<io::Program> make_proxy(const Container& container, io::Host& host, io::Turn&) {
  proxy::Options options;
  for (const std::string& item : items(container.variable("RUSTQUEUE_DISCOVERY_URLS"))) {
    const auto url = http::parse_url(item);
    if (!url) return failing_program(url.error());
    options.discoveries.push_back(*url);
  }
  if (options.discoveries.empty()) return failing_program("RUSTQUEUE_DISCOVERY_URLS names no discovery");
  const auto number = [&](const char* name) { return parse_decimal(container.variable(name)); };
  options.tcp.age_seconds = number("RUSTQUEUE_PROXY_TCP_MAX_CONNECTION_AGE_SECONDS").value_or(options.tcp.age_seconds);
  if (const auto grace = number("RUSTQUEUE_PROXY_SHUTDOWN_GRACE_SECONDS"))
    options.grace_ns = static_cast<std::int64_t>(*grace) * kSecond;
  return std::make_unique<proxy::Proxy>(host, std::move(options));
}

std::unique_ptr<io::Program> make_operator(const Container& container, io::Host& host, io::Turn&) {
  op::Options options;
  options.kube = container.api;
  if (const std::string_view home = container.variable("WATCH_NAMESPACE"); !home.empty()) options.kube.name_space = home;
  options.identity = container.variable("POD_NAME");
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
