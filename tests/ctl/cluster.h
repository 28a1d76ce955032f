// A simulated API server with a RustQueue object, real Brokers behind Pods, and rustqueuectl run by its command line.
#pragma once

#include <gtest/gtest.h>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <functional>
#include <map>
#include <memory>
#include <sstream>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/base64.h"
#include "core/ctl/ctl.h"
#include "services/rustqueuectl/command_line.h"
#include "sim/broker/broker_process.h"
#include "sim/kit/client.h"
#include "sim/kit/program_process.h"
#include "sim/kit/web_server.h"
#include "sim/kube/api_server.h"

namespace rq::ctl::test {

struct Result {
  int status = -1;  // -1: it never ended
  std::string out, err;
};

class Cluster : public testing::Test {
 protected:
  Cluster() : api(world, world.make_disk("api"), "api", "0.0.0.0:80") {
    api.start();
    kube.server = {.host = api.process().ip(), .authority = api.process().ip(), .target = "/"};
    put("rustqueues", "rustqueue",
        R"({"spec":{"image":"rustqueue:1","storageSize":"100Gi","minBrokers":3,"rollout":{"timeoutSeconds":900}}})");
    first_spec = *kube::find(queue(), {"spec"});
    put_secret("rustqueue-auth",
               {{"admin-token", "the admin"}, {"registry-token", "the registry"}, {"console-token", "the console"}});
  }

  // ---- objects
  static sim::Place place(std::string_view plural, const std::string& name) {
    for (const sim::Kind& kind : sim::all_kinds())
      if (kind.resource.plural == plural) return {&kind, "default", name};
    return {};
  }
  void put(std::string_view plural, const std::string& name, const std::string& members) {
    const sim::Place at = place(plural, name);
    kube::Json object = boost::json::parse(members);
    object.as_object()["apiVersion"] = at.kind->api_version();
    object.as_object()["kind"] = std::string(at.kind->name);
    object.as_object()["metadata"].emplace_object()["name"] = name;
    // Unlike at(), operator[] may move the members even if the key exists.
    if (const kube::Json* labels = kube::find(object, {"labels"})) object.at("metadata").as_object()["labels"] = *labels;
    drop(plural, name);
    const sim::Outcome made = api.store().create(at, object, {});
    ASSERT_EQ(made.status, 201) << boost::json::serialize(made.body);
    if (const kube::Json* status = kube::find(object, {"status"})) set_status(plural, name, boost::json::serialize(*status));
  }
  void drop(std::string_view plural, const std::string& name) {
    api.store().remove(place(plural, name), boost::json::parse(R"({"gracePeriodSeconds":0})"), {});
  }
  void set_status(std::string_view plural, const std::string& name, const std::string& status) {
    kube::Json patch = boost::json::parse(R"({"status":)" + status + "}");
    if (plural == "rustqueues") complete(patch.as_object()["status"].as_object());
    const sim::Outcome made = api.store().merge(place(plural, name), patch, {.subresource = "status"});
    ASSERT_EQ(made.status, 200) << boost::json::serialize(made.body);
  }
  // What the definition asks for and a test does not care about.
  void complete(boost::json::object& status) {
    const auto fill = [](boost::json::object& in, const kube::Json* live, std::initializer_list<const char*> names) {
      for (const char* member : names)
        if (!in.contains(member) && (live == nullptr || kube::find(*live, {member}) == nullptr))
          in[member] = std::string_view(member).ends_with("At") || std::string_view(member).ends_with("Time")
                           ? "2027-01-15T08:00:00Z"
                           : "-";
    };
    if (boost::json::value* conditions = status.if_contains("conditions"))
      for (boost::json::value& condition : conditions->as_array())
        fill(condition.as_object(), nullptr, {"reason", "message", "lastTransitionTime"});
    const kube::Json live = queue();
    if (boost::json::value* operation = status.if_contains("currentOperation"); operation != nullptr && operation->is_object())
      fill(operation->as_object(), kube::find(live, {"status", "currentOperation"}),
           {"id", "kind", "phase", "target", "revision", "message", "startedAt", "updatedAt"});
  }
  void put_secret(const std::string& name, const std::map<std::string, std::string>& values) {
    boost::json::object data;
    for (const auto& [key, value] : values) data[key] = to_base64(value);
    put("secrets", name, R"({"data":)" + boost::json::serialize(data) + "}");
  }
  kube::Json queue() { return api.store().get(place("rustqueues", "rustqueue")).body; }
  std::string spec() { return boost::json::serialize(*kube::find(queue(), {"spec"})); }
  // What is another in the spec than at the beginning.
  std::string changes() { return boost::json::serialize(difference(*kube::find(queue(), {"spec"}), first_spec)); }
  static kube::Json difference(const kube::Json& now, const kube::Json& before) {
    if (!now.is_object() || !before.is_object()) return now;
    boost::json::object out;
    for (const auto& [name, value] : now.as_object()) {
      const kube::Json* old = before.as_object().if_contains(name);
      if (old == nullptr || value != *old) out[name] = old == nullptr ? value : difference(value, *old);
    }
    for (const auto& [name, value] : before.as_object())
      if (!now.as_object().contains(name)) out[name] = nullptr;
    return out;
  }

