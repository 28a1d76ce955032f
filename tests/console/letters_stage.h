// People who list, retry and discard failed jobs through a Console without Kubernetes, over real Brokers.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/serialize.hpp>

#include "tests/console/stage.h"

namespace rq::console {

class WithFailedJobs : public Stage {
 protected:
  using Headers = std::vector<std::pair<std::string, std::string>>;
  using Texts = std::vector<std::string>;
  static constexpr const char* kList = "/api/v1/management/dead-letters?topic=t&channel=c";

  void begin_with_channel(std::size_t count) {
    adapt = [this](broker::Config& config, sim::SimDisk& own) {
      config.security.console_dead_letters = config.security.console_errors = config.security.open_bodies = true;
      config.queue.http_consumers = true;
      if (topics_file.empty()) return;
      config.queue.topics_file = "topics.toml";
      config.storage.feature_level = 4;
      own.put("topics.toml", topics_file);
    };
    begin(count);
    world->net().fragment = false;
    world->set_log([this](std::string_view name, io::Level, std::string_view event, std::string_view fields) {
      log.push_back(fmt::format("{} {} {}", name, event, fields));
    });
    ManagementOptions& management = options.management.emplace();
    management.seed = "nobody knows";
    management.hosts = {"console"};
    management.topics = false;
    management.dead_letters = true;
    boot();
    for (std::size_t i = 0; i < count; ++i) {
      EXPECT_EQ(at(i, "/topic/create?topic=t").status, 200);
      make_channel(i, "t", "c");
    }
    page = unlock();
  }

  // --- the Brokers
  sim::HttpReply at(std::size_t broker, const std::string& target, std::string_view body = {}) {
    return ask(fmt::format("b{}:4151", broker + 1), "POST", target, body);
  }
  // A new job fails with that error. Returns its id.
  std::string fail(std::size_t broker, std::string_view error = "private error") {
    publish(broker, "t", 1);
    const sim::HttpReply job = at(broker, "/v1/receive?topic=t&channel=c");
    EXPECT_EQ(at(broker, "/v1/reject?topic=t&channel=c&receipt=" + job.header("x-rustqueue-receipt"), error).status, 200);
    world->run_for(2 * kSecond);
    return job.header("x-rustqueue-message-id");
  }
  // Many dead letters of the same millisecond, without the detour through a worker.
  void pile_up(std::size_t broker, std::size_t count) {
    std::string lines;
    for (std::size_t i = 0; i < count; ++i) lines += "x\n";
    EXPECT_EQ(at(broker, "/mpub?topic=t.c.DLQ", lines).status, 200);
  }
  std::int64_t waiting(std::size_t broker) {
    const sim::HttpReply reply = ask(fmt::format("b{}:4151", broker + 1), "GET", "/v1/peek?topic=t&channel=c&limit=1");
    return kube::number_at(boost::json::parse(reply.body), {"depth"}).value();
  }

  // --- the Console
  Headers unlock(const Headers& more = {}) {
    Headers out = {{"Content-Type", "application/json"}, {"Host", "console:4180"}, {"Origin", "http://console:4180"}};
    out.insert(out.end(), more.begin(), more.end());
    const sim::HttpReply reply = post("unlock", R"({"confirmation":"rustqueue"})", out);
    out.emplace_back("Cookie", reply.header("set-cookie").substr(0, reply.header("set-cookie").find(';')));
    out.emplace_back("X-RustQueue-CSRF", kube::text_at(json(reply), {"csrf_token"}));
    return out;
  }
  sim::HttpReply post(const std::string& route, std::string_view body, const Headers& headers) {
    return ask("console:4180", "POST", "/api/v1/management/" + route, body, headers);
  }
  static kube::Json json(const sim::HttpReply& reply) { return boost::json::parse(reply.body); }
  static std::string result(const sim::HttpReply& reply) {
    return fmt::format("{} {}", reply.status, kube::text_at(json(reply), {"code"}));
  }
  static Texts column(const kube::Json& from, std::string_view list, std::string_view key) {
    Texts out;
    for (const kube::Json& row : kube::list_at(from, {list})) out.emplace_back(kube::text_at(row, {key}));
    return out;
  }
  kube::Json list(const std::string& more = {}) { return json(get(kList + more, page)); }
  std::int64_t total() { return kube::number_at(list(), {"total"}).value(); }

  // Without ids it is a preview of all.
  kube::Json preview(const char* action, const Texts& ids = {}) {
    boost::json::object body{{"topic", "t"}, {"channel", "c"}, {"action", action}};
    body[ids.empty() ? "all" : "ids"] = ids.empty() ? kube::Json(true) : kube::Json(boost::json::array(ids.begin(), ids.end()));
    return json(post("dead-letters/preview", boost::json::serialize(body), page));
  }
  static std::string order(const kube::Json& offer) {
    return fmt::format(R"({{"action_token":"{}","confirmation":"{}"}})", kube::text_at(offer, {"action_token"}),
                       kube::text_at(offer, {"confirmation_required"}));
  }
  sim::HttpReply apply(const kube::Json& offer) { return post("dead-letters/apply", order(offer), page); }
  kube::Json progress(std::string_view id = {}) {
    return json(get(fmt::format("/api/v1/management/dead-letters/progress?topic=t&channel=c&id={}", id), page)).at("change");
  }
  // The change of that response, once it has ended.
  kube::Json ended(const sim::HttpReply& started) {
    EXPECT_EQ(started.status, 202) << started.body;
    const std::string id(kube::text_at(json(started), {"change", "id"}));
    for (int second = 0; second < 90 && kube::flag_at(progress(id), {"running"}); ++second) world->run_for(kSecond);
    return progress(id);
  }
  std::int64_t done(const kube::Json& offer) { return kube::number_at(ended(apply(offer)), {"done"}).value(); }

  Texts logged(std::string_view start) const {
    Texts out = log;
    std::erase_if(out, [&](const std::string& line) { return !line.starts_with(start); });
    return out;
  }

  std::string topics_file;  // of each Broker, if it is set before the start
  Headers page;             // what an unlocked page sends
  Texts log;
};

}  // namespace rq::console
