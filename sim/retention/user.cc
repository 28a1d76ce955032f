#include "sim/retention/user.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace rq::sim::retention {

void User::run() {
  begin();
  for (std::int64_t done = 0; done < plan_.steps && well(); ++done) step();
  if (well()) make_ordinary("elsewhere");
  h_.process().wall_offset_ns += (kDelayMs + 10'000) * kMillisecond;
  for (const auto& [name, channel] : stock_.channels)
    if (well()) consume_from(name, true);
  if (well()) compare();
  if (well()) clean_up();
  result_.failure = h_.running() ? stock_.finding : "S10: the Broker has ended: " + h_.last_exit_reason();
}

void User::begin() {
  stock_.declared(write_file().value_or(Stock::Terms()), 0);
  stock_.channel_created("a", 0);
  if (plan_.imported > 0) leave_files_of_nsqd();
  start_broker();
  must("/topic/create?topic=t");
  must("/channel/create?topic=t&channel=a");
  h_.run_for(2'000);
}

void User::clean_up() {
  h_.disk().put("topics.toml", kNoTopics);
  h_.run_for(3'500);
  must("/topic/delete?topic=t");
  for (const char* channel : {"a", "b", "elsewhere"}) h_.http("POST", std::string("/topic/delete?topic=t.") + channel + ".DLQ");
  h_.run_for(100);
  for (const std::string& path : h_.disk().files())
    stock_.expect(path.find("/topics/") == path.npos, "S10: a deletion leaves " + path);
}

void User::step() {
  const struct {
    const char* name;
    std::int64_t weight;
    void (User::*act)();
  } actions[] = {{"publish", 10, &User::publish},
                 {"consume", 6, &User::consume},
                 {"wait", 2, &User::wait},
                 {"edit", plan_.edits, &User::edit},
                 {"rewind", plan_.rewinds, &User::rewind},
                 {"redrive", plan_.redrives, &User::redrive},
                 {"cancel", plan_.cancels, &User::cancel},
                 {"choose letters", std::min(plan_.cancels, plan_.redrives), &User::choose_letters},
                 {"change a Channel", plan_.channels, &User::change_channel},
                 {"expire", plan_.ttls, &User::expire},
                 {"fill the volume", plan_.shortages, &User::fill_volume},
                 {"evict", plan_.redrives == 0 ? plan_.evictions : 0, &User::evict},
                 {"watch briefly", plan_.ephemerals, &User::watch_briefly},
                 {"broadcast", plan_.broadcasts, &User::broadcast},
                 {"check the promises", plan_.promises, &User::check_promises},
                 {"set the clock back", plan_.clock_steps, &User::set_clock_back},
                 {"restart", plan_.restarts, &User::restart}};
  std::int64_t all = 0;
  for (const auto& action : actions) all += action.weight;
  const auto* action = actions;
  for (auto draw = static_cast<std::int64_t>(one_to(all)); draw > action->weight; ++action) draw -= action->weight;
  if (plan_.provisional != 0) list_channel();
  (this->*action->act)();
  if (well()) compare();
  if (!well()) stock_.finding += fmt::format(" ({} at {} ms)", action->name, h_.now().ns / kMillisecond);
}

void User::start_broker() {
  if (std::exchange(has_invalid_file_, false)) h_.disk().put("topics.toml", valid_file_);
  stock_.expect(h_.start(), "S10: the Broker does not start");
  h_.run_for(100);
  stock_.counts_gaps = h_.config().storage.feature_level < 3;
  dropped_ = 0;
}

wire::TopicCounts User::look(const std::string& topic) {
  const std::string body = h_.http("GET", "/v1/stats?topic=" + topic).body;
  const auto topics = wire::read_topic_stats(bytes_of(body));
  stock_.expect(topics && topics->size() == 1, "S10: the statistics lack the Topic: " + body);
  return well() ? topics->front() : wire::TopicCounts();
}

void User::compare() {
  h_.run_for(50);
  const wire::TopicCounts topic = look();
  if (!well()) return;
  std::map<std::string, std::uint64_t> depths{{"", topic.unrouted()}};
  for (const wire::ChannelCounts& row : topic.channels) {
    depths[row.name] = row.depth;
    if (!stock_.channels.contains(row.name)) {
      const std::uint64_t before = std::exchange(dropped_, topic.declared ? topic.declared->dropped_messages : dropped_);
      stock_.channel_created(row.name, row.depth, dropped_ - before);
    }
    check_deferred_count(row);
  }
  for (const auto& [name, channel] : stock_.channels)
    stock_.expect(depths[name] == channel.size(),
                  fmt::format("S1: Channel \"{}\" has {} of {} messages", name, depths[name], channel.size()));
  stock_.pass_time(wall_ms());
  h_.broker().check_invariants();
}

void User::must(const std::string& target) {
  const HttpReply reply = h_.http("POST", target);
  stock_.expect(reply.status == 200, "S10: " + target + " is refused: " + reply.body);
}

void User::list_channel() {
  const Now now{h_.process().host()->clock.now(), h_.process().host()->clock.wall()};
  h_.broker().engine().follow_owners({true, now.mono, {{"t", {"elsewhere"}, {}}}}, now);
  h_.process().poke();
  compare();
}

std::string User::any_channel() {
  for (;;) {
    const auto chosen = std::next(stock_.channels.begin(), static_cast<std::ptrdiff_t>(random_.below(stock_.channels.size())));
    if (chosen->first == "elsewhere" && !random_.chance(100)) continue;  // Any use makes that one ordinary.
    make_ordinary(chosen->first);
    return chosen->first;
  }
}

// It keeps what it held. Its bootstrap window may reach further back by now, because that begins with a whole sealed segment.
void User::make_ordinary(const std::string& name) {
  if (name != "elsewhere" || std::ranges::none_of(look().channels, &wire::ChannelCounts::provisional)) return;
  must("/channel/create?topic=t&channel=" + name);
  for (const wire::ChannelCounts& row : look().channels)
    if (row.name == name) stock_.channel_created(name, row.depth);
}

std::string User::new_body() { return std::to_string(++bodies_).append(one_to(plan_.body_bytes), '.'); }

}  // namespace rq::sim::retention
