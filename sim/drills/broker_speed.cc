// What an operation may cost, in calls of a disk whose calls all take the same time. The bounds leave room for other schedules.
#include <fmt/format.h>

#include <algorithm>

#include "sim/drills/broker_scene.h"

namespace rq::sim::drills {

namespace {

Number fix_commit_us(BrokerScene& s) { return s.fix_commit_us(s.one_of({100, 500, 5'000})) + 100; }

}  // namespace

void a_lone_client_waits_for_one_commit(BrokerScene& s) {
  s.config.queue.unsynced_finishes = s.one_of({0, 0, 16});
  s.start();
  s.post("/topic/create?topic=t");
  s.post("/channel/create?topic=t&channel=c");
  s.publish(1);
  Load load(s);
  load.add_producer("t", 1);
  const Number commit = fix_commit_us(s), rdy = s.one_of({1, 1, 8});
  load.order(80);
  s.between(load.run_until(80, 0) * 100 / (80 * commit), 0, 140, "percent of a commit for a publish");
  s.shows({{"storage_fsync_duration_seconds_count", 81},
           {"channel_fsync_duration_seconds_count", 0},
           {"publish_group_max_requests", 1}});
  load.add_consumer("t", "c", rdy);
  const Number window = std::max(rdy, static_cast<Number>(s.config.queue.unsynced_finishes) / 4);
  s.between(load.run_until(0, 81) * 100 / (80 / window * commit), 0, 190, "percent of a commit for a window of FINs");
  s.pass(500);
  s.shows({{"storage_fsync_duration_seconds_count", 81}});
  s.between(s.shown("channel_fsync_duration_seconds_count"), 1, 81, "fsyncs of FINs");
  load.order(1);
  s.between(load.run_until(1, 1) * 100 / (commit + 500), 0, 140, "percent of a commit until a delivery");
  s.equal(s.body_reads(), 0, "disk reads for fresh messages");
}

void publishes_share_commits(BrokerScene& s) {
  s.start();
  const Number producers = s.draw(2, 8), topics = s.coin() ? 1 : producers, window = s.one_of({1, 1, 8}),
               all = 20 * window * producers;
  Load load(s);
  for (Number i = 0; i < producers; ++i) load.add_producer(fmt::format("t{}", i % topics), window);
  load.order(1);
  load.run_until(producers, 0);
  const Number commit = fix_commit_us(s), before = s.shown("storage_fsync_duration_seconds_count");
  load.order(20 * window);
  s.between(load.run_until(all, 0) * 100 / (20 * commit), 0, 250, "percent of a commit for a round of publishes");
  s.between(s.shown("storage_fsync_duration_seconds_count") - before, 20, 80, "fsyncs for 20 rounds");
  if (topics == 1)
    s.between(s.shown("publish_group_max_requests"), producers * window / 2, producers * window, "requests in the largest group");
  s.shows({{"journal_bypassed_commits_total", 0}});
}

void many_channels_keep_their_pace(BrokerScene& s) {
  const bool few_slots = s.coin();
  const Number channels = s.draw(8, 24), rdy = s.one_of({1, 2, 50});
  if (few_slots) s.config.limits.node_delivery_inflight_messages = 2 * channels;
  s.start();
  Load load(s);
  for (Number i = 0; i < channels; ++i) load.add_consumer("t", fmt::format("c{}", i), rdy);
  load.add_producer("t", 1);
  load.order(2);
  load.run_until(2, 2 * channels);
  s.pass(500);
  s.fix_latency(100);
  const Number groups = s.shown("channel_group_commits_total");
  load.order(30);
  const Number each_us = load.run_until(30, 30 * channels) / 30;
  s.between(each_us, 0, 1'000, fmt::format("microseconds for a message at RDY {}", rdy));
  s.pass(500);
  s.shows({{"finished_messages_total", 32 * channels}, {"journal_bypassed_commits_total", 0}});
  if (rdy == 50 && !few_slots)
    s.between((s.shown("channel_group_commits_total") - groups) / channels, 1, 15, "commits for 30 FINs that nobody waits for");
}

void the_journal_saves_fsyncs(BrokerScene& s) {
  s.config.storage.feature_level = 3;
  s.config.queue.bootstrap_retention_seconds = 3'600;
  s.start();
  const Number topics = s.draw(1, 6), count = s.draw(10, 200);
  for (Number i = 0; i < count; ++i) s.publish(1, 20, fmt::format("t{}", i % topics));
  s.shows({{"journal_groups_total", count},
           {"journal_wait_duration_seconds_count", count},
           {"journal_written_bytes_total", count * 4'096},
           {"journal_bypassed_commits_total", 0}});
  s.between(s.shown("journal_background_syncs_total") / topics, 0, 1 + count / 10, "background syncs of each file");
  s.publish(1, 200'000, "t0");
  s.publish(1, 20, "t0");
  s.shows({{"journal_groups_total", count + 1}, {"journal_bypassed_commits_total", 1}});
  s.pass(60'000);
  s.shows({{"journal_used_bytes", 0}, {"journal_unsynced_files", 0}});
  for (const std::string& path : s.files(".rqlog"))
    s.expect(s.disk.content(path) == s.disk.durable_content(path), "a synced segment after a minute");
}

void relaxed_modes_sync_at_their_limits(BrokerScene& s) {
  const bool delivers_early = s.coin();
  const Number limit = s.draw(0, 2), count = s.draw(2, 6), interval = s.draw(1'000, 2'000);
  constexpr Number kRecordBytes = 92;
  s.config.queue.publish_ack_mode = delivers_early ? queue::AckMode::nsq_relaxed : queue::AckMode::write_ack;
  s.config.queue.relaxed_sync_interval_ms = interval;
  s.config.queue.bootstrap_retention_seconds = 3'600;
  if (limit == 0) s.config.queue.relaxed_sync_messages = count;
  if (limit == 1) s.config.queue.relaxed_sync_bytes = count * kRecordBytes;
  s.start();
  Client& consumer = s.consumer(100);
  for (int round = 0; round < 4; ++round) {
    const Number began = s.now();
    for (Number i = 1; i < count; ++i) s.publish(1);
    s.equal(std::ssize(s.take(consumer)), delivers_early ? count - 1 : 0, "deliveries before the fsync");
    const bool by_time = limit == 2 || s.coin();
    s.pass(by_time ? began + interval - 20 - s.now() : s.draw(0, 500));
    const wire::TopicCounts topic = s.topic();
    s.counts(topic.unsynced_messages, count - 1, "unsynced messages");
    s.counts(topic.unsynced_bytes, (count - 1) * kRecordBytes, "unsynced bytes");
    s.between(s.now() - began - static_cast<Number>(topic.sync_lag_ms), -1, 20, "an error of the sync lag");
    by_time ? s.pass(40) : s.publish(1);
    s.equal(std::ssize(s.take(consumer)), (delivers_early ? 0 : count - 1) + (by_time ? 0 : 1), "deliveries after the fsync");
    s.counts(s.topic().unsynced_messages, 0, "unsynced messages at a limit");
  }
}

void a_backlog_is_read_in_batches(BrokerScene& s) {
  s.config.storage.max_segment_bytes = s.one_of({30'000, 100 << 20});
  s.config.storage.entry_cache_bytes = 50'000;
  s.config.queue.bootstrap_retention_seconds = 3'600;
  s.start();
  const Number batch = s.one_of({1, 40}), bytes = s.one_of({8, 100}), all = batch == 1 ? 200 : 1'600;
  for (Number i = 0; i < all; i += batch) s.publish(batch, bytes);
  if (s.coin()) s.restart();
  Client& consumer = s.consumer(2'500);
  s.equal(s.finish_all(consumer), all, "deliveries");
  const Number reads = s.body_reads();
  s.between(reads, 1, all / 25, "disk reads for a backlog");
  s.between(s.bytes_in(".wal"), 0, 4 * all, "bytes that record FINs in order");
  s.pass(1'100);
  for (int i = 0; i < 10; ++i) {
    s.publish(1, s.one_of({100, 5'000}));
    s.equal(s.finish_all(consumer), 1, "deliveries");
  }
  s.equal(s.body_reads() - reads, 0, "disk reads for a consumer that has caught up");
}

void the_wal_stays_short(BrokerScene& s) {
  s.start();
  Client& consumer = s.consumer(2'500);
  s.publish(1'000, 8);
  for (int round = 0; round < 17; ++round) {
    s.await([&] { return consumer.frames().size() == 1'000; }, kAtOnce, "requeued messages come again at once");
    std::string commands;
    for (const Message& message : s.take(consumer)) commands += "REQ " + message.id + " 0\n";
    consumer.send(commands);
  }
  s.pass(kAtOnce);
  s.between(s.bytes_in(".wal"), 0, 750'000, "bytes of a WAL");
  const Number requeues = s.shown("requeued_messages_total");
  s.restart();
  s.counts(s.channel().requeue_count, requeues, "requeue_count");
}

}  // namespace rq::sim::drills
