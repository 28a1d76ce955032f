// Who gets which message when, and what the Broker reports about those that wait.
#include <fmt/format.h>

#include <algorithm>

#include "sim/drills/broker_scene.h"

namespace rq::sim::drills {

void deliveries_keep_their_order(BrokerScene& s) {
  s.vary_storage();
  s.start();
  const Number released = s.draw(0, 3), requeued = s.draw(0, 3), deferred = s.draw(0, 3), fresh = s.draw(4, 9);
  Client& first = s.consumer(100);
  if (released + requeued > 0) s.publish(released + requeued);
  for (Number i = 0; i < deferred; ++i) s.defer(300);
  const std::vector<Message> taken = s.take(first);
  first.rdy(0);
  for (Number i = 0; i < requeued; ++i) first.req(taken.at(static_cast<std::size_t>(released + i)).id, 100 + 10 * i);
  s.pass(10);
  s.publish(fresh);
  first.close();
  s.pass(500);
  std::string wanted, got;
  for (Number i = 1; i <= deferred + fresh; ++i) {
    if (i <= requeued) wanted += fmt::format("{} ", released + i);
    wanted += fmt::format("{} ", released + requeued + i);
  }
  for (Number i = 1; i <= released; ++i) wanted += fmt::format("{} ", i);
  Client& second = s.consumer(s.one_of({1, 3, 100}));
  while (const std::optional<Message> message = second.message(kAtOnce)) {
    got += fmt::format("{} ", number_after(message->body, ""));
    second.fin(message->id);
  }
  s.has(got, wanted, "an order");
}

void consumers_share_a_channel(BrokerScene& s) {
  s.start();
  std::vector<Client*> consumers(static_cast<std::size_t>(s.draw(2, 5)));
  s.consumer(0);
  for (Client*& consumer : consumers) consumer = &s.consumer(500);
  for (int round = 0; round < 4; ++round) {
    const Number each = s.draw(1, 12), all = each * std::ssize(consumers), batch = s.coin() ? 1 : all;
    for (Number i = 0; i < all; i += batch) s.publish(batch);
    for (Client* consumer : consumers) s.equal(s.finish_all(*consumer), each, "messages for each consumer");
  }
}

void a_sample_is_delivered(BrokerScene& s) {
  s.vary_storage();
  s.start();
  const Number rate = s.draw(1, 99);
  Client& consumer = s.consumer(s.draw(20, 300), fmt::format(R"({{"sample_rate":{}}})", rate));
  s.publish(200);
  s.equal(s.finish_all(consumer), 2 * rate, "sampled messages");
  s.shows({{"channel_depth_total", 0}, {"finished_messages_total", 2 * rate}, {"delivery_inflight_messages", 0}});
  s.restart();
  s.shows({{"channel_depth_total", 0}});
}

void the_ack_window_blocks_a_channel(BrokerScene& s) {
  const Number window = s.draw(2, 40);
  s.config.queue.max_ack_gap = window + 1;  // The oldest message counts too.
  s.vary_storage();
  s.start();
  Client& consumer = s.consumer(s.draw(2, 60), R"({"msg_timeout":600000})");
  for (Number round = 0; round < 3; ++round) {
    s.publish(1);
    const Message oldest = s.take(consumer).at(0);
    s.publish(window);
    s.equal(s.finish_all(consumer), window, "deliveries within the window");
    s.shows({{"blocked_channels", 0}});
    s.publish(1);
    s.equal(s.finish_all(consumer), 0, "deliveries beyond the window");
    s.shows({{"blocked_channels", 1}});
    if (round == 1) s.pass(61'000);
    s.publish(1);
    s.equal(s.lines("broker blocked_by_ack_window"), 1 + round / 2, "lines, one for each block and at most one a minute,");
    if (round != 1)
      s.equal(number_after(s.logged("broker blocked_by").back(), "oldest_unfinished="), number_after(oldest.body, ""),
              "a position");
    consumer.fin(oldest.id);
    s.equal(s.finish_all(consumer), 2, "deliveries after the block");
  }
}

void channels_take_turns_at_the_slots(BrokerScene& s) {
  const Number slots = s.draw(2, 20);
  s.config.limits.node_delivery_inflight_messages = slots;
  s.vary_storage();
  s.start();
  Client &greedy = s.consumer(100), &modest = s.consumer(1, "", "c", "u");
  s.publish(100);
  const std::vector<Message> held = s.take(greedy);
  s.equal(std::ssize(held), slots, "messages in flight");
  s.publish(1, 20, "u");
  s.equal(std::ssize(s.take(modest)), 0, "messages beyond the slots");
  for (std::size_t i = 0; i < 2; ++i) {
    greedy.fin(held[i].id);
    s.pass(kAtOnce);
  }
  s.equal(std::ssize(s.take(modest)), 1, "messages for the Channel that has waited");
  s.post(s.coin() ? "/channel/empty?topic=t&channel=c" : "/channel/delete?topic=t&channel=c");
  s.shows({{"delivery_inflight_messages", 1}, {"timed_out_messages_total", 0}});
}

void a_stalled_consumer_holds_bounded_memory(BrokerScene& s) {
  const Number bytes = s.one_of({2'000, 20'000}), most = 60'000, all = 400'000 / bytes;
  s.vary_storage();
  s.config.storage.max_segment_bytes = 100'000;
  s.config.queue.max_message_bytes = 20'000;
  s.config.limits.connection_delivery_inflight_bytes = most;
  s.world.net().buffer_bytes = 8'192;
  s.start();
  Client& stalled = s.consumer(0);
  stalled.stop_reading(true);
  for (Number i = 0; i < all; i += 5) s.publish(5, bytes);
  stalled.rdy(2'500);
  s.pass(kAtOnce);
  const Number held = s.shown("channel_in_flight_total");
  s.between(held * bytes, bytes, 2 * most, "bytes in flight to a stalled consumer");
  s.between(s.shown("delivery_inflight_bytes"), 1, 2 * most, "charged bytes");
  s.equal(s.finish_all(s.consumer(10)), all - held, "deliveries to another consumer");
  stalled.stop_reading(false);
  const std::vector<Message> late = s.take(stalled);
  s.equal(std::ranges::count(late, 1, &Message::attempts), held, "first attempts");
}

void a_lease_begins_after_a_slow_read(BrokerScene& s) {
  s.config.storage.entry_cache_bytes = 1;
  s.start();
  const Number count = s.draw(1, 4), meanwhile = s.draw(0, 3);
  Client& consumer = s.consumer(0, R"({"msg_timeout":2000})");
  s.publish(count);
  if (meanwhile == 3) s.post("/v1/topics/policy?topic=t&delivery_mode=TTL_DISCARD&message_ttl_seconds=1");
  s.fix_latency(1'200'000);
  consumer.rdy(10);
  s.pass(10);
  s.disk.faults = {};
  if (meanwhile == 1) consumer.close();
  if (meanwhile == 2) s.post("/channel/empty?topic=t&channel=c");
  s.pass(1'300);
  Client& reader = meanwhile == 1 ? s.consumer(10) : consumer;
  const std::vector<Message> messages = s.take(reader);
  s.equal(std::ranges::count(messages, 1, &Message::attempts), meanwhile < 2 ? count : 0, "first attempts");
  s.pass(1'700);
  s.shows(
      {{"timed_out_messages_total", 0}, {"delivery_inflight_bytes", 0}, {"delivery_inflight_messages", std::ssize(messages)}});
}

void waiting_messages_are_reported(BrokerScene& s) {
  s.config.storage.max_segment_bytes = s.one_of({100, 100 << 20});
  s.start();
  Client& first = s.consumer(0);
  const Number delay = s.one_of({0, 3}), finished = s.draw(0, 3), count = s.draw(1, 4), began = s.now();
  for (Number i = 0; i < finished + count; ++i) {
    s.defer(i < finished ? 0 : delay * 1'000);
    s.pass(2'000);
  }
  first.rdy(static_cast<std::uint64_t>(finished));
  const std::vector<Message> taken = s.take(first);
  first.rdy(0);
  for (const Message& message : taken) first.fin(message.id);
  s.pass(4'200);
  if (s.coin()) s.restart();
  const wire::ChannelCounts row = s.channel();
  s.counts(row.waiting_seconds, 2 * count + 4 - delay, "waiting_seconds");
  const Number stored = WorldOptions().wall_start_ns / kMillisecond + began + 2'000 * finished;
  s.between(static_cast<Number>(row.oldest_unfinished_ms.value_or(0)) - stored, 0, kAtOnce,
            "an error of the oldest message's time");
  Client& consumer = s.consumer(1, R"({"msg_timeout":3000})");
  s.pass(2'500);
  s.counts(s.channel().unanswered_seconds, 2, "unanswered_seconds");
  s.pass(1'000);
  for (int i = 0; i < 2; ++i) {
    consumer.req(s.take(consumer).at(i == 0 ? 1 : 0).id, 0);
    s.pass(1'100);
  }
  const wire::ChannelCounts failing = s.channel();
  s.counts(failing.timeouts_since_finish, 1, "timeouts_since_finish");
  s.counts(failing.requeues_since_finish, 2, "requeues_since_finish");
  s.counts(failing.requeuing_seconds, 2, "requeuing_seconds");
  s.finish_all(consumer);
  s.counts(s.channel().timeouts_since_finish, 0, "timeouts after a FIN");
  s.pass(12'000);
  s.restart();
  s.counts(s.channel().timeout_count, 1, "timeouts that outlast the process");
}

void delays_ignore_the_wall_clock(BrokerScene& s) {
  s.vary_storage();
  s.start();
  Client& consumer = s.consumer(10);
  for (int round = 0; round < 6; ++round) {
    const Number delay = s.draw(200, 3'000);
    if (s.coin()) {
      s.defer(delay);
    } else {
      s.publish(1);
      consumer.req(s.take(consumer).at(0).id, delay);
    }
    s.start_watch();
    s.pass(10);
    s.process.process().wall_offset_ns -= s.one_of({0, 5, 600}) * kSecond;
    consumer.fin(consumer.message().value_or(Message{}).id);
    s.took(delay - 20, delay + kAtOnce + 20, "a delayed message");
    s.process.process().wall_offset_ns += s.one_of({0, 700}) * kSecond;
  }
}

void a_drain_names_what_it_waits_for(BrokerScene& s) {
  s.start();
  const Number held = s.draw(1, 4);
  Client& consumer = s.consumer(held, R"({"client_id":"holder"})");
  s.consumer(0, R"({"client_id":"idler"})");
  s.consumer(0, "", "unused", "idle");
  s.publish(10);
  for (Number i = 1; i <= 6; ++i) s.publish(i, 20, fmt::format("unread{}", i));
  const std::vector<Message> messages = s.take(consumer);
  const auto state = [&](std::initializer_list<Text> with, std::initializer_list<Text> without) {
    const std::string text = s.must("broker", "GET", "/v1/drain");
    for (const Text part : with) s.has(text, part, "a state");
    for (const Text part : without) s.expect(text.find(part) == Text::npos, fmt::format("no {} in {}", part, text));
  };
  state({R"("draining":false)"}, {"unread", "holder"});
  s.post("/v1/drain", R"({"enabled":true})");
  state({R"("channel":"c")", "unread6", "unread3"}, {"unread2", "holder"});
  for (Number i = 1; i <= 6; ++i) s.post(fmt::format("/topic/delete?topic=unread{}", i));
  s.post("/v1/drain", R"({"enabled":true,"freeze_deliveries":true})");
  state({R"("quiesced":false)", "holder"}, {"idle"});
  for (const Message& message : messages) consumer.fin(message.id);
  s.pass(500);
  state({R"("quiesced":true)", R"("empty":false)"}, {"holder"});
  s.post("/v1/drain", R"({"enabled":true})");
  s.equal(s.finish_all(consumer), 10 - held, "deliveries during a drain");
  s.pass(20'000);
  state({R"("empty":true)"}, {R"("topic")"});
}

void returned_messages_pass_a_backlog(BrokerScene& s) {
  s.start();
  const Number count = s.draw(2, 5);
  Client& consumer = s.consumer(count);
  s.publish(100);
  const std::vector<Message> taken = s.take(consumer);
  consumer.rdy(0);
  for (const Message& message : taken) consumer.req(message.id, 0);
  s.pass(kAtOnce);
  consumer.rdy(static_cast<std::uint64_t>(s.draw(2, 50)));
  const std::vector<Message> next = s.take(consumer);
  s.equal(next.at(0).attempts, 2, "the attempt of the first delivery");
  s.equal(next.at(1).attempts, 1, "the attempt of the second delivery");
}

void a_burst_comes_in_one_batch(BrokerScene& s) {
  s.start();
  const Text topic = s.coin() ? "t" : "t#ephemeral";
  const Number ready = s.draw(1, 3), each = s.draw(2, 30);
  for (Number idle = s.draw(0, 3); idle > 0; --idle) s.consumer(0, "", "c", topic);
  std::vector<Client*> consumers(static_cast<std::size_t>(ready));
  for (Client*& consumer : consumers) consumer = &s.consumer(100, "", "c", topic);
  std::set<std::string> ids;
  for (Number round = 1; round <= 2; ++round) {
    s.publish(ready * each, 20, topic);
    for (Client* consumer : consumers)
      for (const Message& message : s.take(*consumer)) ids.insert(message.id);
    s.equal(std::ssize(ids), round * ready * each, "different ids");
    s.shows({{"consumer_fetch_batches_total", round * ready}});
  }
}

}  // namespace rq::sim::drills
