#include "sim/originals/runner.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json.hpp>
#include <deque>
#include <functional>
#include <optional>

#include "core/base/base64.h"
#include "sim/broker/harness.h"
#include "sim/kit/caller.h"
#include "sim/kit/conclusion.h"
#include "sim/originals/book.h"
#include "sim/originals/plan.h"
#include "sim/plants/planted.h"

namespace rq::sim::originals {
namespace {

constexpr const char* kChannels[] = {"c", "d"};
constexpr const char* kNewChannel = "new";
constexpr const char* kCreation = "/channel/create?topic=t&channel=new";
constexpr std::size_t kLabelBytes = 8;  // A body begins with the number of its job.

class Application {
 public:
  Application(const Plan& plan, Random random, BrokerHarness& harness, RunResult& result)
      : plan_(plan), random_(random), h_(harness), result_(result) {}

  void run() {
    if (!h_.start()) return fail("OR4: the Broker does not start");
    h_.http("POST", "/topic/create?topic=t");
    for (const char* channel : kChannels) h_.http("POST", fmt::format("/channel/create?topic=t&channel={}", channel));
    for (std::int64_t i = 0; i <= plan_.requests; ++i)  // One more creates Channels.
      callers_.emplace_back(h_.world(), h_.world().make_disk(fmt::format("caller-{}", i)), fmt::format("caller-{}", i));
    for (std::int64_t i = 0; i < plan_.jobs; ++i) publish();
    for (std::int64_t i = 0; i < plan_.rounds && result_.failure.empty(); ++i) {
      audit();
      if (result_.failure.empty()) play_round();
      if (random_.chance(200)) publish();
    }
    if (result_.failure.empty()) audit();
  }

 private:
  struct Request {
    std::string target;
    std::function<void(const HttpReply&)> then = [](const HttpReply&) {};
    std::string body{};
  };

  void fail(std::string why) {
    if (result_.failure.empty()) result_.failure = std::move(why);
  }
  bool one_in(std::int64_t count) { return count > 0 && random_.below(static_cast<std::uint64_t>(count)) == 0; }
  std::int64_t moment() {
    return static_cast<std::int64_t>(random_.below(static_cast<std::uint64_t>(plan_.spread_us))) * kMicrosecond;
  }

  void publish() {
    std::string body = fmt::format("{:0{}}", ids_.size(), kLabelBytes);
    body.resize(std::max(kLabelBytes, static_cast<std::size_t>(plan_.body_bytes)), '.');
    const HttpReply reply = h_.http("POST", "/pub?topic=t", body);
    if (reply.status != 200) return fail("OR4: a publish gets " + reply.body);
    book_.published(ids_.emplace_back(reply.header("x-rustqueue-message-id")));
    ++result_.sends;
  }

  std::string id_in(std::string_view body) const { return ids_.at(std::stoul(std::string(body.substr(0, kLabelBytes)))); }

  // At least one; `share` is of 1,024.
  std::vector<std::string> some_ids(std::uint32_t share) {
    std::vector<std::string> ids;
    for (const std::string& id : ids_)
      if (random_.chance(share)) ids.push_back(id);
    if (ids.empty()) ids.push_back(ids_[random_.below(ids_.size())]);
    return ids;
  }

  Request cancel(const std::string& channel) {
    const std::vector<std::string> ids = some_ids(100);
    const bool everywhere = random_.chance(300);
    for (const char* each : kChannels)
      for (const std::string& id : ids)
        if (everywhere || each == channel) book_.may_remove({each, id});
    for (const std::string& id : ids) book_.cancel_sent({everywhere ? "" : channel, id});
    return {fmt::format("/topic/cancel?topic=t&id={}{}", fmt::join(ids, ","), everywhere ? "" : "&channel=" + channel),
            [this, everywhere](const HttpReply& reply) {
              const wire::Cancellation said = wire::read_cancellation(reply.body).value_or(wire::Cancellation{});
              for (const wire::CancelResult& each : said.results) fail(book_.cancelled(each, everywhere));
            }};
  }