  void put_pod(const std::string& name, const std::string& ip, const std::string& node = "node-1") {
    put("pods", name,
        R"({"labels":{"app.kubernetes.io/name":"rustqueue","app.kubernetes.io/instance":"rustqueue",
            "app.kubernetes.io/component":"broker"},"spec":{"nodeName":")" +
            node + R"("},"status":{"phase":"Running","podIP":")" + ip + R"(","conditions":[{"type":"Ready","status":"True"}]}})");
  }
  // A real one, which serves from now on.
  sim::BrokerProcess& add_broker(const std::string& name, bool with_token = true) {
    broker::Config config;
    config.node.id = static_cast<decltype(config.node.id)>(brokers.size() + 1);
    config.node.broadcast_address = name + ".rustqueue-brokers.default.svc";
    config.storage.min_free_bytes = 0;
    config.node.discovery_urls = discovery_urls;
    if (with_token) config.security.admin_token_file = "tokens/admin";
    sim::SimDisk& disk = world.make_disk(name);
    disk.put("tokens/admin", "the admin\n");
    if (topics_file) {
      config.queue.topics_file = "topics.toml";
      disk.put("topics.toml", *topics_file);
    }
    if (configure) configure(config);
    brokers.push_back(std::make_unique<sim::BrokerProcess>(world, name, disk, config));
    brokers.back()->boot();
    EXPECT_TRUE(world.run_until([&] { return brokers.back()->serving(); }, 10 * kSecond));
    put_pod(name, brokers.back()->process().ip());
    return *brokers.back();
  }
  // Answers every request in one way.
  sim::WebServer& add_web_pod(const std::string& name, std::string answer) {
    if (const std::size_t line = answer.find("\r\n"); line != answer.npos) answer.insert(line, "\r\nConnection: close");
    webs.push_back(std::make_unique<sim::WebServer>(world, world.make_disk(name), name, "0.0.0.0:4151"));
    webs.back()->answer = [answer](const std::string&) { return answer; };
    webs.back()->start();
    put_pod(name, webs.back()->process().ip());
    return *webs.back();
  }
  void publish(sim::BrokerProcess& broker, std::string_view topic, int count, std::string_view body = "x") {
    sim::Client client(world, world.make_disk("producer"), "producer-" + std::to_string(++processes));
    ASSERT_TRUE(client.connect(broker.process().ip() + ":4150"));
    for (int i = 0; i < count; ++i) client.pub(topic, body);
    ASSERT_TRUE(client.wait_frames(static_cast<std::size_t>(count)));
  }
  void subscribe(sim::BrokerProcess& broker, std::string_view topic, std::string_view channel) {
    sim::Client client(world, world.make_disk("consumer"), "consumer-" + std::to_string(++processes));
    ASSERT_TRUE(client.connect(broker.process().ip() + ":4150"));
    client.sub(topic, channel);
    ASSERT_TRUE(client.wait_frames(1));
  }

  // ---- the program
  Result run_words(const std::vector<std::string>& arguments, bool terminal = false, std::int64_t limit_ns = 3'600 * kSecond) {
    testing::internal::CaptureStderr();
    auto line = service::parse_ctl_line("rustqueuectl", arguments, terminal);
    Result result;
    result.err = testing::internal::GetCapturedStderr();
    if (const int* status = std::get_if<int>(&line)) {
      result.status = *status;
      return result;
    }
    const std::string name = "ctl-" + std::to_string(++processes);
    Command command = std::get<service::CtlLine>(line).command;
    command.in_pod = in_pod;
    command.can_ask = !typed.empty();
    command.tokens = tokens;
    command.credentials.secret = auth_secret;
    command.host_name = name;
    sim::ProgramProcess process(world, name, world.make_disk(name), [&](io::Host& host, io::Turn&) {
      return std::make_unique<Ctl>(equip ? equip(host) : host, kube, command);
    });
    process.after_turn = [&](Now) {
      Terminal& streams = static_cast<Ctl&>(process.program()).terminal();
      static_cast<Ctl&>(process.program()).check_invariants();
      result.out += streams.take_output();
      result.err += streams.take_errors();
      for (const Terminal::Event& event : streams.take_events())
        if (event.level != io::Level::debug) result.err += event.sentence + "\n";
      for (const Terminal::Run& each : streams.take_runs()) on_run(process, each);
      for (const std::uint64_t number : streams.take_overdue()) on_overdue(process, number);
      if (streams.wanted() == Terminal::Input::none) return;
      std::string& source = streams.wanted() == Terminal::Input::answer ? typed : input;
      streams.give(source.substr(0, read_bytes));
      source.erase(0, read_bytes);
      world.at(0, [&process = process.process()] { process.running() ? process.poke() : void(); });
    };
    for (const std::string& broker : out_of_reach) world.partition(name, broker);
    process.boot();
    if (meanwhile) std::exchange(meanwhile, {})(process, result);
    world.run_until([&] { return !process.running(); }, limit_ns);
    if (process.ended) {
      result.status = process.ended->status;
      if (!process.ended->reason.empty()) result.err += "Error: " + process.ended->reason + "\n";
    }
    EXPECT_LT(process.idle_turns_max, 100u);
    process.kill();
    return result;
  }
  // Of one line, by its blanks.
  Result run(const std::string& line) {
    std::istringstream in(line);
    std::vector<std::string> arguments;
    for (std::string word; in >> word;) arguments.push_back(word);
    return run_words(arguments);
  }

  std::function<io::Host&(io::Host&)> equip;  // changes the ports of each command
  sim::World world{11, {}};
  sim::ApiServer api;
  kube::Config kube;
  kube::Json first_spec;
  std::vector<std::unique_ptr<sim::BrokerProcess>> brokers;
  std::vector<std::unique_ptr<sim::WebServer>> webs;
  std::vector<std::string> out_of_reach;           // Brokers whose addresses lead nowhere from where the program runs
  std::optional<std::string> topics_file;          // of the Brokers that are added from now on
  std::vector<std::string> discovery_urls;         // likewise
  std::function<void(broker::Config&)> configure;  // likewise
  bool in_pod = false;
  std::string auth_secret;
  Tokens tokens;
  std::string typed, input;  // at the terminal, and on standard input; the program takes from the front
  std::size_t read_bytes = 1'000;
  std::function<void(sim::ProgramProcess&, const Result&)> meanwhile;  // runs the world once the next command has started
  std::function<void(sim::ProgramProcess&, const Terminal::Run&)> on_run;
  std::function<void(sim::ProgramProcess&, std::uint64_t)> on_overdue;
  int processes = 0;
};

