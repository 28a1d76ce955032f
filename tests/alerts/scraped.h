// A whole simulated cluster that is scraped as Prometheus would. Each case writes its scrapes, and the alerts that they must
// fire, to a file in the working directory. judge.py evaluates the chart's rules over them.
#pragma once

#include <boost/json/parse.hpp>
#include <fstream>
#include <functional>

#include "core/base/base64.h"
#include "core/ctl/ctl.h"
#include "sim/kit/caller.h"
#include "tests/operator/incident.h"

namespace rq::op {

class Scraped : public Incident {
 protected:
  static constexpr int kScrapeSeconds = 30;

  // `more`: further members of the spec, each behind a comma. Every Broker gets the Channel t/c.
  void begin(std::string_view more = "") {
    world.net().fragment = false;
    install(more);
    for (const std::string& pod : pods("broker")) {
      EXPECT_EQ(post(pod, "/topic/create?topic=t"), 200);
      EXPECT_EQ(post(pod, "/channel/create?topic=t&channel=c"), 200);
    }
    world.run_for(15 * kSecond);
    scrape();
  }
  void watch(int minutes, const std::function<void()>& each_second = {}) {
    for (int round = 0; round < minutes * 60 / kScrapeSeconds; ++round) {
      while (world.now() < scraped_at_ + kScrapeSeconds * kSecond) {
        if (each_second) each_second();
        world.run_for(kSecond);
      }
      scrape();
    }
  }
  // These alerts must have fired, and no other. One that names a Broker's Pod is written as "BrokerDown q-1".
  void fires(std::initializer_list<const char*> alerts) {
    for (const char* alert : alerts) file_ << "# FIRES " << alert << "\n";
  }
  // The real `doctor` must report these as critical now, and nothing else.
  void outage(const std::set<std::string>& codes) {
    const std::string name = fmt::format("shell-{}", world.now().ns);
    const ctl::Command command{.action = ctl::Action::doctor, .name = "q", .format = ctl::Format::json};
    sim::ProgramProcess shell(world, name, world.make_disk(name),
                              [&](io::Host& host, io::Turn&) { return std::make_unique<ctl::Ctl>(host, k8s.config(), command); });
    std::string output;
    shell.after_turn = [&](Now) { output += static_cast<ctl::Ctl&>(shell.program()).terminal().take_output(); };
    shell.boot();
    ASSERT_TRUE(world.run_until([&] { return shell.ended.has_value(); }, 60 * kSecond));
    const Json diagnosis = boost::json::parse(output);
    std::set<std::string> critical;
    for (const Json& finding : kube::list_at(diagnosis, {"findings"}))
      if (kube::text_at(finding, {"severity"}) == "critical") critical.emplace(kube::text_at(finding, {"code"}));
    EXPECT_EQ(critical, codes) << output;
    for (const std::string& code : critical) file_ << "# OUTAGE " << code << "\n";
  }

  std::vector<std::string> pods(std::string_view component) {
    std::vector<std::string> out;
    for (const auto& pod : k8s.store().all(sim::kind_named("Pod")))
      if (kube::text_at(*pod, {"metadata", "labels", kComponentLabel}) == component) out.emplace_back(kube::name_of(*pod));
    return out;
  }
  sim::Process& process(std::string_view pod) { return k8s.process(pod)->process(); }
  sim::SimDisk& disk(std::string_view pod) { return process(pod).disk(); }
  void cut(const std::vector<std::string>& from, const std::vector<std::string>& to) {
    for (const std::string& one : from)
      for (const std::string& other : to) world.partition(process(one).name(), process(other).name());
  }
  int post(std::string_view pod, std::string_view target, std::string_view body = "") {
    const std::string token = from_base64(kube::text_at(*k8s.find("Secret", "q-auth"), {"data", "admin-token"})).value();
    const std::string request =
        sim::http_request("POST", target, body, {{"Authorization", "Bearer " + token}, {"Content-Type", "application/json"}});
    return ask(process(pod).ip() + ":4151", request).status;
  }

  void scrape() {
    scraped_at_ = world.now();
    file_ << "# ROUND " << k8s.now().wall.ns / kSecond << "\n";
    for (const auto& [name, program] : operators) scrape("operator", name, program->process().ip() + ":8080");
    const struct {
      std::string_view component, service, port;
    } services[] = {{kBroker, "q-brokers", ":4151"},
                    {kDiscovery, "q-discovery", ":4161"},
                    {kProxy, "q-proxy", ":4151"},
                    {kGateway, "q-kodo-publish", ":4160"}};
    for (const auto& [component, service, port] : services)
      for (const std::string& pod : pods(component))
        if (const std::string ip = pod_of(*k8s.find("Pod", pod)).ip; !ip.empty()) scrape(service, pod, ip + std::string(port));
  }

 private:
  void scrape(std::string_view service, std::string_view pod, const std::string& address) {
    const sim::HttpReply reply = ask(address, sim::http_request("GET", "/metrics", "", {}));
    file_ << fmt::format("# TARGET {} {} {}\nup {:d}\n", service, pod, address, reply.status == 200)
          << (reply.status == 200 ? reply.body : "");
  }
  sim::HttpReply ask(const std::string& address, std::string request) {
    std::optional<sim::HttpReply> out;
    caller_.ask(address, std::move(request), 5 * kSecond, [&](const sim::HttpReply& reply) { out = reply; });
    EXPECT_TRUE(world.run_until([&] { return out.has_value(); }, 60 * kSecond));
    return out.value();
  }

  sim::Caller caller_{world, world.make_disk("prometheus"), "prometheus"};
  std::ofstream file_{std::string(testing::UnitTest::GetInstance()->current_test_info()->name()) + ".scrapes"};
  Instant scraped_at_{};
};

}  // namespace rq::op
