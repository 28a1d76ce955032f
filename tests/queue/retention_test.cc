// For every holder that Retention names: a message that it alone holds survives collection and compaction, and goes afterwards.
#include <gtest/gtest.h>

#include "core/queue/engine_impl.h"
#include "tests/queue/engine_world.h"

namespace rq::queue {
namespace {

enum class Holder : std::uint8_t { unrouted, channel, in_flight, provisional, read, intent, window, history };

class HeldMessage {
 public:
  static constexpr std::uint64_t kKeptSeconds = 40;

  // Behind a deferred message only compaction can remove anything.
  HeldMessage(Holder holder, std::uint64_t seed, bool behind_deferred) : holder_(holder), w_(seed, options(holder)) {
    Random random(seed);
    w_.shard().writes_at_once = true;
    if (holder == Holder::history)
      w_.engine().declare(declared::Declarations({{.name = "t", .keep_finished_seconds = kKeptSeconds}}));
    if (holder != Holder::unrouted) w_.subscribe("t", "fast", 100);
    if (holder == Holder::channel || holder == Holder::in_flight)
      slow_ = w_.subscribe("t", holder == Holder::channel ? "slow" : "slow#ephemeral", 100, {.message_timeout_ms = 900'000});
    if (holder == Holder::provisional) listed_ = {"elsewhere"};
    run(1);
    position_ = 10 + random.below(20);
    for (Position at = 1; at <= 50; ++at) {
      const std::string body(100 + random.below(200), at == position_ ? 'H' : '.');
      EXPECT_EQ(w_.publish_and_wait("t", {body}, at == 1 && behind_deferred ? 3'000'000 : 0), Code::ok);
    }
    if (holds() != nullptr) holds()->add(position_);
    run(1);
    std::erase_if(w_.shard().deliveries, [this](const Delivery& each) {
      if (each.consumer != slow_ || text_of(each.body.bytes())[0] != 'H') return false;
      return holder_ == Holder::in_flight || w_.engine().requeue(slow_, each.id, 3'000'000, w_.now()) == Code::ok;
    });
    w_.finish_all();
  }

  void release() {
    if (holder_ == Holder::unrouted) w_.admin(Admin::empty_topic, "t");
    if (holder_ == Holder::channel) w_.admin(Admin::empty_channel, "t", "slow");
    if (holds() != nullptr) holds()->remove(position_);
    w_.engine().unsubscribe(slow_, w_.now());
    listed_.clear();
  }
  bool stored_after(std::uint64_t seconds) {
    run(seconds);
    w_.engine().peek({.scope = PeekRequest::Scope::log, .topic = "t", .from = position_, .limit = 1, .body_bytes = 1},
                     WaiterId{1});
    EXPECT_TRUE(w_.wait([&] { return !w_.shard().peeked.empty(); }));
    const PeekDone done = std::exchange(w_.shard().peeked, {}).at(0);
    return !done.messages.empty() && text_of(done.messages[0].body.bytes()) == "H";
  }

 private:
  static EngineOptions options(Holder holder) {
    EngineOptions options;
    options.feature_level = 3;
    options.journal_bytes = 65'536;
    options.max_segment_bytes = 1'200;
    options.follows_owners = true;
    options.bootstrap_retention_seconds = holder == Holder::window ? kKeptSeconds : 0;
    options.maintenance_startup_delay_seconds = 0;
    return options;
  }
  Holds* holds() {
    Retention& retention = w_.engine().internals().topics.find("t")->retention;
    return holder_ == Holder::read ? &retention.reads : holder_ == Holder::intent ? &retention.intents : nullptr;
  }
  void run(std::uint64_t seconds) {
    for (; seconds > 0; --seconds) {
      w_.engine().follow_owners({true, w_.now().mono, {{"t", listed_, {}}}}, w_.now());
      w_.wait([] { return false; }, kSecond);
    }
  }

  const Holder holder_;
  EngineWorld w_;
  Position position_ = 0;
  ConsumerId slow_ = ConsumerId::none;
  std::vector<std::string> listed_;
};

TEST(Retention, WhatOneHolderNeedsStaysUntilItLetsGo) {
  for (int holder = 0; holder <= static_cast<int>(Holder::history); ++holder)
    for (std::uint64_t seed = 1; seed <= 12; ++seed) {
      SCOPED_TRACE("holder " + std::to_string(holder) + ", seed " + std::to_string(seed));
      HeldMessage message(static_cast<Holder>(holder), seed, seed % 2 == 0);
      ASSERT_TRUE(message.stored_after(HeldMessage::kKeptSeconds - 10));
      message.release();
      ASSERT_FALSE(message.stored_after(30));
    }
}

}  // namespace
}  // namespace rq::queue