// Three Brokers, each with the Channels billing and shipping of the Topic orders.
class ThreeBrokers : public Cluster {
 protected:
  explicit ThreeBrokers(std::optional<std::string> file = {}, std::function<void(broker::Config&)> change = {}) {
    configure = std::move(change);
    topics_file = std::move(file);
    for (const char* name : {"rustqueue-0", "rustqueue-1", "rustqueue-2"}) add_broker(name);
    create("orders");
  }
  void create(const std::string& topic) {
    for (const std::string& line :
         {"topic create " + topic, "channel create " + topic + " billing", "channel create " + topic + " shipping"})
      must(line);
  }
  std::string must(const std::string& line) {
    const Result result = run(line);
    EXPECT_EQ(result.status, 0) << line << ": " << result.err;
    return result.out;
  }
  void publish_everywhere(std::string_view topic, int count, std::string_view body = "x") {
    for (const auto& broker : brokers) publish(*broker, topic, count, body);
  }
  std::int64_t depth(const std::string& target) {
    return kube::number_at(boost::json::parse(must("peek " + target + " -o json")), {"depth"}).value_or(-1);
  }
  std::string address(std::size_t broker) { return brokers[broker]->process().ip() + ":4151"; }
  std::string by_address() { return " --brokers " + address(0) + "," + address(1) + "," + address(2); }
  void restart(sim::BrokerProcess& broker) {
    broker.boot();
    ASSERT_TRUE(world.run_until([&] { return broker.serving(); }, 10 * kSecond));
  }
};

inline bool has(std::string_view text, std::string_view part) { return text.find(part) != text.npos; }

inline std::size_t lines_of(const std::string& text) {
  return static_cast<std::size_t>(std::count(text.begin(), text.end(), '\n'));
}

}  // namespace rq::ctl::test
