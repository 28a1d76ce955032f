// The actions that add, finish and bring back messages.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "sim/retention/user.h"

namespace rq::sim::retention {
namespace {

std::uint64_t number_in(const HttpReply& reply, const char* key) {
  if (reply.status != 200) return 0;
  const boost::json::value document = boost::json::parse(reply.body);
  return document.as_object().contains(key) ? document.at(key).to_number<std::uint64_t>() : 0;
}

std::string rewind_target(const std::string& channel, std::int64_t since_ms) {
  return fmt::format("/v1/channels/rewind?topic=t&channel={}&since_ms={}&create=true", channel, since_ms);
}

}  // namespace

void User::publish() {
  Client& producer = h_.connect();
  for (std::uint64_t left = one_to(6); left > 0 && well(); --left) publish_once(producer);
  producer.close();
}

void User::publish_once(Client& producer) {
  const bool delayed = random_.chance(static_cast<std::uint32_t>(plan_.delays));
  std::vector<std::string> bodies(delayed ? 1 : one_to(plan_.batch));
  std::vector<Stock::Item> batch;
  for (std::string& body : bodies) batch.push_back({body = new_body(), wall_ms(), delayed ? wall_ms() + kDelayMs : 0});
  delayed ? producer.dpub("t", kDelayMs, bodies[0]) : producer.mpub("t", bodies);
  const std::string answer = producer.answer().payload;
  h_.run_for(100);
  ++result_.sends;
  if (answer.ends_with("topic is full")) return stock_.publish_refused();
  stock_.expect(answer == "OK", "S2: a publish gets \"" + answer + "\"");
  ++result_.acknowledgements;
  const std::uint64_t before = dropped_;
  if (stock_.terms().drop_oldest) dropped_ = look().declared.value_or(wire::DeclaredFigures()).dropped_messages;
  stock_.published(batch, dropped_ - before);
}

// The consumer takes all that is due, and finishes most of it.
void User::consume_from(const std::string& name, bool finish_all) {
  if (name.empty()) return;
  const std::int64_t began_ms = wall_ms();
  Stock::Channel& channel = stock_.channels[name];
  Stock::Channel unseen = channel;
  Client& consumer = h_.consumer("t", name, 2'500, R"({"user_agent":"worker"})");
  const std::uint32_t ignores = !finish_all && random_.chance(200) ? 400 : 0;
  while (const std::optional<Message> message = consumer.message(150)) {
    ++result_.deliveries;
    const auto found = std::find_if(unseen.rbegin(), unseen.rend(), [&](const auto& entry) {
      const Stock::Item& item = stock_.items()[entry.first];
      return item.body == message->body && item.sent_ms <= message->timestamp_ns / kMillisecond;
    });
    stock_.expect(found != unseen.rend(),
                  "S1: Channel " + name + " delivers what it does not have: " + message->body.substr(0, 6));
    if (!well()) return;
    const auto [ref, state] = *found;
    unseen.erase(ref);
    stock_.expect(state.due_ms <= wall_ms(), "S1: a message comes before its time");
    stock_.expect(state.attempted || message->attempts == 1, "S7: a message does not start with its first attempt");
    channel[ref].attempted = true;
    if (random_.chance(ignores)) continue;
    if (!finish_all && random_.chance(static_cast<std::uint32_t>(plan_.delays))) {
      consumer.req(message->id, kDelayMs);
      channel[ref].due_ms = wall_ms() + kDelayMs;
      continue;
    }
    channel.erase(ref);
    if (plan_.redrives > 0 && random_.chance(20) && lettered_.insert(message->body).second) {
      must(fmt::format("/v1/dead-letters/move?topic=t&channel={}&id={}", name, message->id));
      letters_[name].push_back(message->body);
    } else {
      consumer.fin(message->id);
    }
  }
  consumer.close();
  for (const auto& [ref, state] : unseen)
    stock_.expect(state.due_ms > began_ms - 1'000, fmt::format("S1: Channel {} does not deliver message {}", name, ref));
}

// An ephemeral Channel gets the next messages until its queue is full, and counts against no limit.
void User::watch_briefly() {
  const Stock::Ref first = stock_.items().size();
  const std::uint64_t dropped_before = dropped_;
  Client& watcher = h_.consumer("t", plan_.broadcasts > 0 ? "tail-0000beef#ephemeral" : "brief#ephemeral", 0);
  publish();
  watcher.rdy(100);
  std::set<std::string> got, owed;
  while (const std::optional<Message> message = watcher.message(150)) got.insert(message->body);
  watcher.close();
  for (Stock::Ref ref = first; ref < stock_.items().size() && owed.size() < h_.config().queue.ephemeral_queue_messages; ++ref)
    if (stock_.items()[ref].due_ms == 0) owed.insert(stock_.items()[ref].body);
  stock_.expect(dropped_ != dropped_before || got == owed, "S1: an ephemeral Channel gets other messages than the first ones");
}

void User::add_letters(const std::string& channel) {
  std::string lines;
  for (std::uint64_t more = one_to(30); more > 0; --more)
    lines += *lettered_.insert(letters_[channel].emplace_back(new_body())).first + "\n";
  h_.http("POST", "/mpub?topic=t." + channel + ".DLQ", lines);
}

// After an outage, people redrive one Channel after another, and often rewind one for what it has missed.
void User::redrive() {
  for (std::uint64_t left = one_to(3); left > 0 && well(); --left) redrive_channel(any_channel());
  if (well() && plan_.rewinds > 0 && random_.chance(512)) rewind();
}

void User::redrive_channel(const std::string& name) {
  if (name.empty()) return;
  std::deque<std::string>& letters = letters_[name];
  add_letters(name);
  if (!well()) return;
  const std::uint64_t wanted = std::min<std::uint64_t>(one_to(60), letters.size());
  const std::int64_t sent_ms = wall_ms();
  const HttpReply reply = h_.http("POST", fmt::format("/v1/dead-letters/redrive?topic=t&channel={}&limit={}", name, wanted));
  const std::uint64_t moved = number_in(reply, "moved");
  const std::uint64_t left = number_in(h_.http("GET", "/v1/dead-letters?topic=t&limit=1&channel=" + name), "depth");
  stock_.expect(moved <= wanted && moved + left == letters.size() &&
                    (moved > 0 ? number_in(reply, "remaining") == left : reply.status == 429),
                fmt::format("S6: a redrive leaves {} of {} letters, and answers {}", left, letters.size(), reply.body));
  if (!well()) return;
  std::vector<Stock::Item> copies;
  for (; copies.size() < moved; letters.pop_front()) copies.push_back({letters.front(), sent_ms, 0, name});
  const Stock::Item next{moved < wanted ? letters.front() : ""};
  stock_.redriven(copies, moved < wanted ? &next : nullptr);
}

void User::rewind() {
  std::string name = any_channel();
  if (name.empty() || (plan_.channels > 0 && random_.chance(300))) name = "b";
  const std::vector<Stock::Item>& items = stock_.items();
  rewind_to(name, items.empty() || random_.chance(400) ? 0 : items[random_.below(items.size())].sent_ms, false);
}

void User::rewind_to(const std::string& name, std::int64_t since_ms, bool must_fit) {
  const std::string target = rewind_target(name, since_ms);
  const HttpReply preview = h_.http("POST", target + "&dry_run=true"), reply = h_.http("POST", target);
  const bool refused = reply.status == 409 && !must_fit;
  stock_.expect(preview.status == 200 && (reply.status == 200 || refused), "S6: a rewind answers " + reply.body);
  if (!well()) return;
  const HttpReply& counted = refused ? preview : reply;
  stock_.pass_time(wall_ms());
  stock_.replayed({name, since_ms, number_in(counted, "messages"), number_in(counted, "depth")}, refused);
  // Collection may come between the two requests, and the time then says so.
  if (number_in(preview, "reached_ms") == number_in(counted, "reached_ms") && plan_.imported == 0)
    stock_.expect(number_in(preview, "depth") == number_in(counted, "depth"), "S6: a rewind differs from its dry run");
  const auto fits_ms = static_cast<std::int64_t>(number_in(preview, "fits_since_ms"));
  if (!refused || fits_ms == 0) return;
  const auto overfills = [&](std::int64_t ms) {
    return h_.http("POST", rewind_target(name, ms) + "&dry_run=true").body.find("overfills") != std::string::npos;
  };
  stock_.expect(!overfills(fits_ms), "S6: the time that a refusal names does not fit");
  if (stock_.terms().keep_ms > 20'000 && plan_.shortages == 0 && plan_.edits == 0 && fits_ms > wall_ms() - 3'600'000)
    stock_.expect(overfills(fits_ms - 1), "S6: an earlier time fits than a refusal names");
  const auto first = std::ranges::lower_bound(stock_.items(), fits_ms, {}, &Stock::Item::sent_ms);
  if (well() && first != stock_.items().end()) rewind_to(name, first->sent_ms, true);
}

}  // namespace rq::sim::retention
