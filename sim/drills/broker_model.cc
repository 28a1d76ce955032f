// A consumer acts at random on one Channel. A model knows every delivery, its time and attempt, and every counter.
#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "sim/drills/broker_scene.h"

namespace rq::sim::drills {

namespace {

// The user acts at the beginning of a tick, and every delay and timeout ends in the middle of one.
class ChannelModel {
 public:
  explicit ChannelModel(BrokerScene& scene) : s_(scene) {}

  void run() {
    s_.vary_storage();
    s_.config.queue.message_timeout_ms = kTimeoutTicks * kTick - kTick / 2;
    s_.config.queue.max_message_timeout_ms = kLongestTicks * kTick - kTick / 2;
    s_.start();
    consumer_ = &s_.consumer(0);
    // A TTL that no message reaches changes nothing.
    if (s_.draw(0, 2) == 0) s_.post("/v1/topics/policy?topic=t&delivery_mode=TTL_DISCARD&message_ttl_seconds=3600");
    for (; tick_ < 60; ++tick_) {
      s_.pass(kTick - s_.now() % kTick);
      for (auto& [number, item] : items_)
        if (item.held && item.until <= tick_) item.held = false, ++timeouts_, ++run_.timeouts;
      if (s_.coin()) compare();
      act();
    }
  }

 private:
  static constexpr Number kTick = 1'000, kTimeoutTicks = 5, kLongestTicks = 8;
  struct Item {
    Number until = 0;  // the end of its delay or timeout
    Number attempts = 0, recorded_attempts = 0, delivered = 0;
    bool held = false, plain = false;
    std::string id{};
  };
  struct Counters {
    Number requests = 0, published = 0, delivered = 0, finished = 0, requeued = 0, timeouts = 0;
  };

  void act() {
    const Number action = s_.draw(0, 19);
    if (action < 5) return publish();
    if (action < 11) return receive();
    if (action < 17) return answer();
    if (action == 17) return compare_metrics();
    if (action == 18) return reconnect();
    s_.post((paused_ = !paused_ && s_.coin()) ? "/channel/pause?topic=t&channel=c" : "/channel/unpause?topic=t&channel=c");
  }

  void publish() {
    for (Number requests = s_.draw(1, 3); requests > 0; --requests) {
      const Number ticks = s_.one_of({0, 0, 0, 1, 4, 25}), count = ticks > 0 ? 1 : s_.draw(1, 5);
      ticks > 0 ? s_.defer(ticks * kTick - kTick / 2) : s_.publish(count);
      for (Number i = 0; i < count; ++i) items_[++published_] = {.until = tick_ + ticks, .plain = ticks == 0};
      ++run_.requests, run_.published += count;
    }
  }

  Number count(bool held, bool due) const {
    return std::ranges::count_if(
        items_, [&](const auto& each) { return each.second.held == held && (each.second.until <= tick_) == due; });
  }

  void receive() {
    const Number room = s_.draw(1, 12);
    consumer_->rdy(static_cast<std::uint64_t>(count(true, false) + room));
    const std::vector<Message> messages = s_.take(*consumer_);
    consumer_->rdy(0);
    s_.equal(std::ssize(messages), paused_ ? 0 : std::min(room, count(false, true)), "deliveries");
    for (const Message& message : messages) {
      const auto found = items_.find(number_after(message.body, ""));
      s_.expect(found != items_.end() && !found->second.held && found->second.until <= tick_, "a message that is waiting");
      Item& item = found->second;
      s_.expect(!item.plain || std::none_of(items_.begin(), found, [](const auto& each) { return each.second.plain; }),
                "new messages in their order");
      s_.between(message.attempts, item.recorded_attempts + 1, item.attempts + 1, "an attempt");
      s_.expect(item.id.empty() || item.id == message.id, "a message keeps its id");
      item = {tick_ + kTimeoutTicks, message.attempts, message.attempts, tick_, true, false, message.id};
      ++run_.delivered;
    }
  }