  Request take_letters(const std::string& channel, bool redrives) {
    const std::vector<std::string> ids = some_ids(redrives ? 500 : 100);
    Request request{fmt::format("/v1/dead-letters/{}-ids?topic=t&channel={}&id={}", redrives ? "redrive" : "purge", channel,
                                fmt::join(ids, ","))};
    request.then = [this, channel, ids](const HttpReply& reply) {
      const bool complete = reply.status == 404 || (reply.status == 200 && reply.body.find("stopped") == std::string::npos);
      for (const std::string& id : complete ? ids : std::vector<std::string>{}) book_.took_letters({channel, id});
    };
    for (const std::string& id : ids)
      if (!redrives) book_.discard_sent({channel, id});
    return request;
  }

  static Request redrive_all(const std::string& channel) { return {"/v1/dead-letters/redrive?topic=t&channel=" + channel}; }

  Request move(const std::string& channel) {
    std::vector<std::string> messages;
    for (const auto& [job, places] : book_.listing())
      for (const std::string& id : places.messages)
        if (job.first == channel) messages.push_back(id);
    if (messages.empty()) return redrive_all(channel);
    return {fmt::format("/v1/dead-letters/move?topic=t&channel={}&id={}", channel, messages[random_.below(messages.size())])};
  }

  Request empty(const std::string& channel) {
    for (const std::string& id : ids_) book_.discard_sent({channel, id});
    return {"/channel/empty?topic=t&channel=" + channel};
  }

  static std::string error_of(const Book::Key& job) { return fmt::format("{} has failed in {}", job.second, job.first); }

  Request work(const std::string& channel, bool finishes) {
    const HttpReply job = h_.http("POST", "/v1/receive?topic=t&wait=0&channel=" + channel);
    if (job.status != 200) return redrive_all(channel);
    ++result_.deliveries;
    const Book::Key key{channel, id_in(job.body)};
    const std::string query = fmt::format("?topic=t&channel={}&receipt={}", channel, job.header("x-rustqueue-receipt"));
    if (!finishes) return {.target = "/v1/reject" + query, .body = error_of(key)};
    book_.finish_sent(key);
    return {"/v1/finish" + query};
  }

  Request draw_request() {
    const std::string channel = kChannels[random_.chance(200) ? 1 : 0];
    if (one_in(plan_.rewinds))
      return {fmt::format("/v1/channels/rewind?topic=t&channel={}&since_ms=0", channel), [this, channel](const HttpReply& reply) {
                if (reply.status == 200) book_.rewound(channel);
              }};
    if (one_in(plan_.empties)) return empty(channel);
    if (one_in(plan_.empties)) return work(channel, true);
    const std::uint64_t kind = random_.below(12);
    if (kind < 2) return cancel(channel);
    if (kind < 5) return take_letters(channel, kind > 2);
    if (kind < 6) return redrive_all(channel);
    return kind < 9 ? move(channel) : work(channel, false);
  }

