// Work in the background begins in time, keeps to its pace, is not repeated, and leaves the clients alone.
#include <fmt/format.h>

#include <algorithm>

#include "core/storage/format/sidecar.h"
#include "sim/drills/broker_scene.h"

namespace rq::sim::drills {

namespace {

// Two segments of `each` messages that compaction may take, and a consumer that holds all messages.
class Segments {
 public:
  Segments(BrokerScene& s, Number each, Number bytes, Number batch = 1) : s_(s) {
    s.config.storage.feature_level = 3;
    s.config.storage.max_segment_bytes = each * (bytes + 20) + each / batch * 52;
    s.start();
    consumer = &s.consumer(2'500, R"({"msg_timeout":600000})");
    for (Number i = 0; i <= 3 * each; i += batch) s.publish(batch, bytes);
    held = s.take(*consumer);
    s.io.clear();
  }

  void finish(Number first, Number end, Number step = 1) {
    for (Number i = first; i < end; i += step) consumer->fin(held.at(static_cast<std::size_t>(i)).id);
  }

  void await_call(Text name, Text suffix) {
    const auto called = std::make_shared<bool>(false);
    s_.io.interfere = [=](const DiskWatch::Call& call) {
      *called = *called || (call.name == name && call.path.ends_with(suffix));
      return io::Error{};
    };
    s_.await([&] { return *called; }, 6'500, fmt::format("a compaction comes to its {}", name));
    s_.io.interfere = nullptr;
  }

  Client* consumer = nullptr;
  std::vector<Message> held;

 private:
  BrokerScene& s_;
};

void set_ttl(BrokerScene& s, Number seconds) {
  s.post(fmt::format("/v1/topics/policy?topic=t&delivery_mode=TTL_DISCARD&message_ttl_seconds={}", seconds));
}

}  // namespace

void compaction_waits_until_a_segment_halves(BrokerScene& s) {
  const Number half = s.draw(4, 8);
  Segments segments(s, 2 * half, 128);
  const auto after_a_period = [&](Number compactions, Number manifests) {
    s.pass(6'500);
    s.shows({{"compactions_total", compactions}});
    s.at_most(s.io.count("rename", "manifest"), manifests, "writes of the manifest");
    s.expect(s.io.names_are_durable(), "a compaction syncs its folder");
    s.equal(s.io.deleted_but_open(), 0, "replaced files that stay open");
  };
  after_a_period(0, 0);
  s.equal(s.io.count("read", "/topics/"), 0, "reads of segments in which nothing is finished");
  segments.finish(1, half);
  after_a_period(0, 0);
  s.equal(s.io.count("read", ".rqlog"), 0, "bodies read for a segment that would not halve");
  segments.finish(half, half + 1);
  after_a_period(1, 1);
  segments.finish(half + 1, 2 * half);
  after_a_period(2, 1);
  s.io.clear();
  segments.finish(2 * half, 4 * half);
  after_a_period(3, 1);
  s.equal(s.io.count("read", "/topics/") + s.io.count("append", "/segments/"), 0, "calls to copy a finished segment");
}

// The pace is 64 MiB a second, read and written together. A disk reads a whole block for a body, and an index by the page.
void compaction_keeps_its_pace(BrokerScene& s) {
  const bool large = s.draw(0, 2) == 0, scattered = s.coin();
  const Number each = large ? 9 : 150, bytes = large ? 30'000 : 100, live = each / 3;
  Segments segments(s, each, bytes, large ? 1 : 50);
  for (const Number base : {Number{0}, each}) {
    for (const Number offset : {1, 2})
      scattered ? segments.finish(base + offset, base + each, 3)
                : segments.finish(base + offset * live, base + (offset + 1) * live);
  }
  s.fix_latency(1);
  s.pass(6'500);
  const std::vector<DiskWatch::Call> swaps = s.io.calls("rename", ".rqlog");
  s.equal(std::ssize(swaps), 2, "rewritten segments");
  const Number moved = live * std::max<Number>(2 * bytes, scattered ? 4'096 : 0) +
                       2 * Number{storage::kMetadataPageEntries} * Number{storage::kMetadataEntryBytes};
  s.between(moved * 1'000'000 / (swaps[1].at_us - swaps[0].at_us) >> 20, 32, 64, "MiB a second of a compaction");
  s.at_most(s.io.count("barrier", ".rqlog.tmp"), 2, "fsyncs for two small copies");
  s.at_most(s.io.count("read", ".rqidx"), 2, "reads of two small index files");
}

void a_rotation_frees_space_at_once(BrokerScene& s) {
  const bool begun = s.draw(0, 2) > 0, prefix = s.coin();
  s.config.storage.maintenance_startup_delay_seconds = begun ? 0 : 60;
  Segments segments(s, 5, 128);
  segments.finish(prefix ? 0 : 1, 10);
  s.pass(1'500);
  for (int i = 0; i < 5; ++i) s.publish(1, 128);
  s.pass(kAtOnce);
  s.shows({{"topic_messages_total", !begun ? 21 : prefix ? 11 : 12}, {"compactions_total", begun && !prefix ? 2 : 0}});
}

void a_compaction_gives_way(BrokerScene& s) {
  s.config.storage.entry_cache_bytes = 1;
  Segments segments(s, 6, 128);
  Client& next = s.consumer(1);
  segments.finish(1, 6);
  s.fix_latency(1'000);
  const Number event = s.draw(0, 4);
  segments.await_call(event == 0 ? "rename" : "read", ".rqlog");
  if (event == 0) {
    segments.consumer->close();
    s.has(next.message(30).value_or(Message{}).body, "1.", "a prompt delivery from a segment that is being replaced");
  } else if (event == 1) {
    s.post("/v1/drain", R"({"enabled":true,"freeze_deliveries":true})");
  } else if (event == 2) {
    s.replies(s.request("broker", "POST", "/topic/delete?topic=t"), 200, "");
  } else {
    s.io.interfere = [error = event == 3 ? io::Error{s.coin() ? io::Errc::no_space : io::Errc::no_handles, 0, "open"}
                                         : DiskWatch::kBroken](const DiskWatch::Call& call) {
      return call.name == "open" && call.path.ends_with(".rqidx.tmp") ? error : io::Error{};
    };
  }
  s.pass(kAtOnce);
  s.io.interfere = nullptr;
  if (event == 4) {
    s.gives_up("(errno 5)");
    return s.start();
  }
  s.shows({{"compactions_total", event == 0 ? 1 : 0}, {"compactions_abandoned_total", event == 0 ? 0 : 1}});
  s.equal(std::ssize(s.files(".tmp")), 0, "temporary files");
  if (event == 1) s.post("/v1/drain", R"({"enabled":false})");
  s.pass(6'500);
  s.shows({{"compactions_total", event == 2 ? 0 : 1}});
}

void an_expired_message_frees_its_consumer(BrokerScene& s) {
  s.vary_storage();
  s.start();
  const Number batch = s.draw(1, 3);
  Client &holder = s.consumer(batch), &worker = s.consumer(10, "", "d");
  set_ttl(s, 2);
  const Number began = s.now(), apart = s.draw(70, 200);
  for (Number i = 1; i <= 6; ++i) {
    s.publish(batch, 128);
    s.finish_all(worker);
    s.pass(began + i * apart - s.now());
  }
  if (s.coin()) holder.touch(holder.messages().at(0).id);
  s.take(holder);
  s.io.clear();
  for (Number i = 0; i < 5; ++i) {
    for (Number k = 1; k <= batch; ++k)
      s.equal(number_after(holder.message().value_or(Message{}).body, ""), (i + 1) * batch + k, "the next message");
    s.between(s.now() - began - i * apart - 2'000, 0, 20, "milliseconds from an expiry to the next delivery");
  }
  s.pass(1'000);
  s.shows({{"timed_out_messages_total", 0}, {"ttl_discarded_messages_total", 6 * batch}});
  s.at_most(s.io.count("rename", "manifest"), 6, "writes of the manifest for six expiries");
  s.equal(s.io.count("append", "64.wal"), 0, "writes for a Channel that had finished the expired messages");
  s.at_most(s.io.count("append", "63.wal"), 6, "writes of a WAL for six expiries");
  s.restart();
  s.counts(s.channel().timeout_count, 0, "timeouts of messages that expired");
}

void whole_segments_expire_unread(BrokerScene& s) {
  s.config.storage.max_segment_bytes = 100;
  s.config.storage.maintenance_startup_delay_seconds = 3'600;
  s.start();
  if (s.coin()) s.consumer(0);
  const Number batch = s.draw(1, 4);
  for (int i = 0; i < 4; ++i) {
    s.publish(batch);
    s.pass(1'000);
  }
  set_ttl(s, 5);
  s.pass(500);
  for (Number i = 1; i <= 4; ++i) {
    s.io.clear();
    s.pass(1'000);
    s.equal(s.io.count("read", "/topics/"), 0, "reads for the expiry of a whole segment");
    if (s.coin()) s.restart();
    s.counts(s.topic().ttl_discarded_messages, i * batch, "discarded messages");
  }
}

void a_delay_beyond_the_ttl_is_reported(BrokerScene& s) {
  s.start();
  s.defer(s.draw(1, 9'000));
  const Number ttl = s.draw(1, 5);
  set_ttl(s, ttl);
  s.defer(ttl * 1'000 - 1);
  s.shows({{"delays_beyond_ttl_total", 0}});
  for (Number minute = 1; minute <= 2; ++minute) {
    s.defer(ttl * 1'000);
    s.defer(s.draw(5'000, 9'000));
    s.shows({{"delays_beyond_ttl_total", 2 * minute}});
    s.equal(s.lines("broker delay_beyond_ttl"), minute, "lines, one a minute,");
    s.pass(60'000);
  }
}

void every_drop_is_logged(BrokerScene& s) {
  s.config.queue.topics_file = "topics.toml";
  s.disk.put("topics.toml", "[[topics]]\nname = 't'\nmax_backlog_bytes = 6400\noverflow = 'drop_oldest'\n");
  s.start();
  Client& consumer = s.consumer(100);
  for (int i = 0; i < 40; ++i) {
    s.publish(1, 128);
    if (i == 7) s.finish_all(consumer);
  }
  s.pass(kAtOnce);
  s.expect(!s.topic().declared.value().dropped_at_ms, "no drop from a Topic that is just at its limit");
  s.io.clear();
  const Number collections = s.shown("storage_gc_duration_seconds_count");
  for (Number count = s.draw(10, 30); count > 0; --count) s.publish(1, 128);
  s.pass(kAtOnce);
  s.at_most(s.io.count("rename", "manifest") - s.shown("storage_gc_duration_seconds_count") + collections, 0,
            "writes of the manifest beyond those that free files");
  s.between(s.bytes_in(".rqlog") - static_cast<Number>(s.topic().declared.value().backlog_bytes), 0, 799,
            "dropped bytes that stay on the volume");
  s.pass(40'000);
  Number sum = 0;
  for (const std::string& line : s.logged("broker topic_overflow")) sum += number_after(line, "dropped=");
  s.counts(s.topic().declared.value().dropped_messages, sum, "drops, as in the log,");
  s.equal(s.lines("broker topic_overflow"), 2, "lines for a burst of drops");
}

void counters_are_stored_once(BrokerScene& s) {
  s.start();
  Client& consumer = s.consumer(1, R"({"msg_timeout":1000})");
  s.publish(1);
  s.io.clear();
  const Number timeouts = s.draw(1, 14);
  s.pass(timeouts * 1'000 - 500);
  consumer.rdy(0);
  s.pass(10'600);
  s.counts(s.channel().timeout_count, timeouts, "timeouts after ten seconds");
  const std::string stats = s.must("broker", "GET", "/stats?format=json");
  s.equal(number_after(stats.substr(stats.find("\"clients\"")), "\"in_flight_count\":"), 0,
          "a client's messages after a timeout");
  s.pass(30'000);
  s.at_most(s.io.count("rename", ".checkpoint"), s.config.storage.feature_level == 1 ? 3 : 0, "checkpoints for some timeouts");
  s.expect(s.io.names_are_durable(), "a checkpoint syncs its folder");
}

void a_late_channel_gets_the_window(BrokerScene& s) {
  const Number window = s.draw(2, 6);
  s.config.queue.bootstrap_retention_seconds = window;
  s.config.storage.max_segment_bytes = s.one_of({100, 100 << 20});
  s.start();
  Client& consumer = s.consumer(10);
  for (Number count = s.draw(7, 12); count > 0; --count) {
    s.pass(1'000 - s.now() % 1'000);
    s.publish(1);
    s.finish_all(consumer);
  }
  s.pass(500);
  Client& late = s.consumer(100, "", "late");
  s.equal(s.finish_all(late), window, "messages for a late Channel");
  s.post("/channel/delete?topic=t&channel=late");
  s.expect(late.wait_closed(kAtOnce), "the consumer of a deleted Channel is disconnected");
}

}  // namespace rq::sim::drills
