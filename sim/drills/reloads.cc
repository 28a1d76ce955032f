#include "sim/drills/reloads.h"

#include <fmt/format.h>

#include <map>

#include "core/config/config_keys.h"
#include "core/declared/settings.h"
#include "io/sim/recorder.h"
#include "services/program/users_file.h"
#include "sim/drills/broker_scene.h"
#include "sim/drills/refusals.h"
#include "sim/kit/drawn.h"

namespace rq::sim::drills {
namespace {

struct Reloadable {
  std::string key;
  std::string with, without;  // its part of the file
  std::function<bool()> applies;
  bool present = false;
};

std::string reload_setting(Text key, bool added) { return fmt::format("reload {} {}", key, added ? "added" : "removed"); }

// The time that the manual gives a reload. The same two clients are busy in each one, and must notice nothing.
void work_through_a_reload(BrokerScene& s, Client& producer, Client& consumer) {
  for (const Number end = s.now() + 5'000; s.now() < end; s.pass(std::min(s.draw(1, 900), std::max<Number>(end - s.now(), 0)))) {
    s.expect(is_accepted(producer, "load"), "a publish beside a reload");
    s.equal(s.finish_all(consumer), 1, "deliveries beside a reload");
  }
}

// With an empty `path`, each key is a file of its own. Otherwise the file is at times invalid, which must change nothing.
void edit_under_load(BrokerScene& s, Text path, const std::string& head, std::vector<Reloadable> keys, Text secret = "") {
  const auto write = [&] {
    std::string text = head;
    for (const Reloadable& each : keys) {
      text += (each.present ? each.with : each.without) + "\n";
      if (path.empty()) s.disk.put(each.key, std::exchange(text, {}));
    }
    if (!path.empty()) s.disk.put(path, text);
  };
  write();
  s.start();
  Client &producer = s.connect("broker"), &consumer = s.connect("broker");
  for (Client* client : {&producer, &consumer})
    if (!secret.empty()) client->send(auth_with(secret)), s.answers(*client, "identity");
  consumer.send("SUB load c\nRDY 10\n");
  s.answers(consumer, "OK");
  for (int edit = 0; edit < 6; ++edit) {
    const bool invalid = !path.empty() && s.draw(0, 5) == 0;
    for (Reloadable& each : keys) {
      if (invalid || s.draw(0, 2) == 0) continue;
      each.present = !each.present;
      drawn_settings().insert(reload_setting(each.key, each.present));
      s.world.recorder().fault(reload_setting(each.key, each.present));
    }
    invalid ? s.disk.put(path, "[[") : write();
    work_through_a_reload(s, producer, consumer);
    for (const Reloadable& each : keys)
      s.expect(each.applies() == each.present, fmt::format("{} {}", each.key, each.present ? "applies" : "does not apply"));
  }
}

std::string hash_of(Text secret) { return users::hash_text(users::digest_of(secret)); }

}  // namespace

std::vector<std::string> reloadable_settings() {
  std::vector<std::string> keys, names;
  for (const auto& each : declared::entry_settings()) keys.push_back(fmt::format("topics.{}", each.key));
  for (const auto& each : declared::channel_settings()) keys.push_back(fmt::format("topics.channels.{}", each.key));
  for (const Text key : service::kUserKeys) keys.push_back(fmt::format("users.{}", key));
  for (const broker::ConfigKey& key : broker::config_table())
    if (key.name.ends_with("_token_file")) keys.emplace_back(key.name);
  for (const std::string& key : keys)
    for (const bool added : {true, false}) names.push_back(reload_setting(key, added));
  return names;
}

// Each key has a Topic of its own.
void the_topics_file_applies_in_both_directions(BrokerScene& s) {
  s.config.queue.topics_file = "topics.toml";
  s.config.queue.http_consumers = true;
  s.config.storage.feature_level = 4;
  const auto row = [](Text key, Text topic, Text with, Text without, std::function<bool()> applies) {
    const std::string entry = fmt::format("[[topics]]\nname = '{}'\n", topic);
    return Reloadable{fmt::format("topics.{}", key), entry + std::string(with), entry + std::string(without), std::move(applies)};
  };
  const auto succeeds = [&](const std::string& target) { return status_of(s, "broker", "POST", target) == 200; };
  const auto shown = [&](const std::string& topic) { return s.must("broker", "GET", "/stats?format=json&topic=" + topic); };
  const auto overflows = [&](const std::string& topic) {
    s.post("/channel/create?channel=c&topic=" + topic);
    s.post("/channel/empty?channel=c&topic=" + topic);
    s.pass(1'100);
    s.publish(5, 300, topic);
    return !succeeds("/pub?topic=" + topic);
  };
  const auto new_topic_has_d = [&](Text prefix) {
    const std::string topic = fmt::format("{}{}", prefix, s.now());
    s.publish(1, 20, topic);
    s.pass(kAtOnce);
    return shown(topic).find(R"("channel_name":"d")") != Text::npos;
  };
  const auto expires = [&] {
    Client& consumer = s.consumer(0, "", "c", "ttl");
    s.publish(1, 20, "ttl");
    s.pass(2'100);
    consumer.rdy(10);
    const bool gone = s.finish_all(consumer) == 0;
    consumer.close();
    return gone;
  };
  const auto gives_up = [&] {
    Client& consumer = s.consumer(10, "", "c", "once");
    s.publish(1, 20, "once");
    consumer.req(s.take(consumer).at(0).id, 0);
    const bool gone = s.finish_all(consumer) == 0;
    consumer.close();
    return gone;
  };
  const auto holds_back = [&](const std::string& topic) {
    s.post("/channel/empty?channel=c&topic=" + topic);
    s.publish(3, 20, topic);
    Client& consumer = s.consumer(10, "", "c", topic);
    const bool held = s.take(consumer).size() < 3;
    consumer.close();
    return held;
  };
  const auto holds_back_a_key = [&] {
    s.post("/channel/empty?channel=c&topic=keyed");
    s.must("broker", "POST", "/mpub?topic=keyed&key=k", "first\nsecond");
    Client& consumer = s.consumer(10, "", "c", "keyed");
    const bool held = s.take(consumer).size() < 2;
    consumer.close();
    return held;
  };
  const auto has_a_tick = [&] { return s.must("broker", "GET", "/v1/stats?topic=ticks").find("next_tick") != Text::npos; };
  const auto takes_a_long_lease = [&] {
    return status_of(s, "broker", "POST", "/v1/receive?topic=slow&channel=c&wait=0&lease=7200000") == 204;
  };
  // A shortened history stays for another hour, so only the report can show this edit in time.
  const auto keeps = [&] {
    return number_after(s.must("broker", "GET", "/v1/stats?topic=kept"), R"("keep_finished_seconds":)") == 77;
  };
  edit_under_load(
      s, "topics.toml", "",
      {
          {"topics.name", "[[topics]]\nname = 'named*'\nchannels = [{ name = 'd' }]", "",
           [&] { return new_topic_has_d("named"); }},
          row("max_backlog_bytes", "limited", "max_backlog_bytes = 1000", "", [&] { return overflows("limited"); }),
          row("overflow", "drops", "max_backlog_bytes = 1000\noverflow = 'drop_oldest'", "max_backlog_bytes = 1000",
              [&] { return !overflows("drops"); }),
          row("keep_finished_seconds", "kept", "keep_finished_seconds = 77", "", keeps),
          row("ttl_seconds", "ttl", "ttl_seconds = 1", "", expires),
          row("max_defer_seconds", "far", "max_defer_seconds = '30d'", "",
              [&] { return succeeds("/pub?topic=far&defer=86400000"); }),
          row("max_lease_seconds", "slow", "max_lease_seconds = '2h'", "", takes_a_long_lease),
          row("channels", "list*", "channels = [{ name = 'd' }]", "", [&] { return new_topic_has_d("list"); }),
          row("channels.name", "pair*", "channels = [{ name = 'c' }, { name = 'd' }]", "channels = [{ name = 'c' }]",
              [&] { return new_topic_has_d("pair"); }),
          row("channels.max_deliveries", "once", "channels = [{ name = 'c', max_deliveries = 1 }]", "channels = [{ name = 'c' }]",
              gives_up),
          row("channels.rate", "paced", "home = 1\nchannels = [{ name = 'c', rate = '1/s' }]", "channels = [{ name = 'c' }]",
              [&] { return holds_back("paced"); }),
          row("channels.max_running", "few", "home = 1\nchannels = [{ name = 'c', max_running = 2 }]",
              "channels = [{ name = 'c' }]", [&] { return holds_back("few"); }),
          row("channels.max_running_per_key", "keyed", "home = 1\nchannels = [{ name = 'c', max_running_per_key = 1 }]",
              "channels = [{ name = 'c' }]", holds_back_a_key),
          row("home", "away", "home = 2", "", [&] { return !succeeds("/pub?topic=away"); }),
          row("schedule", "ticks", "home = 1\nschedule = '@yearly'", "", has_a_tick),
      });
}

// Each key has a user of its own. A client keeps its connection for as long as the Broker lets it.
void the_users_file_applies_in_both_directions(BrokerScene& s) {
  s.config.security.users_file = "users.toml";
  const auto entry = [](const std::string& name, Text without) {
    const std::pair<Text, std::string> lines[] = {{"secrets", "['" + hash_of(name) + "']"},
                                                  {"tokens", "['" + hash_of("token-" + name) + "']"},
                                                  {"publish", "['*']"},
                                                  {"subscribe", "['*/*']"},
                                                  {"admin", "true"}};
    std::string text = fmt::format("[[users]]\nname = '{}'\n", name);
    for (const auto& [key, value] : lines)
      if (key != without) text += fmt::format("{} = {}\n", key, value);
    return text;
  };
  const auto row = [&](const std::string& key, std::function<bool()> applies) {
    return Reloadable{"users." + key, entry(key, ""), key == "name" ? "" : entry(key, key), std::move(applies)};
  };
  std::map<std::string, Client*> clients;
  const auto may = [&](const std::string& user, bool subscribe) {
    Client*& client = clients[fmt::format("{} {}", user, subscribe)];
    if (client != nullptr && !client->closed()) return subscribe || is_accepted(*client);
    client = &s.dial("broker:4150", "  V2" + auth_with(user) + (subscribe ? "SUB t c\n" : pub_command("t", "m")));
    return client->answer().type == 0 && client->answer().payload == "OK";
  };
  const auto may_both = [&](const std::string& user) {
    const bool publishes = may(user, false);
    s.expect(may(user, true) == publishes, "a secret counts for a producer and a consumer alike");
    return publishes;
  };
  const auto may_post = [&](const std::string& user, Text target) {
    return status_of(s, "broker", "POST", target, "token-" + user) == 200;
  };
  edit_under_load(s, "users.toml", entry("load", ""),
                  {
                      row("name", [&] { return may_both("name"); }),
                      row("secrets", [&] { return may_both("secrets"); }),
                      row("tokens", [&] { return may_post("tokens", "/pub?topic=t"); }),
                      row("publish", [&] { return s.coin() ? may("publish", false) : may_post("publish", "/pub?topic=t"); }),
                      row("subscribe", [&] { return may("subscribe", true); }),
                      row("admin", [&] { return may_post("admin", "/topic/unpause?topic=load"); }),
                  },
                  "load");
  s.config.security = {};  // The audit has no token.
  s.restart();
}

void token_files_apply_in_both_directions(BrokerScene& s) {
  const auto row = [&](std::optional<std::string>& file, const std::string& whose, Text method, Text target, Number grace = 0) {
    file = "security." + whose + "_token_file";
    const auto applies = [&s, whose, method, target, grace] {
      s.pass(grace);
      const bool accepted = status_of(s, "broker", method, target, "new-" + whose) == 200;
      s.expect((status_of(s, "broker", method, target, "old-" + whose) == 200) != accepted,
               "exactly one valid token of " + whose);
      return accepted;
    };
    return Reloadable{*file, "new-" + whose, "old-" + whose, applies};
  };
  broker::Config::Security& files = s.config.security;
  edit_under_load(
      s, "", "",
      {
          row(files.admin_token_file, "admin", "POST", "/topic/unpause?topic=load"),
          row(files.publish_token_file, "publish", "POST", "/pub?topic=t"),
          row(files.console_token_file, "console", "GET", "/v1/registry"),
          row(files.registry_token_file, "registry", "GET", "/v1/registry", 300'000),  // A replaced one stays valid for so long.
      });
  files = {};
  s.restart();
}

}  // namespace rq::sim::drills
