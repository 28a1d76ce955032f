#include "sim/drills/broker_scene.h"

#include <fmt/format.h>

#include "core/storage/format/wal.h"

namespace rq::sim::drills {

BrokerScene::BrokerScene(World& its_world)
    : Scene(its_world), process(add_broker("broker")), config(process.config), disk(process.process().disk()), io(world, disk) {
  config.storage.feature_level = one_of({1, 2, 3, 4});
  config.storage.journal_bytes = 256 << 10;
  config.storage.maintenance_startup_delay_seconds = 0;
  config.queue.bootstrap_retention_seconds = 1;
  config.queue.max_delivery_attempts = 0;
}

void BrokerScene::vary_storage() {
  config.storage.max_segment_bytes = one_of({700, 4'000, 100 << 20});
  config.storage.entry_cache_bytes = one_of({1, 64 << 20});
}

void BrokerScene::fix_latency(Number disk_call_us) {
  disk.faults.latency_ns_min = disk.faults.latency_ns_max = disk_call_us * kMicrosecond;
  world.net().latency_ns_max = 10 * kMicrosecond;
}

// A write and its fsync are submitted together. The journal follows the write to the file.
Number BrokerScene::fix_commit_us(Number disk_call_us) {
  fix_latency(disk_call_us);
  return (has_journal() ? 2 : 1) * disk_call_us;
}

void BrokerScene::start() {
  process.boot();
  await([this] { return process.serving() || process.ended(); }, 10'000, "the start ends");
  expect(process.serving(), "a start, not " + process.ended().value_or(io::End{}).reason);
  pass(20);
}

void BrokerScene::gives_up(Text cause) {
  await([&] { return process.ended().has_value(); }, 10'000, fmt::format("the Broker ends because of {}", cause));
  equal(process.ended()->status, 1, "an exit status");
  has(process.ended()->reason, cause, "a reason");
  end(Ending::kill);
}

void BrokerScene::end(Ending how) {
  how == Ending::stop ? process.request_stop() : process.kill();
  if (how == Ending::stop) pass(1);  // A close that overtook the signal would rightly count as timeouts.
  close_clients();
  producer_ = nullptr;
  if (how == Ending::stop) await([this] { return process.ended() && process.ended()->status == 0; }, 5'000, "a clean stop");
  if (how == Ending::power_loss) disk.power_loss();
}

Ending BrokerScene::restart() {
  const auto how = static_cast<Ending>(draw(0, 2));
  end(how);
  log.clear();
  start();
  equal(lines("broker storage_damage") + (how == Ending::stop ? lines("broker storage_repair") : 0), 0, "reports of damage");
  return how;
}

void BrokerScene::audit() {
  between(static_cast<Number>(process.idle_turns_max()), 0, 100, "idle turns in a row");
  disk.faults = {};
  close_clients();
  pass(500);
  shows({{"tcp_connections", 0},
         {"publish_inflight_bytes", 0},
         {"delivery_inflight_bytes", 0},
         {"delivery_inflight_messages", 0},
         {"delivery_budget_waiters", 0},
         {"channel_in_flight_total", 0},
         {"storage_errors_total", 0}});
  process.broker().check_invariants();
  check_wal_levels();
  check_disk_calls();
  if (config.queue.topics_file) return;  // A declared Topic cannot be deleted.
  for (const wire::TopicCounts& each : topics("")) post("/topic/delete?topic=" + each.name);
  pass(kAtOnce);
  for (const std::string& path : disk.files()) expect(!path.starts_with("/data/topics/"), "the deletion of " + path);
  equal(io.deleted_but_open(), 0, "deleted files that stay open");
  between(static_cast<Number>(disk.handles_open()), 0, has_journal() ? 5 : 3, "open files without a Topic");
  end(Ending::stop);
}

void BrokerScene::check_disk_calls() {
  equal(io.empty_writes(), 0, "writes of no bytes");
  counts(world.counts().stale_handles, 0, "calls on closed handles");
  await([this] { return io.deleted_but_open() == 0 && io.names_are_durable(); }, kAtOnce,
        "deleted files are closed, and changed folders are synced");
}

// After a rollback, a release that knows only this feature level has to read them.
void BrokerScene::check_wal_levels() {
  using Kind = storage::WalCommand::Kind;
  for (const std::string& path : files(".wal")) {
    const std::string content = disk.content(path);
    storage::WalCommand command;
    std::uint32_t bytes = 0;
    for (ConstBuf rest = bytes_of(content); storage::read_wal_frame(rest, command, bytes) == storage::WalRead::command;
         rest = rest.subspan(bytes)) {
      const bool counted = command.kind == Kind::timeout || command.kind == Kind::requeue_counted;
      expect(command.kind == Kind::finish_range ? has_journal() : !counted || config.storage.feature_level >= 2,
             "only commands of the feature level in a WAL");
    }
  }
}

Client& BrokerScene::producer() {
  if (producer_ == nullptr) producer_ = &connect("broker");
  return *producer_;
}

void BrokerScene::publish(Number count, Number bytes, Text topic) {
  std::vector<std::string> bodies(static_cast<std::size_t>(count));
  for (std::string& each : bodies) each = body(bytes);
  producer().mpub(topic, bodies);
  answers(producer(), "OK");
}

void BrokerScene::defer(Number ms) {
  producer().dpub("t", ms, body());
  answers(producer(), "OK");
}

Client& BrokerScene::consumer(Number rdy, Text identify, Text channel, Text topic) {
  Client& client = connect("broker", identify);
  client.sub(topic, channel);
  answers(client, "OK");
  client.rdy(static_cast<std::uint64_t>(rdy));
  pass(1);
  return client;
}

std::vector<Message> BrokerScene::take(Client& client) {
  while (client.wait_frames(client.frames().size() + 1, 30)) continue;
  std::vector<Message> messages = client.messages();
  equal(std::ssize(client.take_frames()) - std::ssize(messages), 0, "errors for a consumer");
  return messages;
}

Number BrokerScene::finish_all(Client& client) {
  for (Number count = 0;;) {
    const std::vector<Message> messages = take(client);
    if (messages.empty()) return count;
    for (const Message& message : messages) client.fin(message.id);
    count += std::ssize(messages);
  }
}

std::vector<wire::TopicCounts> BrokerScene::topics(Text query) {
  return wire::read_topic_stats(bytes_of(must("broker", "GET", fmt::format("/v1/stats{}", query)))).value();
}

wire::TopicCounts BrokerScene::topic() { return topics("?topic=t").at(0); }

wire::ChannelCounts BrokerScene::channel() { return topic().channels.at(0); }

std::vector<std::string> BrokerScene::files(Text suffix) const {
  std::vector<std::string> paths = disk.files();
  std::erase_if(paths, [&](const std::string& path) { return !path.ends_with(suffix); });
  return paths;
}

Number BrokerScene::bytes_in(Text suffix) const {
  Number sum = 0;
  for (const std::string& path : files(suffix)) sum += std::ssize(disk.content(path));
  return sum;
}

void Load::add_producer(const std::string& topic, Number window) {
  producers_.push_back({&scene_.connect("broker"), topic, window});
}

void Load::add_consumer(const std::string& topic, Text channel, Number rdy) {
  consumers_.push_back(&scene_.consumer(rdy, "", channel, topic));
}

void Load::order(Number each) {
  for (Producer& producer : producers_) producer.left += each;
}

void Load::step() {
  for (Producer& producer : producers_) {
    for (const Frame& frame : producer.client->take_frames())
      if (frame.payload == "OK") ++acknowledged, ++producer.free;
    for (; producer.free > 0 && producer.left > 0; --producer.free, --producer.left)
      producer.client->pub(producer.topic, scene_.body(body_bytes));
  }
  for (Client* consumer : consumers_)
    for (const Frame& frame : consumer->take_frames())
      if (const std::optional<Message> message = message_of(frame)) ++delivered, consumer->fin(message->id);
}

Number Load::run_until(Number acknowledgements, Number deliveries) {
  const Instant began = scene_.world.now();
  acknowledged = delivered = 0;
  const auto done = [&] {
    step();
    return acknowledged >= acknowledgements && delivered >= deliveries;
  };
  scene_.await(done, 60'000, "the load gets through");
  return (scene_.world.now() - began) / kMicrosecond;
}

}  // namespace rq::sim::drills
