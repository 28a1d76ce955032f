// How commits share the disk: nobody waits longer than it makes necessary, and no call is wasted. Each turn of a process may come
// 200 microseconds late, so a bound allows that for every step, or applies to an average.
#include <fmt/format.h>

#include <algorithm>

#include "sim/drills/broker_scene.h"

namespace rq::sim::drills {

namespace {

constexpr Text kFsyncs = "storage_fsync_duration_seconds_count";

Number until_a_frame_us(BrokerScene& s, Client& client) {
  const Number began = s.now_us();
  s.expect(client.wait_frames(1), "a frame");
  return s.now_us() - began;
}

}  // namespace

void producers_fall_into_step(BrokerScene& s) {
  s.start();
  const Number producers = s.draw(3, 8), topics = s.one_of({1, 3});
  Load load(s);
  for (Number i = 0; i < producers; ++i) load.add_producer(fmt::format("t{}", i % topics), 1);
  load.order(1);
  load.run_until(producers, 0);
  const Number commit = s.fix_commit_us(500), before = s.shown(kFsyncs);
  s.io.clear();
  load.order(40);
  const Number took = load.run_until(40 * producers, 0), fsyncs = s.shown(kFsyncs) - before;
  s.at_most(fsyncs, 52, "fsyncs for 40 rounds of prompt producers");
  s.at_most(took / fsyncs - commit, 300, "microseconds in which the disk waits for prompt producers");
  s.at_most(s.io.count("append", ".rqlog") - topics * fsyncs, 0, "writes beyond one for each Topic and commit");
  if (topics == 1) s.shows({{"publish_group_commits_total", before + fsyncs}});
}

void a_steady_stream_keeps_the_disk_busy(BrokerScene& s) {
  s.start();
  std::vector<Client*> producers;
  for (int i = 0; i < 6; ++i) {
    s.publish(1, 20, fmt::format("t{}", i));
    producers.push_back(&s.connect("broker"));
  }
  const Number commit = s.fix_commit_us(s.draw(600, 900)), before = s.shown(kFsyncs);
  for (std::size_t i = 0; i < 120; ++i) {
    producers[i % 6]->pub(fmt::format("t{}", i % 6), "m");
    s.pass_us(200);
  }
  s.pass_us(2 * commit + 2'500);
  for (Client* producer : producers) s.equal(std::ssize(producer->frames()), 20, "answers within two commits");
  s.at_most(s.shown(kFsyncs) - before - 24'000 / commit, 3, "commits beyond one at a time");
}

void a_slow_commit_holds_up_nobody_else(BrokerScene& s) {
  s.start();
  Client &consumer = s.consumer(1), &first = s.connect("broker"), &second = s.connect("broker");
  s.publish(10);
  s.publish(1, 20, "u");
  consumer.fin(s.take(consumer).at(0).id);
  for (int round = 0; round < 6; ++round) {
    s.pass(kAtOnce);
    const Number call = s.one_of({1'800, 10'000}), commit = s.fix_commit_us(call);
    first.pub("t", "m");
    s.pass_us(100);
    const bool finishes = s.coin();
    finishes ? consumer.fin(consumer.message().value().id) : second.pub("u", "m");
    const Number wait = s.has_journal() ? std::max<Number>(call, 2'000) : finishes ? 0 : 2'000;
    s.at_most(until_a_frame_us(s, finishes ? consumer : second) - commit - wait, 1'300,
              "microseconds lost behind another commit");
    second.take_frames();
  }
}

void a_group_has_a_limit(BrokerScene& s) {
  s.start();
  s.publish(1);
  Load load(s);
  for (int i = 0; i < 10; ++i) load.add_producer("t", 32);
  const Number commit = s.fix_commit_us(5'000);
  load.order(32);
  s.at_most(load.run_until(320, 0) / commit, 7, "commits for five full groups");
  s.shows({{"publish_group_max_requests", 64}});
}

void a_fin_waits_only_while_nobody_needs_it(BrokerScene& s) {
  s.config.queue.unsynced_finishes = s.coin() ? 1 : 0;
  s.config.queue.max_finish_delay_ms = s.coin() ? 250 : 1;
  s.config.storage.journal_bytes = 1 << 20;
  s.start();
  Client& consumer = s.consumer(100);
  s.publish(41);
  std::vector<Message> held = s.take(consumer);
  const auto finish_one = [&] {
    consumer.fin(held.back().id);
    held.pop_back();
  };
  finish_one();
  const Number others = s.one_of({0, 30});
  for (Number i = 0; i < others; ++i) s.publish(1, 20, fmt::format("u{}", i));
  s.pass(20);
  const Number commit = s.fix_commit_us(100);
  s.io.clear();
  while (held.size() > 1) {
    finish_one();
    s.pass_us(200);
  }
  const bool may_wait_long = s.has_journal() && others > 0 && s.config.queue.max_finish_delay_ms > 1;
  s.pass(may_wait_long ? 16 : 4);
  s.at_most(s.io.count("append", ".wal"), may_wait_long ? 4 : 10, "writes for 8 ms of FINs that nobody waits for");
  s.shows({{"finished_messages_total", 40}});
  s.counts(s.channel().fsync_wait_ms.value_or(0), 0, "milliseconds that a consumer with credit has waited for fsyncs");
  consumer.rdy(2);
  Number fastest = INT64_MAX;
  for (int round = 0; round < 6; ++round) {
    for (const Text action : {"pause", "unpause"}) {
      const Number began = s.now_us();
      s.post(fmt::format("/channel/{}?topic=t&channel=c", action));
      if (action == "unpause") fastest = std::min(fastest, s.now_us() - began);
    }
    // The second of these messages needs the credit of the FIN.
    finish_one();
    s.pass_us(50);
    s.publish(2);
    const Number began = s.now_us();
    s.expect(consumer.wait_frames(2), "two deliveries");
    s.at_most(s.now_us() - began - commit, 2'500, "microseconds beyond a commit until a FIN gives credit");
    held = s.take(consumer);
    finish_one();
    s.pass(20);
  }
  s.at_most(fastest - commit, 500, "microseconds beyond a commit for an administrator");
}

void a_wal_records_little(BrokerScene& s) {
  s.start();
  Client& consumer = s.consumer(100);
  s.publish(60);
  const std::vector<Message> held = s.take(consumer);
  const auto bytes_for = [&](std::size_t first, std::size_t end, std::size_t requeued) {
    std::string commands;
    for (std::size_t i = first; i < end; ++i)
      commands += i == requeued ? "REQ " + held[i].id + " 60000\n" : "FIN " + held[i].id + "\n";
    s.io.clear();
    consumer.send(commands);
    s.pass(20);
    return s.io.bytes("append", ".wal");
  };
  if (s.coin())
    for (const Message& message : held) consumer.touch(message.id);
  s.at_most(bytes_for(0, 20, 60), 30, "bytes for FINs in order");
  s.at_most(bytes_for(21, 40, 60) / (s.has_journal() ? 1 : 19), 30, "bytes for FINs behind a gap");
  s.at_most(bytes_for(40, 60, 50), s.has_journal() ? 110 : 620, "bytes for FINs around a REQ");
  s.restart();
  s.counts(s.channel().depth, 2, "depth");
  for (const Text action : {"pause", "empty", "unpause"}) {
    s.post(fmt::format("/channel/{}?topic=t&channel=c", action));
    s.io.clear();
    s.post(fmt::format("/channel/{}?topic=t&channel=c", action));
    s.equal(s.io.count("", "/topics/"), 0, "disk calls for an operation that changes nothing");
  }
}

void a_rotation_is_a_short_pause(BrokerScene& s) {
  s.config.storage.max_segment_bytes = 1'000;
  s.config.queue.publish_ack_mode = s.draw(0, 2) == 0 ? queue::AckMode::write_ack : queue::AckMode::durable;
  s.config.queue.relaxed_sync_interval_ms = 1'000;
  s.start();
  s.publish(1, 128);
  s.fix_latency(3'000);
  s.io.clear();
  for (int i = 0; i < 20; ++i) {
    const Number began = s.now_us();
    s.publish(1, 128);
    s.at_most((s.now_us() - began) / 3'000, s.has_journal() ? 22 : 18, "disk calls that a publish waits for at a rotation");
  }
  s.equal(s.io.count("rename", ".rqidx"), 4, "index files written for four full segments");
  s.equal(s.io.count("read", "/topics/"), 0, "reads for publishes");
}

void the_journal_is_kept_cheaply(BrokerScene& s) {
  s.config.storage.feature_level = 3;
  s.config.storage.journal_bytes = 1 << 20;
  s.start();
  s.fix_latency(100);
  const Number topics = s.one_of({2, 5, 30});
  for (Number i = 0; i < topics; ++i) s.publish(1, 20, fmt::format("t{}", i));
  s.io.clear();
  const Number began = s.now_us();
  for (Number i = 0; i < 300; ++i) s.publish(1, 20, fmt::format("t{}", i % topics));
  s.at_most((s.now_us() - began) / 300, 350, "microseconds for a publish beside the background sync");
  s.pass(10);
  s.at_most(s.io.count("rewrite", ".journal") - 300, 20, "writes of the journal's header in a lap");
  s.at_most(s.io.count("barrier", ".rqlog") / topics, 6, "fsyncs of a file in a lap");
  s.shows({{"journal_background_syncs_total", s.io.count("barrier", ".rqlog")}, {"journal_bypassed_commits_total", 0}});
  s.at_most(s.io.count("barrier") - s.io.count("barrier", ".rqlog") - 300, 20, "other fsyncs in a lap");
  s.pass(60'000);
  s.io.clear();
  s.publish(1, 20, "t0");
  s.pass(5'000);
  s.equal(s.io.count("barrier", ".rqlog"), 0, "early fsyncs for a few bytes");
  s.shows({{"journal_unsynced_files", 1}, {"journal_used_bytes", 4'096}});
  s.post("/v1/drain", R"({"enabled":true,"freeze_deliveries":true})");
  s.pass(10);
  s.shows({{"journal_used_bytes", 0}});
}

void a_checkpoint_is_a_short_pause(BrokerScene& s) {
  s.config.storage.feature_level = 1;  // Here a timeout calls for a checkpoint.
  s.start();
  Client& consumer = s.consumer(1, R"({"msg_timeout":1000})");
  s.publish(2);
  s.pass(500);
  s.fix_latency(3'000);
  s.io.clear();
  s.await([&] { return s.io.count("open", ".checkpoint.tmp") > 0; }, 11'000, "a checkpoint");
  s.pass(s.draw(1, 30));
  if (s.coin()) {
    const Message message = consumer.messages().back();
    consumer.take_frames();
    consumer.fin(message.id);
    s.at_most(until_a_frame_us(s, consumer) / 3'000, 14, "disk calls that a FIN waits for at a checkpoint");
  }
  s.pass(kAtOnce);
  s.equal(s.io.count("truncate", ".wal"), 1, "checkpoints that end at once");
}

}  // namespace rq::sim::drills
