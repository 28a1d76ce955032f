// People who change Topics and Channels through the Console, over real Brokers and an API server.
#pragma once

#include <fmt/format.h>

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/kit/web_server.h"
#include "tests/console/kubernetes_stage.h"

namespace rq::console {

class Managing : public InKubernetes {
 protected:
  using Headers = std::vector<std::pair<std::string, std::string>>;

  void begin_managed(std::size_t count) {
    adapt = [](broker::Config& config, sim::SimDisk& own) {
      config.security.console_management_enabled = true;
      config.security.console_token_file = "console-token";
      own.put("console-token", "console-secret");
    };
    begin_cluster(count);
    options.token_file = "token";
    disk->put("token", "console-secret\n");
    options.management = ManagementOptions{
        .discovery = "discovery:4161", .seed = "nobody knows", .user_header = {}, .users = {}, .hosts = {"console"}};
    registry = std::make_unique<sim::WebServer>(*world, world->make_disk("discovery"), "discovery", "0.0.0.0:4161");
    registry->answer = [this](const std::string&) { return sim::WebServer::status(registry_status, "{}"); };
    registry->start();
    world->name("discovery", {"discovery"});
  }
  void boot_managed() {
    boot();
    world->run_for(6 * kSecond);  // Brokers know the fences, and Topics are taken over
    unlock();
  }

  sim::HttpReply post(std::string_view route, std::string_view body, Headers headers) {
    return ask("console:4180", "POST", "/api/v1/management/" + std::string(route), body, headers);
  }
  Headers page() const {  // as the Console's own page sends them
    Headers out = {{"Content-Type", "application/json"}, {"Host", "console:4180"}, {"Origin", "http://console:4180"}};
    out.insert(out.end(), person.begin(), person.end());
    return out;
  }
  Headers unlocked() const {
    Headers out = page();
    out.emplace_back("Cookie", "other=1; rustqueue_console_session=" + session);
    out.emplace_back("X-RustQueue-CSRF", csrf);
    return out;
  }
  sim::HttpReply unlock() {
    const sim::HttpReply reply = post("unlock", R"({"confirmation":"default/rustqueue"})", page());
    EXPECT_EQ(reply.status, 200) << reply.body;
    const std::string cookie = reply.header("set-cookie");
    session = cookie.substr(cookie.find('=') + 1, 48);
    csrf = text(reply, "csrf_token");
    return reply;
  }

  static std::string text(const sim::HttpReply& reply, std::string_view key) {
    boost::system::error_code error;
    return std::string(kube::text_at(boost::json::parse(reply.body, error), {key}));
  }
  // "200", or a status with its code.
  static std::string result(const sim::HttpReply& reply) {
    const std::string code = text(reply, "code");
    return std::to_string(reply.status) + (code.empty() ? "" : " " + code);
  }

  // `what`: "delete orders" or "pause orders/billing"; `more`: further members.
  static std::string change_json(std::string_view what, std::string_view more = {}) {
    const std::string_view action = what.substr(0, what.find(' ')), target = what.substr(action.size() + 1);
    const std::string_view topic = target.substr(0, target.find('/'));
    const bool channel = topic.size() < target.size();
    return fmt::format(R"({{"kind":"{}","action":"{}","topic":"{}","channel":{}{}{})", channel ? "channel" : "topic", action,
                       topic, channel ? fmt::format("\"{}\"", target.substr(topic.size() + 1)) : "null", more.empty() ? "" : ",",
                       more);
  }
  sim::HttpReply preview(std::string_view what, std::string_view more = {}) {
    return post("preview", change_json(what, more) + "}", unlocked());
  }
  sim::HttpReply apply(std::string_view what, const std::string& token, std::string_view confirmation = {},
                       std::string_view more = {}) {
    return post("apply",
                fmt::format(R"({},"action_token":"{}","confirmation":"{}"}})", change_json(what, more), token, confirmation),
                unlocked());
  }
  // All of it, as a person does it who types what is asked for.
  std::string change(std::string_view what, std::string_view more = {}) {
    const sim::HttpReply offered = preview(what, more);
    if (offered.status != 200) return result(offered);
    return result(apply(what, text(offered, "action_token"), text(offered, "confirmation_required"), more));
  }

  // The object of "orders" or "orders/billing"; empty: there is none.
  kube::Json object(std::string_view target) {
    const std::string_view topic = target.substr(0, target.find('/'));
    const manage::Target named{std::string(topic),
                               std::string(topic.size() < target.size() ? target.substr(topic.size() + 1) : "")};
    const auto found = api->store().find(place_of(named));
    return found ? *found : kube::Json();
  }
  static sim::Place place_of(const manage::Target& named) {
    return place(named.is_channel() ? "rustqueuechannels" : "rustqueuetopics", manage::object_name("rustqueue", named));
  }
  std::string phase(std::string_view target) { return std::string(kube::text_at(object(target), {"spec", "phase"})); }

  sim::HttpReply publish_to(std::size_t broker, std::string_view topic) {
    return ask(fmt::format("b{}:4151", broker + 1), "POST", "/pub?topic=" + std::string(topic), "m");
  }
  std::size_t told(std::string_view reason) {  // Events with that reason
    std::size_t count = 0;
    for (const auto& event : api->store().all(*place("events", "").kind))
      if (kube::text_at(*event, {"reason"}) == reason) ++count;
    return count;
  }

  std::unique_ptr<sim::WebServer> registry;
  int registry_status = 200;
  std::string session, csrf;
  Headers person;  // what browser and proxy add to each request of the page
};

}  // namespace rq::console
