#include "sim/drills/reloads.h"

#include <fmt/format.h>

#include <cstdlib>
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
  std::function<std::string()> redraw{};  // another `with`, whose value `applies` then expects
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
      if (each.redraw) each.with = each.redraw();
      if (each.redraw && each.present && s.coin()) {
        s.world.recorder().fault("reload " + each.key + " changed");
        continue;
      }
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

// Each key has a Topic of its own. A value is drawn again at each edit, and a probe tells it from its neighbours.
void the_topics_file_applies_in_both_directions(BrokerScene& s) {
  s.config.queue.topics_file = "topics.toml";
  s.config.queue.http_consumers = true;
  s.config.storage.feature_level = 4;
  const auto row = [](Text key, Text topic, Text with, Text without, std::function<bool()> applies) {
    const std::string entry = fmt::format("[[topics]]\nname = '{}'\n", topic);
    return Reloadable{fmt::format("topics.{}", key), entry + std::string(with), entry + std::string(without), std::move(applies)};
  };
  std::map<std::string, Number> values;
  const auto drawn = [&](Text key, const std::string& topic, Text with, Text without, std::pair<Number, Number> range,
                         const std::function<bool(const std::string&, Number)>& applies) {
    Reloadable each = row(key, topic, "", without, [&values, topic, applies] { return applies(topic, values[topic]); });
    values[topic] = range.first;
    each.redraw = [&s, &values, topic, range, entry = each.with, with] {
      values[topic] = s.one_of({range.first, range.second, s.draw(range.first, range.second)});
      return entry + fmt::format(fmt::runtime(with), values[topic]);
    };
    return each;
  };
  const auto succeeds = [&](const std::string& target) { return status_of(s, "broker", "POST", target) == 200; };
  const auto figure = [&](const std::string& topic, Text name) {
    const std::string stats = s.must("broker", "GET", "/v1/stats?topic=" + topic), member = fmt::format(R"("{}":)", name);
    return stats.contains(member) ? number_after(stats, member) : -1;
  };
  const auto overflows = [&](const std::string& topic, Number limit) {
    s.post("/channel/create?channel=c&topic=" + topic);
    s.post("/channel/empty?channel=c&topic=" + topic);
    s.pass(1'100);
    s.publish(1, limit / 2, topic);
    const bool has_room = succeeds("/pub?topic=" + topic);
    if (has_room) s.publish(1, limit / 2, topic);
    return has_room && !succeeds("/pub?topic=" + topic);
  };
  const auto new_topic_has_d = [&](Text prefix) {
    const std::string topic = fmt::format("{}{}", prefix, s.now());
    s.publish(1, 20, topic);
    s.pass(kAtOnce);
    return s.must("broker", "GET", "/stats?format=json&topic=" + topic).contains(R"("channel_name":"d")");
  };
  const auto expires = [&](const std::string& topic, Number seconds) {
    Client& consumer = s.consumer(0, "", "c", topic);
    s.publish(1, 20, topic);
    s.pass(1'000 * seconds - 500);
    s.publish(1, 20, topic);
    s.pass(700);
    consumer.rdy(10);
    const bool one_is_gone = s.finish_all(consumer) == 1;
    consumer.close();
    return one_is_gone;
  };
  const auto gives_up = [&](const std::string& topic, Number most) {
    Client& consumer = s.consumer(10, "", "c", topic);
    s.publish(1, 20, topic);
    Number deliveries = 0;
    for (auto jobs = s.take(consumer); !jobs.empty(); jobs = s.take(consumer))
      ++deliveries > most ? consumer.fin(jobs[0].id) : consumer.req(jobs[0].id, 0);
    consumer.close();
    return deliveries == most;
  };
  // How many of 12 jobs with a new key start within that time.
  const auto starts = [&](const std::string& topic, Number ms) {
    s.post("/channel/empty?channel=c&topic=" + topic);
    s.post(fmt::format("/mpub?topic={}&key={}", topic, s.now()), "1\n2\n3\n4\n5\n6\n7\n8\n9\n10\n11\n12");
    Client& consumer = s.consumer(20, "", "c", topic);
    s.pass(ms);
    const auto count = std::ssize(consumer.messages());
    consumer.close();
    return count;
  };
  const auto has_slots = [&](const std::string& topic, Number slots) { return starts(topic, 500) == slots; };
  const auto has_rate = [&](const std::string& topic, Number rate) {
    return std::abs(starts(topic, 2'050) - (2 * rate + 1)) <= 1;
  };
  const auto takes_delay = [&](const std::string& topic, Number seconds) {
    const std::string target = fmt::format("/pub?topic={}&defer={}", topic, seconds);
    return succeeds(target + "000") && !succeeds(target + "001");
  };
  const auto takes_lease = [&](const std::string& topic, Number seconds) {
    const std::string target = fmt::format("/v1/receive?topic={}&channel=c&wait=0&lease={}", topic, seconds);
    return status_of(s, "broker", "POST", target + "000") == 204 && status_of(s, "broker", "POST", target + "001") == 400;
  };
  const auto is_away = [&](const std::string& topic, Number home) {
    Client& client = s.request("broker", "POST", "/pub?topic=" + topic, "job");
    const HttpReply reply = s.reply_to(client, 10'000).value_or(HttpReply{});
    client.close();
    return reply.body.contains(fmt::format("home is Broker {}\"", home));
  };
  const auto ticks_at = [&](const std::string& topic, Number minute) {
    const Number tick_ms = figure(topic, "next_tick_at_ms");
    return tick_ms > 0 && tick_ms / 60'000 % 60 == minute;
  };
  const auto remembers = [&](const std::string& topic, Number seconds) {
    const std::string target = fmt::format("/pub?topic={}&ids=true&unique_id={}", topic, s.now());
    if (!succeeds(target)) return false;
    s.post("/channel/empty?channel=c&topic=" + topic);
    s.pass(1'000 * seconds - 500);
    const bool is_taken = s.must("broker", "POST", target, "job").contains(R"("duplicate":true)");
    s.pass(1'600);
    return is_taken && s.must("broker", "POST", target, "job").contains(R"("duplicate":false)");
  };
  // A shortened history stays for another hour, so only the report can show this edit in time.
  const auto keeps = [&](const std::string& topic, Number seconds) { return figure(topic, "keep_finished_seconds") == seconds; };
  constexpr Text kPlain = "channels = [{ name = 'c' }]";
  edit_under_load(
      s, "topics.toml", "",
      {
          {"topics.name", "[[topics]]\nname = 'named*'\nchannels = [{ name = 'd' }]", "",
           [&] { return new_topic_has_d("named"); }},
          drawn("max_backlog_bytes", "limited", "max_backlog_bytes = {}", "", {1'000, 100'000}, overflows),
          row("overflow", "drops", "max_backlog_bytes = 1000\noverflow = 'drop_oldest'", "max_backlog_bytes = 1000",
              [&] { return !overflows("drops", 1'000); }),
          drawn("keep_finished_seconds", "kept", "keep_finished_seconds = {}", "", {1, 31'536'000}, keeps),
          drawn("ttl_seconds", "ttl", "ttl_seconds = {}", "", {2, 5}, expires),
          drawn("max_defer_seconds", "far", "max_defer_seconds = {}", "", {3'601, 31'536'000}, takes_delay),
          drawn("max_lease_seconds", "slow", "max_lease_seconds = {}", "", {901, 604'800}, takes_lease),
          row("channels", "list*", "channels = [{ name = 'd' }]", "", [&] { return new_topic_has_d("list"); }),
          row("channels.name", "pair*", "channels = [{ name = 'c' }, { name = 'd' }]", kPlain,
              [&] { return new_topic_has_d("pair"); }),
          drawn("channels.max_deliveries", "once", "channels = [{{ name = 'c', max_deliveries = {} }}]", kPlain, {1, 5},
                gives_up),
          drawn("channels.rate", "paced", "home = 1\nchannels = [{{ name = 'c', rate = '{}/s' }}]", kPlain, {1, 4}, has_rate),
          drawn("channels.max_running", "few", "home = 1\nchannels = [{{ name = 'c', max_running = {} }}]", kPlain, {1, 11},
                has_slots),
          drawn("channels.max_running_per_key", "keyed", "home = 1\nchannels = [{{ name = 'c', max_running_per_key = {} }}]",
                kPlain, {1, 11}, has_slots),
          drawn("channels.rate_per_key", "shops", "home = 1\nchannels = [{{ name = 'c', rate_per_key = '{}/s' }}]", kPlain,
                {1, 4}, has_rate),
          drawn("unique_seconds", "once_only", "home = 1\nunique_seconds = {}\nchannels = ['c']", "", {2, 5}, remembers),
          drawn("home", "away", "home = {}", "", {2, 65'535}, is_away),
          drawn("schedule", "ticks", "home = 1\nschedule = '{} 0 1 1 *'", "", {0, 59}, ticks_at),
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
