// /metrics: every name with its type, buckets, detailed series and their budget, label escaping.
#include "core/broker/stats/metrics.h"

#include <map>
#include <set>
#include <sstream>

#include "core/broker/stats/metrics_series.h"
#include "tests/broker/http_test_support.h"

namespace rq::sim {
namespace {

using Names = std::vector<std::string>;

// All families, names without "rustqueue_".
const Names kHistograms = {
    "storage_fsync_duration_seconds",
    "group_commit_wait_duration_seconds",
    "publish_topic_lock_wait_duration_seconds",
    "publish_topic_lock_hold_duration_seconds",
    "publish_ack_duration_seconds",
    "delivery_topic_lock_wait_duration_seconds",
    "delivery_topic_lock_hold_duration_seconds",
    "channel_fsync_duration_seconds",
    "channel_group_commit_wait_duration_seconds",
    "channel_ack_duration_seconds",
    "payload_read_duration_seconds",
    "storage_scrub_duration_seconds",
    "storage_gc_duration_seconds",
    "journal_wait_duration_seconds",
};
const Names kCounters = {
    "websocket_messages_total",
    "websocket_bytes_total",
    "websocket_auth_failures_total",
    "websocket_capacity_rejections_total",
    "websocket_slow_disconnects_total",
    "websocket_non_ttl_rejections_total",
    "publish_messages_total",
    "publish_bytes_total",
    "publish_throttled_requests_total",
    "publish_throttled_bytes_total",
    "dropped_trace_contexts_total",
    "delivered_messages_total",
    "consumer_fetch_requests_total",
    "consumer_fetch_empty_total",
    "consumer_fetch_batches_total",
    "consumer_fetch_messages_total",
    "consumer_fetch_bytes_total",
    "finished_messages_total",
    "event_loop_cpu_seconds_total",
    "requeued_messages_total",
    "redriven_messages_total",
    "revived_messages_total",
    "history_released_bytes_total",
    "schedule_ticks_total",
    "schedule_skips_total",
    "bootstrap_released_bytes_total",
    "ephemeral_dropped_messages_total",
    "timed_out_messages_total",
    "dead_letter_messages_total",
    "dead_letter_refusals_total",
    "delays_beyond_ttl_total",
    "retention_expired_messages_total",
    "protocol_errors_total",
    "auth_failures_total",
    "storage_errors_total",
    "protective_evictions_total",
    "protective_evicted_messages_total",
    "publish_group_commits_total",
    "publish_group_requests_total",
    "publish_workers_retired_total",
    "publish_workers_rejected_total",
    "channel_group_commits_total",
    "channel_group_requests_total",
    "channel_commit_workers_retired_total",
    "channel_commit_workers_rejected_total",
    "ttl_discarded_messages_total",
    "delivery_budget_waits_total",
    "journal_groups_total",
    "journal_written_bytes_total",
    "journal_background_syncs_total",
    "journal_bypassed_commits_total",
    "compactions_total",
    "compactions_abandoned_total",
    "compaction_reclaimed_bytes_total",
    "compaction_rewritten_bytes_total",
};
const Names kGauges = {
    "start_time_seconds",
    "tcp_connections",
    "websocket_connections",
    "publish_inflight_bytes",
    "disk_total_bytes",
    "disk_available_bytes",
    "disk_used_percent",
    "disk_pressure",
    "storage_stalled",
    "storage_wait_seconds",
    "storage_recent_sync_seconds",
    "storage_recent_sync_age_seconds",
    "returned_empty",
    "timestamps_ahead_seconds",
    "publish_group_max_requests",
    "publish_workers",
    "channel_group_max_requests",
    "channel_commit_workers",
    "topics",
    "channels",
    "provisional_channels",
    "bootstrap_extension_ended",
    "journal_size_bytes",
    "journal_used_bytes",
    "journal_unsynced_files",
    "topic_messages_total",
    "publish_unsynced_messages",
    "publish_unsynced_bytes",
    "publish_sync_lag_seconds",
    "channel_depth_total",
    "channel_in_flight_total",
    "channel_deferred_total",
    "channel_ack_gap_total",
    "delivery_inflight_bytes",
    "delivery_inflight_messages",
    "delivery_budget_waiters",
    "schedule_topics",
    "schedule_overdue_seconds",
    "detailed_queue_metric_series",
    "detailed_queue_metric_series_omitted",
};

// A scrape, taken apart; families must stand together and every sample must belong to the family above it.
struct Scrape {
  explicit Scrape(const std::string& text) {
    std::istringstream lines(text);
    std::string line, family;
    while (std::getline(lines, line)) {
      std::istringstream words(line);
      std::string hash, what, name, rest;
      if (line.starts_with("# ")) {
        words >> hash >> what >> name >> rest;
        if (what == "TYPE") {
          EXPECT_TRUE(types.emplace(name, rest).second) << "twice: " << name;
        } else {
          EXPECT_TRUE(helped.insert(name).second) << "twice: " << name;
        }
        family = name;
        continue;
      }
      const std::size_t end = line.rfind(' ');
      const std::string sample = line.substr(0, end);
      name = sample.substr(0, sample.find('{'));
      const bool part =
          types[family] == "histogram" && (name == family + "_bucket" || name == family + "_sum" || name == family + "_count");
      EXPECT_TRUE(part || name == family) << line << " under " << family;
      EXPECT_TRUE(values.emplace(sample, std::stod(line.substr(end + 1))).second) << "twice: " << sample;
    }
  }
  double at(const std::string& name) const {
    const auto found = values.find("rustqueue_" + name);
    EXPECT_NE(found, values.end()) << name;
    return found == values.end() ? -1 : found->second;
  }
  std::map<std::string, std::string> types;
  std::set<std::string> helped;
  std::map<std::string, double> values;
};

Scrape scrape(BrokerHarness& h) { return Scrape(h.http("GET", "/metrics").body); }

// A Topic with a Channel, messages published, taken, finished, given back.
void work(BrokerHarness& h) {
  h.http("POST", "/topic/create?topic=t");
  h.http("POST", "/channel/create?topic=t&channel=c");
  for (int i = 0; i < 4; ++i) ASSERT_EQ(h.publish("t", "12345"), "OK");
  Client& consumer = h.consumer("t", "c", 3);
  ASSERT_TRUE(consumer.wait_messages(3));
  const std::vector<Message> messages = consumer.messages();
  consumer.fin(messages[1].id);
  consumer.req(messages[2].id, 60'000);
  ASSERT_TRUE(consumer.wait_messages(4));
  h.run_for(100);
}

TEST(Metrics, B_88_EveryFamilyOfThePageIsThereOnceWithItsTypeAfterAWorkload) {
  BrokerHarness h;
  ASSERT_TRUE(h.start());
  work(h);
  const Scrape seen = scrape(h);
  for (const auto& [names, type] :
       {std::pair{kHistograms, "histogram"}, std::pair{kCounters, "counter"}, std::pair{kGauges, "gauge"}}) {
    for (const std::string& name : names) {
      const auto found = seen.types.find("rustqueue_" + name);
      ASSERT_NE(found, seen.types.end()) << name;
      EXPECT_EQ(found->second, type) << name;
      if (std::string(type) == "histogram") continue;
      seen.at(name);
    }
  }
  for (const auto& [name, type] : seen.types) EXPECT_TRUE(seen.helped.contains(name)) << name;
}

TEST(Metrics, TheWorkloadStandsInTheNumbers) {
  BrokerHarness h;
  ASSERT_TRUE(h.start());
  work(h);
  const Scrape seen = scrape(h);
  const std::pair<const char*, double> rows[] = {
      {"tcp_connections", 2},
      {"publish_messages_total", 4},
      {"publish_bytes_total", 20},
      {"delivered_messages_total", 4},
      {"finished_messages_total", 1},
      {"requeued_messages_total", 1},
      {"consumer_fetch_messages_total", 4},
      {"consumer_fetch_bytes_total", 20},
      {"publish_group_requests_total", 4},
      {"publish_workers", 1},
      {"channel_group_requests_total", 2},
      {"topics", 1},
      {"channels", 1},
      {"topic_messages_total", 4},
      {"channel_depth_total", 3},
      {"channel_in_flight_total", 2},
      {"channel_deferred_total", 1},
      {"channel_ack_gap_total", 1},
      {"delivery_inflight_messages", 2},
      {"disk_pressure", 0},
      {"publish_ack_duration_seconds_count", 4},
      {"group_commit_wait_duration_seconds_count", 4},
      {"channel_ack_duration_seconds_count", 2},
      {"channel_group_commit_wait_duration_seconds_count", 2},
  };
  for (const auto& [name, value] : rows) EXPECT_EQ(seen.at(name), value) << name;
  for (const char* positive :
       {"consumer_fetch_requests_total", "consumer_fetch_batches_total", "disk_total_bytes", "disk_available_bytes",
        "storage_fsync_duration_seconds_count", "channel_fsync_duration_seconds_count", "payload_read_duration_seconds_count"})
    EXPECT_GT(seen.at(positive), 0) << positive;
  EXPECT_EQ(seen.at("consumer_fetch_requests_total"),
            seen.at("consumer_fetch_batches_total") + seen.at("consumer_fetch_empty_total"));
}

TEST(Metrics, TellWhenTheCertificateRunsOut) {
  BrokerHarness h;
  ASSERT_TRUE(h.start());
  EXPECT_FALSE(scrape(h).types.contains("rustqueue_tls_certificate_expiry_timestamp_seconds")) << "there is none";
  h.process().tls.certificate = {.validity = {.begins = {}, .expires = {1'800'000'000 * kSecond}}};
  EXPECT_EQ(scrape(h).at("tls_certificate_expiry_timestamp_seconds"), 1'800'000'000);
}

TEST(Metrics, AnIdlePublisherGivesItsSlotBackAndOneWithoutASlotIsCounted) {
  BrokerHarness h(1, [](broker::Config& c) {
    c.queue.max_publish_workers = 1;
    c.queue.publish_worker_idle_seconds = 2;
    c.storage.maintenance_startup_delay_seconds = 0;
  });
  ASSERT_TRUE(h.start());
  h.disk().faults.latency_ns_min = h.disk().faults.latency_ns_max = 20 * kMillisecond;
  h.connect().pub("t", "x");
  h.run_for(20);
  EXPECT_EQ(h.http("POST", "/pub?topic=other", "x").status, 429);
  EXPECT_EQ(scrape(h).at("publish_workers_rejected_total"), 1);
  h.run_for(10'000);
  const Scrape seen = scrape(h);
  EXPECT_EQ(seen.at("publish_workers"), 0);
  EXPECT_EQ(seen.at("publish_workers_retired_total"), 1);
}

TEST(Metrics, APublisherIsIdleSinceItsLastPublishAndNotItsFirst) {
  BrokerHarness h(1, [](broker::Config& c) {
    c.queue.publish_worker_idle_seconds = 10;
    c.storage.maintenance_startup_delay_seconds = 0;
  });
  ASSERT_TRUE(h.start());
  for (const char* topic : {"busy", "idle"}) ASSERT_EQ(h.publish(topic, "x"), "OK");
  for (int second = 0; second < 30; ++second) {
    h.run_for(1'000);
    ASSERT_EQ(h.publish("busy", "x"), "OK");
  }
  EXPECT_EQ(scrape(h).at("publish_workers_retired_total"), 1);
  h.run_for(20'000);
  EXPECT_EQ(scrape(h).at("publish_workers"), 0);
}

TEST(Metrics, TheRemovalOfASegmentIsMeasured) {
  BrokerHarness h(1, [](broker::Config& c) {
    c.storage.maintenance_startup_delay_seconds = 0;
    c.queue.bootstrap_retention_seconds = 1;
  });
  ASSERT_TRUE(h.start());
  h.http("POST", "/topic/create?topic=t");
  h.http("POST", "/channel/create?topic=t&channel=c");
  ASSERT_EQ(h.publish("t", "x"), "OK");
  EXPECT_EQ(drain(h, "t", "c"), Names{"x"});
  h.run_for(20'000);
  EXPECT_GT(scrape(h).at("storage_gc_duration_seconds_count"), 0);
}

TEST(Metrics, B_89_DetailedSeriesKeepToTheirBudget) {
  struct Row {
    bool detailed;
    std::uint64_t budget;
    double emitted, omitted;
    bool topic_series, channel_series;
  };
  const Row rows[] = {{false, 1'000, 0, 15, false, false}, {true, 5, 0, 15, false, false}, {true, 6, 6, 9, true, false},
                      {true, 9, 6, 9, true, false},        {true, 10, 10, 5, true, true},  {true, 13, 11, 4, true, true},
                      {true, 14, 14, 1, true, true},       {true, 15, 15, 0, true, true}};
  for (const Row& row : rows) {
    BrokerHarness h(1, [&](broker::Config& c) {
      c.metrics.detailed_queue_metrics = row.detailed;
      c.metrics.max_detailed_series = row.budget;
    });
    ASSERT_TRUE(h.start());
    h.http("POST", "/topic/create?topic=t");
    h.http("POST", "/channel/create?topic=t&channel=c");
    const Scrape seen = scrape(h);
    EXPECT_EQ(seen.at("detailed_queue_metric_series"), row.emitted);
    EXPECT_EQ(seen.at("detailed_queue_metric_series_omitted"), row.omitted);
    for (const char* name :
         {"topic_messages", "topic_last_durable_position", "topic_publish_unsynced_messages", "topic_publish_unsynced_bytes",
          "topic_publish_sync_lag_seconds", "topic_ttl_discarded_messages_total"})
      EXPECT_EQ(seen.values.contains(std::string("rustqueue_") + name + "{topic=\"t\"}"), row.topic_series) << name;
    for (const char* name : {"channel_depth", "channel_in_flight", "channel_deferred", "channel_ack_gap"})
      EXPECT_EQ(seen.values.contains(std::string("rustqueue_") + name + "{topic=\"t\",channel=\"c\"}"), row.channel_series)
          << name;
  }
}

TEST(Metrics, ATopicThatDoesNotFitTakesItsChannelsWithItAndTheNextMayFit) {
  std::vector<queue::TopicStats> topics(3);
  topics[0].name = "a";
  topics[0].channels.resize(1);
  topics[1].name = "b";
  topics[1].channels.resize(2);
  topics[2].name = "c";
  std::string text;
  MetricsText out(text);
  broker::DetailedSeries series(out, topics, 17);
  while (series.step(out)) {
  }
  const Scrape seen(text);
  EXPECT_EQ(seen.at("detailed_queue_metric_series"), 17);
  EXPECT_EQ(seen.at("detailed_queue_metric_series_omitted"), 45 - 17);
  EXPECT_TRUE(seen.values.contains("rustqueue_topic_messages{topic=\"b\"}"));
  EXPECT_FALSE(seen.values.contains("rustqueue_topic_messages{topic=\"c\"}"));
}

TEST(Metrics, TheCountersOfAChannelGetOnlyWhatTheGaugesLeaveOfTheBudget) {
  std::vector<queue::TopicStats> topics(2);
  for (std::size_t i = 0; i < topics.size(); ++i) {
    topics[i].name = std::to_string(i);
    topics[i].channels.resize(1);
  }
  for (std::uint64_t budget = 20; budget <= 28; ++budget) {
    std::string text;
    MetricsText out(text);
    broker::DetailedSeries series(out, topics, budget);
    while (series.step(out)) {
    }
    const Scrape seen(text);
    const std::uint64_t emitted = budget / 4 * 4 + std::min<std::uint64_t>(budget % 4, 2);  // with the ages
    EXPECT_EQ(seen.values.size() - 2, emitted);
    EXPECT_EQ(seen.at("detailed_queue_metric_series"), emitted);
    EXPECT_TRUE(seen.values.contains(R"(rustqueue_channel_ack_gap{topic="1",channel=""})"));
    EXPECT_EQ(seen.values.contains(R"(rustqueue_channel_dead_letter_messages_total{topic="0",channel=""})"), budget >= 24);
  }
}

TEST(Metrics, TheAgesGetTheRestOfTheBudgetAndAnOldBacklogIsNamedOnceWithOrWithoutIt) {
  std::vector<queue::TopicStats> topics(1);
  topics[0].name = "t";
  for (const std::uint64_t seconds : {0, 1, 300}) {
    queue::ChannelStats& channel = topics[0].channels.emplace_back();
    channel.name = std::to_string(seconds);
    channel.waiting_seconds = seconds;
  }
  const std::pair<std::uint64_t, std::string_view> rows[] = {{0, "300 "},      {30, "300 "},     {31, "0 300 "},
                                                             {32, "0 1 300 "}, {33, "0 1 300 "}, {1'000, "0 1 300 "}};
  for (const auto& [budget, expected] : rows) {
    std::string text, ages;
    MetricsText out(text);
    broker::put_backlog_metrics(out, topics, 0);
    broker::DetailedSeries series(out, topics, budget);
    while (series.step(out)) {
    }
    constexpr std::string_view kSample = "\nrustqueue_channel_oldest_waiting_age_seconds{";
    for (std::size_t at = text.find(kSample); at != std::string::npos; at = text.find(kSample, at + 1))
      ages += std::to_string(std::stoull(text.substr(text.find(' ', at), 10))) + " ";
    EXPECT_EQ(ages, expected) << budget;
    EXPECT_EQ(Scrape(text).at("detailed_queue_metric_series"), std::min<std::uint64_t>(budget, 33));
  }
}

TEST(Metrics, EachChannelCountsItsOwnOutcomesAlsoThroughARewind) {
  BrokerHarness h(1, [](broker::Config& c) {
    c.metrics.detailed_queue_metrics = true;
    c.queue.max_delivery_attempts = 3;  // two deliveries
  });
  ASSERT_TRUE(h.start());
  h.http("POST", "/topic/create?topic=t");
  for (const std::string name : {"c", "idle"}) h.http("POST", "/channel/create?topic=t&channel=" + name);
  for (int i = 0; i < 8; ++i) ASSERT_EQ(h.publish("t", "x"), "OK");
  Client& worker = h.consumer("t", "c", 8, R"({"msg_timeout":1000})");
  ASSERT_TRUE(worker.wait_messages(8));
  const auto first = worker.messages();
  for (std::size_t i = 0; i < 3; ++i) worker.req(first[i].id, 0);
  for (std::size_t i = 3; i < 7; ++i) worker.fin(first[i].id);
  ASSERT_EQ(h.http("POST", "/v1/dead-letters/move?topic=t&channel=c&id=" + first[7].id).status, 200);
  ASSERT_TRUE(worker.wait_messages(11));
  worker.fin(first[0].id);
  worker.req(first[1].id, 0);
  h.run_for(3'000);
  worker.rdy(0);
  const auto outcomes = [&](std::string_view channel) {
    const Scrape seen = scrape(h);
    std::vector<double> out;
    for (const std::string name : {"finished", "requeued", "timed_out", "dead_letter"})
      out.push_back(seen.at("channel_" + name + "_messages_total{topic=\"t\",channel=\"" + std::string(channel) + "\"}"));
    return out;
  };
  EXPECT_EQ(outcomes("c"), (std::vector<double>{5, 4, 1, 3}));
  EXPECT_EQ(outcomes("idle"), (std::vector<double>{0, 0, 0, 0}));
  ASSERT_EQ(h.http("POST", "/v1/channels/rewind?topic=t&channel=c&since_ms=0").status, 200);
  EXPECT_EQ(outcomes("c"), (std::vector<double>{5, 4, 1, 3}));
  EXPECT_NE(
      h.http("GET", "/stats?format=json").body.find(R"("outcomes":{"finished":5,"requeued":4,"timed_out":1,"dead_letters":3})"),
      std::string::npos);
}

TEST(Metrics, B_90_AnObservationCountsInItsBucketAndAllAbove) {
  Histogram histogram;
  histogram.add_us(300);
  histogram.add_us(100);         // equal to a bound
  histogram.add_us(20'000'000);  // over the last one
  std::string text;
  MetricsText(text).histogram("rustqueue_h", "Help.", histogram);
  const Scrape seen(text);
  const std::pair<const char*, double> rows[] = {{"0.0001", 1}, {"0.00025", 1}, {"0.0005", 2}, {"0.001", 2}, {"0.0025", 2},
                                                 {"0.005", 2},  {"0.01", 2},    {"0.025", 2},  {"0.05", 2},  {"0.1", 2},
                                                 {"0.25", 2},   {"0.5", 2},     {"1", 2},      {"2.5", 2},   {"5", 2},
                                                 {"10", 2},     {"+Inf", 3}};
  for (const auto& [le, count] : rows) EXPECT_EQ(seen.at(std::string("h_bucket{le=\"") + le + "\"}"), count) << le;
  EXPECT_EQ(seen.values.size(), 19u);
  EXPECT_EQ(seen.at("h_count"), 3);
  EXPECT_DOUBLE_EQ(seen.at("h_sum"), 20.0004);
}

TEST(Metrics, B_91_MessagesHeldBySlowConsumersOccupySlotsAndAFinFreesOne) {
  BrokerHarness h(1, [](broker::Config& c) { c.limits.node_delivery_inflight_messages = 3; });
  ASSERT_TRUE(h.start());
  h.http("POST", "/topic/create?topic=t");
  h.http("POST", "/channel/create?topic=t&channel=c");
  for (int i = 0; i < 5; ++i) ASSERT_EQ(h.publish("t", "x"), "OK");
  Client& one = h.consumer("t", "c", 2);
  ASSERT_TRUE(one.wait_messages(2));
  Client& two = h.consumer("t", "c", 2);
  ASSERT_TRUE(two.wait_messages(1));
  h.run_for(1'000);
  EXPECT_EQ(two.messages().size(), 1u);
  EXPECT_EQ(scrape(h).at("delivery_inflight_messages"), 3);
  one.fin(one.messages()[0].id);
  EXPECT_TRUE(h.run_until([&] { return one.messages().size() + two.messages().size() == 4; }));
  h.run_for(1'000);
  EXPECT_EQ(scrape(h).at("delivery_inflight_messages"), 3);
}

TEST(Metrics, B_92_NamesWithQuotesCannotExistAndLabelsAreEscapedAnyway) {
  BrokerHarness h;
  ASSERT_TRUE(h.start());
  for (const char* name : {"a%22b", "a%5Cb", "a%0Ab"})
    EXPECT_EQ(h.http("POST", std::string("/topic/create?topic=") + name).status, 400) << name;
  EXPECT_EQ(metrics_label("a\"b\\c\nd"), R"(a\"b\\c\nd)");
}

TEST(Metrics, B_70_AFailedReadOfMetadataIsAnErrorAndTheEndOfTheProcess) {
  BrokerHarness h(1, [](broker::Config& c) {
    c.storage.max_segment_bytes = 4'096;
    c.queue.max_message_bytes = 1'024;
    c.limits.max_body_bytes = 2'048;
  });
  ASSERT_TRUE(h.start());
  h.http("POST", "/topic/create?topic=t");
  h.http("POST", "/channel/create?topic=t&channel=c");
  for (int i = 0; i < 20; ++i) ASSERT_EQ(h.http("POST", "/pub?topic=t&defer=600000", std::string(300, 'x')).status, 200);
  ASSERT_TRUE(h.restart());
  h.disk().faults.read_io_error = 1'024;  // the page of the deferred messages is read for their count
  const HttpReply reply = h.http("GET", "/metrics");
  EXPECT_EQ(result_of(reply), "503 E_STORAGE");
  EXPECT_TRUE(h.run_until([&] { return !h.running(); }));
  EXPECT_EQ(h.last_exit(), 1);
}

}  // namespace
}  // namespace rq::sim