  void answer() {
    for (auto at = items_.begin(); at != items_.end();) {
      Item& item = at->second;
      const Number how = item.held ? s_.draw(0, 5) : 0;
      if (how == 1) {
        consumer_->touch(item.id);
        item.until = std::min(tick_ + kTimeoutTicks, item.delivered + kLongestTicks);
      } else if (how == 2) {
        const Number ticks = s_.one_of({0, 0, 2, 20});
        consumer_->req(item.id, std::max<Number>(0, ticks * kTick - kTick / 2));
        item.until = tick_ + ticks, item.held = false, ++requeues_, ++run_.requeued;
        requeued_attempts_[at->first] = item.attempts;
      } else if (how > 2) {
        consumer_->fin(item.id);
        ++run_.finished;
      }
      at = how > 2 ? items_.erase(at) : std::next(at);
    }
  }

  // What the consumer holds counts as timeouts. A crash may forget attempts that no REQ has recorded, and the latest timeouts.
  void reconnect() {
    consumer_->close();
    for (auto& [number, item] : items_)
      if (std::exchange(item.held, false)) item.until = tick_, ++timeouts_, ++run_.timeouts;
    s_.pass(100);
    if (s_.draw(0, 2) > 0) {
      if (s_.restart() != Ending::stop) {
        for (auto& [number, item] : items_) item.recorded_attempts = requeued_attempts_[number];
        if (s_.config.storage.feature_level == 1) timeouts_ = static_cast<Number>(s_.channel().timeout_count);
      }
      run_ = {};
    }
    consumer_ = &s_.consumer(0);
  }

  void compare() {
    const wire::ChannelCounts row = s_.channel();
    const Number floor = items_.empty() ? published_ : items_.begin()->first - 1;
    s_.counts(row.depth, std::ssize(items_), "depth");
    s_.counts(row.in_flight_count, count(true, false), "in_flight_count");
    s_.counts(row.deferred_count, count(false, false), "deferred_count");
    s_.counts(row.message_count, published_, "message_count");
    s_.counts(row.requeue_count, requeues_, "requeue_count");
    // Level 1 shows timeouts once a checkpoint has them.
    s_.between(static_cast<Number>(row.timeout_count), s_.config.storage.feature_level == 1 ? 0 : timeouts_, timeouts_,
               "timeout_count");
    s_.counts(row.ack_cursor, floor, "ack_cursor");
    s_.counts(row.ack_gap, published_ - floor - std::ssize(items_), "ack_gap");
    s_.expect(row.paused == paused_ && !row.blocked_by_ack_window, "the Channel's state");
    s_.check_wal_levels();
  }

  void compare_metrics() {
    const Number commands = run_.finished + run_.requeued, batches = s_.shown("consumer_fetch_batches_total");
    s_.between(batches, std::min<Number>(1, run_.delivered), run_.delivered, "batches");
    s_.shows({{"publish_messages_total", run_.published},
              {"publish_bytes_total", 20 * run_.published},
              {"publish_group_requests_total", run_.requests},
              {"publish_ack_duration_seconds_count", run_.requests},
              {"group_commit_wait_duration_seconds_count", run_.requests},
              {"delivered_messages_total", run_.delivered},
              {"consumer_fetch_messages_total", run_.delivered},
              {"consumer_fetch_bytes_total", 20 * run_.delivered},
              {"payload_read_duration_seconds_count", batches},
              {"finished_messages_total", run_.finished},
              {"requeued_messages_total", run_.requeued},
              {"timed_out_messages_total", run_.timeouts},
              {"channel_ack_duration_seconds_count", commands},
              {"delivery_inflight_messages", count(true, false)}});
    s_.expect(s_.shown("channel_group_commit_wait_duration_seconds_count") >= commands, "the wait of every command is measured");
  }

  BrokerScene& s_;
  Client* consumer_ = nullptr;
  std::map<Number, Item> items_;  // the unfinished ones, by position
  std::map<Number, Number> requeued_attempts_;
  Counters run_;  // since the Broker's start
  Number tick_ = 0, published_ = 0, requeues_ = 0, timeouts_ = 0;
  bool paused_ = false;
};

}  // namespace

void a_channel_follows_its_model(BrokerScene& s) { ChannelModel(s).run(); }

}  // namespace rq::sim::drills