  void play_round() {
    std::vector<Request> requests(1 + random_.below(callers_.size() - 1));
    for (Request& request : requests) request = draw_request();
    has_new_channel_ = one_in(plan_.channels);
    if (has_new_channel_) requests.push_back({kCreation});
    std::size_t open = requests.size();
    for (std::size_t i = 0; i < requests.size(); ++i) {
      h_.world().at(moment(), [&, i] {
        callers_[i].ask(h_.http_address(), http_request("POST", requests[i].target, requests[i].body, {}), 30 * kSecond,
                        [&, i](const HttpReply& reply) {
                          h_.world().note(fmt::format("{} {} {}", requests[i].target, reply.status, reply.body));
                          requests[i].then(reply);
                          --open;
                        });
      });
    }
    const bool crashes = one_in(plan_.crashes);
    if (crashes) {
      h_.world().run_for(moment() + static_cast<std::int64_t>(random_.below(6'000)) * kMicrosecond);
      random_.chance(512) ? (++result_.kills, h_.kill()) : (++result_.power_losses, h_.power_loss());
    }
    h_.run_until([&] { return open == 0; }, 60'000);
    RQ_CHECK(open == 0);
    if (crashes && !h_.start()) fail("OR4: the Broker does not start");
  }

  void list(const std::string& route, const char* channel, std::set<std::string> Book::Places::* place, Book::Listing& listing) {
    const HttpReply reply =
        h_.http("GET", fmt::format("{}?topic=t&channel={}&limit=1000&body_bytes={}", route, channel, kLabelBytes));
    if (reply.status != 200) return fail("OR4: a listing gets " + reply.body);
    const boost::json::value page = boost::json::parse(reply.body);
    for (const boost::json::value& row : page.at("messages").as_array()) {
      const Book::Key job{channel, id_in(from_base64(row.at("body_base64").as_string()).value())};
      (listing[job].*place).emplace(row.at("id").as_string());
      const auto says = [&](std::string_view key, const std::string& text) {
        const boost::json::value* field = row.as_object().if_contains(key);
        return field != nullptr && *field == text.c_str();
      };
      const bool complete = says("first_id", job.second) && (says("cause", "moved") || says("error", error_of(job)));
      if (place == &Book::Places::letters && !complete)
        fail(fmt::format("OR7: a dead letter of {} in {} is listed as {}", job.second, channel, boost::json::serialize(row)));
    }
  }

  // A crash may have kept the round from creating it.
  void audit_new_channel() {
    h_.http("POST", kCreation);
    Book::Listing listing;
    list("/v1/peek", kNewChannel, &Book::Places::messages, listing);
    fail(book_.judge_new_channel(kNewChannel, listing));
    h_.http("POST", fmt::format("/channel/delete?topic=t&channel={}", kNewChannel));
  }

  void audit() {
    h_.run_for(1'500);
    Book::Listing listing;
    for (const char* channel : kChannels) {
      list("/v1/peek", channel, &Book::Places::messages, listing);
      list("/v1/dead-letters", channel, &Book::Places::letters, listing);
    }
    fail(book_.end_round(std::move(listing)));
    if (std::exchange(has_new_channel_, false)) audit_new_channel();
    const std::string id = some_ids(0).front();
    const wire::Whereabouts found = wire::read_whereabouts(h_.http("GET", "/v1/find?topic=t&id=" + id).body).value();
    for (const char* channel : kChannels) {
      const auto fate = std::ranges::find(found.channels, channel, &wire::Fate::channel);
      fail(book_.judge_find({channel, id}, fate != found.channels.end() ? *fate : wire::Fate{}));
    }
    // After a restart, the indexes of sealed segments have to be read again.
    if (plan_.body_bytes > 1'000 && random_.chance(200) && !(h_.stop() && h_.start())) fail("OR4: the Broker does not restart");
  }

  const Plan& plan_;
  Random random_;
  BrokerHarness& h_;
  RunResult& result_;
  Book book_;
  std::deque<Caller> callers_;
  std::vector<std::string> ids_;  // by the job's number
  bool has_new_channel_ = false;
};

void configure(const Plan& plan, broker::Config& config) {
  config.storage.feature_level = plan.level;
  config.storage.journal_bytes = 256 << 10;
  config.storage.max_segment_bytes = 66'000;
  config.limits.max_body_bytes = config.queue.max_message_bytes = 65'000;
  config.queue.http_consumers = config.security.open_bodies = true;
  config.queue.bootstrap_retention_seconds = plan.rewinds + plan.channels > 0 ? 3'600 : 1;
  if (plan.relaxed > 0) config.queue.publish_ack_mode = queue::AckMode::write_ack;
}

}  // namespace

RunResult run_seed(std::uint64_t seed, const RunOptions& options) {
  const Random random(seed);
  RunResult result;
  Plan plan = options.plain ? Plan() : Plan::draw(random);
  if (!plan.apply(options.overrides, result.failure)) return result;
  result.plan = plan.text();
  const Planted bugs(options.plants);
  WorldOptions world;
  world.trace = options.trace;
  BrokerHarness harness(seed, [&](broker::Config& config) { configure(plan, config); }, world);
  harness.world().net().fragment = false;
  Application application(plan, random.split("application"), harness, result);
  application.run();
  conclude(harness.world(), result);
  return result;
}

}  // namespace rq::sim::originals
