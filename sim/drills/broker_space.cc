// When messages and their files go, and what the Broker reports about it.
#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "io/sim/machine_disk.h"
#include "sim/drills/broker_scene.h"

namespace rq::sim::drills {

namespace {

void compare_with_the_files(BrokerScene& s) {
  const wire::TopicCounts topic = s.topic();
  s.counts(topic.segment_bytes, s.bytes_in(".rqlog"), "segment_bytes");
  s.counts(topic.segment_count, std::ssize(s.files(".rqlog")), "segment_count");
  s.equal(std::ssize(s.files(".rqidx")) + 1, std::ssize(s.files(".rqlog")), "one more than the index files");
  s.equal(std::ssize(s.files(".tmp")), 0, "temporary files");
}

}  // namespace

void finished_messages_free_their_space(BrokerScene& s) {
  const Number each = s.draw(2, 8), all = s.draw(20, 50), finished = s.draw(1, all - 1), most = each * 200;
  s.vary_storage();
  s.config.storage.max_segment_bytes = most;
  s.start();
  Client& first = s.consumer(finished);
  for (Number i = 0; i < all; ++i) s.publish(1, 128);
  const std::vector<std::string> segments = s.files(".rqlog");
  for (const std::string& path : segments)
    s.between(std::ssize(s.disk.content(path)), path == segments.back() ? 0 : most / 2, most, "bytes of a segment");
  const std::vector<Message> taken = s.take(first);
  first.rdy(0);
  for (const Message& message : taken) first.fin(message.id);
  s.pass(12'500);
  s.between(static_cast<Number>(s.topic().message_count) - (all - finished), 0, each - 1,
            "finished messages that are still stored");
  compare_with_the_files(s);
  if (s.coin()) s.restart();
  s.equal(s.finish_all(s.consumer(100)), all - finished, "deliveries");
  s.pass(22'500);
  s.equal(s.bytes_in(".rqlog"), 0, "bytes of a finished Topic");
  compare_with_the_files(s);
  s.expect(s.shown("storage_gc_duration_seconds_count") > 0, "the collection is measured");
  s.pass(60'000);
  Number steps = 0;
  s.disk.on_step = [&] { ++steps; };
  s.pass(20'000);
  s.disk.on_step = nullptr;
  s.equal(steps, 0, "writes of an idle Broker");
}

void compaction_frees_what_it_reports(BrokerScene& s) {
  s.vary_storage();
  s.config.storage.feature_level = 3;
  s.config.storage.max_segment_bytes = 2'000;
  s.start();
  Client& consumer = s.consumer(200);
  for (int i = 0; i < 80; ++i) s.publish(1, 128);
  std::vector<Message> live = s.take(consumer);
  live.erase(live.begin());  // It stays, so that nothing is collected.
  const auto on_disk = [&] { return s.bytes_in(".rqlog") + s.bytes_in(".rqidx"); };
  const Number before = on_disk();
  for (int round = 0; round < 3; ++round) {
    const Number share = s.draw(1, 9);
    std::vector<Message> kept;
    for (const Message& message : live) s.draw(1, 10) <= share ? consumer.fin(message.id) : kept.push_back(message);
    live = std::move(kept);
    // Once it has begun, so little data takes no time.
    const auto compactions = [&] { return s.process.broker().engine().metrics().compactions; };
    s.pass(kAtOnce);
    const std::uint64_t earlier = compactions();
    s.world.run_until([&] { return compactions() > earlier; }, 15 * kSecond);
    s.pass(500);
    s.between(s.bytes_in(".rqlog"), 0, 2 * 200 * (std::ssize(live) + 1) + 2 * 2'000, "bytes of the segments");
    s.shows({{"compaction_reclaimed_bytes_total", before - on_disk()},
             {"compactions_abandoned_total", 0},
             {"topic_messages_total", s.bytes_in(".rqlog") / 200}});
    s.between(s.shown("compaction_rewritten_bytes_total"), 0, 2 * (before - on_disk()), "rewritten bytes");
    compare_with_the_files(s);
  }
  s.restart();
  s.equal(s.finish_all(s.consumer(200)), std::ssize(live) + 1, "deliveries");
}

// Messages are published a second apart. Some are finished, and perhaps compacted, before the others expire one by one.
void messages_expire_on_time(BrokerScene& s) {
  s.vary_storage();
  s.start();
  Client& consumer = s.consumer(100, R"({"msg_timeout":600000})");
  const Number count = s.draw(3, 30), batch = s.draw(1, 3), ttl = count + 12, began = s.now(), share = s.one_of({0, 7});
  const std::string policy = fmt::format("/v1/topics/policy?topic=t&delivery_mode=TTL_DISCARD&message_ttl_seconds={}", ttl);
  const bool early = s.coin();
  if (early) s.post(policy);
  std::multiset<Number> unfinished;
  for (Number i = 0; i < count; ++i) {
    s.publish(batch);
    for (const Message& message : s.take(consumer))
      i > 0 && s.draw(1, 10) <= share ? consumer.fin(message.id) : void(unfinished.insert(i));
    s.pass(began + (i + 1) * 1'000 - s.now());
  }
  s.pass(11'000);
  if (!early) s.post(policy);
  if (s.coin()) s.restart();
  for (Number i = 0; i <= count; ++i) {
    s.pass(began + (ttl + i) * 1'000 - 500 - s.now());
    const wire::TopicCounts topic = s.topic();
    s.counts(topic.channels.at(0).depth, std::ssize(unfinished), "depth");
    s.between(static_cast<Number>(topic.ttl_discarded_messages), share == 0 ? i * batch : 0, i * batch, "discarded messages");
    s.between(static_cast<Number>(topic.message_count), std::ssize(unfinished), (count - i) * batch, "stored messages");
    unfinished.erase(i);
  }
  s.shows({{"ttl_discarded_messages_total", static_cast<Number>(s.topic().ttl_discarded_messages)},
           {"delivery_inflight_messages", 0}});
  s.shows({{"timed_out_messages_total", 0}});
  s.counts(s.channel().timeout_count, 0, "timeouts of messages that expired");
  s.pass(20'000);
  s.equal(s.bytes_in(".rqlog"), 0, "bytes of an expired Topic");
}

void a_size_limit_reports_its_work(BrokerScene& s) {
  const bool drops = s.coin(), has_channel = s.coin();
  const Number fitting = s.draw(16, 40), all = 3 * fitting;
  s.config.queue.topics_file = "topics.toml";
  s.disk.put("topics.toml", fmt::format("[[topics]]\nname = 't'\nmax_backlog_bytes = {}\noverflow = '{}'\n", fitting * 200,
                                        drops ? "drop_oldest" : "refuse"));
  s.start();
  if (has_channel) s.consumer(0);
  Client& producer = s.connect("broker");
  for (Number i = 0; i < all; ++i) {
    producer.pub("t", s.body(128));
    s.answers(producer, drops || i < fitting ? "OK" : "topic is full");
    if (i + 1 == fitting) s.counts(s.topic().declared.value().backlog_bytes, fitting * 200, "bytes of a Topic at its limit");
  }
  s.pass(kAtOnce);
  const wire::DeclaredFigures figures = s.topic().declared.value();
  const Number left = static_cast<Number>(figures.backlog_bytes) / 200;
  s.between(left, fitting * 3 / 4, fitting, "messages within the limit");
  s.counts(drops ? figures.dropped_messages : figures.refused_publishes, all - left, "messages beyond the limit");
  s.equal(s.lines("broker topic_overflow"), drops ? 1 : 0, "lines about drops within a second");
  s.between(s.bytes_in(".rqlog"), 0, fitting * 300, "bytes on the volume");
  s.restart();
  Client& consumer = s.consumer(100);
  const std::vector<Message> messages = s.take(consumer);
  s.equal(std::ssize(messages), left, "deliveries");
  for (Number unfinished = left; const Message& message : messages) {
    const wire::DeclaredFigures now = s.topic().declared.value();
    s.counts(now.backlog_bytes, 200 * unfinished--, "bytes of the backlog");
    if (now.counts_from_position)
      s.counts(*now.counts_from_position, number_after(message.body, ""), "the oldest position that counts");
    consumer.fin(message.id);
    s.pass(20);
  }
  s.counts(s.topic().declared.value().backlog_bytes, 0, "bytes of a finished backlog");
}

void eviction_leaves_a_record(BrokerScene& s) {
  s.vary_storage();
  s.config.storage.protective_eviction_enabled = true;
  s.config.storage.disk_pressure_grace_seconds = 0;
  s.start();
  if (s.coin()) s.consumer(s.draw(0, 5));
  const Number all = s.draw(1, 60);
  for (Number i = 0; i < all; ++i) s.publish(1);
  s.disk.claims_full = true;
  s.await([&] { return s.lines("broker eviction") > 0; }, 15'000, "an eviction");
  s.disk.claims_full = false;
  s.pass(2'500);
  const Number evictions = s.lines("broker eviction"),
               gone = number_after(s.logged("broker eviction").back(), "through_position=");
  s.shows({{"protective_evictions_total", evictions},
           {"storage_gc_duration_seconds_count", evictions},
           {"protective_evicted_messages_total", gone},
           {"topic_messages_total", all - gone}});
  s.equal(std::ranges::count_if(s.disk.files(), [](Text path) { return path.starts_with("/data/audit/"); }), evictions,
          "audit files");
  s.restart();
  s.counts(s.topic().published_count, all, "published_count");
  s.equal(s.finish_all(s.consumer(100)), all - gone, "deliveries");
}

// Other files keep the usage above the low watermark. It is given in thousandths, and changes with the size of the volume.
void pressure_ends_after_a_minute_with_a_margin(BrokerScene& s) {
  constexpr Number kOthersBytes = Number{700} << 30, kLow = 750, kMargin = 10, kReadingMs = 1'100;
  const Number threshold = s.one_of({850, 820});
  s.config.storage.disk_low_watermark_percent = kLow / 10;
  s.config.storage.disk_high_watermark_percent = 85;
  s.config.storage.min_free_bytes = threshold == 850 ? 0 : kOthersBytes * 1'000 / threshold - kOthersBytes;
  static_cast<MachineDisk&>(s.disk).occupy(kOthersBytes);
  s.start();
  Client& producer = s.connect("broker");
  const auto stay_at = [&](Number usage, Number ms, Text answer) {
    s.disk.capacity = kOthersBytes * 1'000 / usage;
    for (const Number end = s.now() + ms; s.now() + kReadingMs <= end;) {
      s.pass(kReadingMs);
      producer.pub("t", "x");
      s.answers(producer, answer);
    }
  };
  const auto with_margin = [&] { return s.draw(kLow + 1, threshold - kMargin - 1); };
  const auto without_margin = [&] { return s.draw(threshold - kMargin + 3, threshold - 1); };
  for (Number round = 1; round <= 2; ++round) {
    stay_at(without_margin(), 3'000, "OK");
    stay_at(threshold + s.draw(1, 50), 3'000, "disk pressure");
    for (Number spells = s.draw(0, 2); spells > 0; --spells) {
      stay_at(with_margin(), s.draw(2'000, 59'000), "disk pressure");
      if (s.coin()) {
        stay_at(without_margin(), s.one_of({2'000, 70'000}), "disk pressure");
        continue;
      }
      s.io.interfere = [](const DiskWatch::Call& call) { return call.name == "usage" ? DiskWatch::kBroken : io::Error{}; };
      s.pass(kReadingMs);
      s.io.interfere = nullptr;
    }
    const Number began = s.now();
    stay_at(with_margin(), 30'000, "disk pressure");
    stay_at(with_margin(), 29'000, "disk pressure");
    s.await([&] { return s.lines("broker disk_pressure_off") == round; }, 5'000, "the pressure ends");
    s.between(s.now() - began, 60'000, 60'000 + 2 * kReadingMs, "milliseconds of pressure with a margin");
    stay_at(with_margin(), 3'000, "OK");
  }
}

void an_ephemeral_queue_counts_its_losses(BrokerScene& s) {
  const Number room = s.draw(1, 10), excess = s.draw(0, 10);
  const Text topic = s.coin() ? "t" : "t#ephemeral";
  s.config.queue.ephemeral_queue_messages = room;
  s.start();
  Client& consumer = s.consumer(0, "", "c#ephemeral", topic);
  for (Number round = 1; round <= 2; ++round) {
    s.publish(room + excess, 20, topic);
    s.shows({{"ephemeral_dropped_messages_total", round * excess}, {"channel_depth_total", room}});
    consumer.rdy(100);
    s.equal(s.finish_all(consumer), room, "deliveries");
    consumer.rdy(0);
    s.pass(10);
  }
  const std::string head = s.must("broker", "GET", "/v1/registry/head");
  consumer.close();
  s.pass(kAtOnce);
  s.shows({{"channels", 0}});
  s.expect(number_after(s.must("broker", "GET", "/v1/registry/head"), "\"revision\":") > number_after(head, "\"revision\":"),
           "discovery can see that a Channel is gone");
}

}  // namespace rq::sim::drills
