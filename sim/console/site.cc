#include "sim/console/site.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <utility>

#include "core/base/check.h"
#include "core/console/console.h"
#include "core/storage/format/management_files.h"

namespace rq::sim::desk {
namespace {

constexpr const char* kDeskToken = "tokens/console";

broker::Config desk_broker_config(std::uint64_t number, const Plan& plan) {
  broker::Config config = image_config();
  config.node.id = number + 1;
  config.storage.data_path = "data";
  config.storage.min_free_bytes = 0;
  config.queue.bootstrap_retention_seconds = 36'000;
  config.security.console_token_file = kDeskToken;
  config.security.console_management_enabled = true;
  if (plan.letters == 0) return config;
  config.security.console_dead_letters = config.security.console_errors = config.security.open_bodies = true;
  config.queue.http_consumers = true;
  return config;
}

console::Options console_options(const std::string& api, const Plan& plan, Random& secrets) {
  console::Options out;
  out.name = kQueue;
  out.queue = console::KubeQueue{};
  out.queue->config.server = {.host = api, .authority = api, .target = "/"};
  out.token_file = kDeskToken;
  out.folder = "ui";
  out.management_wanted = true;
  out.management.emplace();
  out.management->discovery = "discovery:4161";
  out.management->seed = fmt::format("{:x}{:x}", secrets.next(), secrets.next());
  out.management->hosts = {"console"};
  out.management->tombstone_ns = plan.tombstone_s * kSecond;
  out.management->dead_letters = plan.letters > 0;
  return out;
}

}  // namespace

std::optional<manage::Resource> resource_of(const Object& object) {
  return object == nullptr ? std::nullopt : manage::read_resource(*object, kQueue);
}

Site::Site(World& world, const Plan& plan)
    : world_(world),
      plan_(plan),
      disk_(world.make_disk("programs")),
      draws_(world.random("site")),
      api_(world, disk_, "api", "0.0.0.0:80"),
      discovery_(world, disk_, "discovery", "0.0.0.0:4161") {
  disk_.put("ui/index.html", "<title>Console</title>");
  disk_.put(kDeskToken, "secret");
  discovery_.answer = [this](const std::string&) {
    discovery_.heads.clear();
    return WebServer::status(discovery_well_ ? 200 : 503, "{}");
  };
  world.name("discovery", {"discovery"});
  for (std::uint64_t i = 0; i < static_cast<std::uint64_t>(plan.brokers); ++i) {
    const std::string name = fmt::format("{}-{}", kQueue, i);
    SimDisk& disk = world.make_disk(name);
    disk.faults.latency_ns_max = std::max(disk.faults.latency_ns_min, plan.disk_us * kMicrosecond);
    disk.put(kDeskToken, "secret");
    brokers_.push_back({name, disk, std::make_unique<BrokerProcess>(world, name, disk, desk_broker_config(i, plan))});
    brokers_.back().process->on_end = [this, name](const io::End& end) { fail("MR1: " + name + " ended: " + end.reason); };
    world.name(name, {name});
  }
  console_ = std::make_unique<ProgramProcess>(world, "console", disk_, [this](io::Host& host, io::Turn&) {
    return std::make_unique<console::Console>(host, console_options(api_.process().ip(), plan_, host.random));
  });
  console_->on_end = [this](const io::End& end) { fail("MR1: the Console ended: " + end.reason); };
  world.name("console", {"console"});
}

void Site::boot() {
  api_.start();
  discovery_.start();
  write_objects();
  for (Broker& broker : brokers_) broker.process->boot();
  console_->boot();
}

// --- objects

void Site::put(std::string_view kind, const std::string& name, boost::json::object members) {
  const Place place{&kind_named(kind), "default", name};
  members["apiVersion"] = place.kind->api_version();
  members["kind"] = std::string(kind);
  boost::json::object metadata{{"name", name}};
  if (kind == "Pod")
    metadata["labels"] = {{"app.kubernetes.io/instance", std::string(kQueue)}, {"app.kubernetes.io/component", "broker"}};
  members["metadata"] = std::move(metadata);
  const kube::Json status = std::exchange(members["status"], nullptr);
  members.erase("status");
  RQ_CHECK(api_.store().create(place, members, {.now = wall()}).status == 201);
  const kube::Json patch = boost::json::object{{"status", status}};
  const Outcome made = api_.store().merge(place, patch, {.subresource = "status", .now = wall()});
  if (made.status != 200) fail("MR1: " + boost::json::serialize(made.body));
}

void Site::write_objects() {
  using boost::json::array;
  using boost::json::object;
  put("RustQueue", std::string(kQueue),
      {{"spec", {{"image", "rustqueue:1"}, {"storageSize", "100Gi"}}},
       {"status", {{"phase", "Ready"}, {"desiredBrokers", plan_.brokers}, {"readyBrokers", plan_.brokers}}}});
  for (const Broker& broker : brokers_) {
    const object container{{"name", "broker"}, {"image", "rustqueue:1"}}, ready{{"type", "Ready"}, {"status", "True"}};
    put("Pod", broker.name,
        {{"spec", object{{"containers", array{container}}}},
         {"status", object{{"phase", "Running"}, {"podIP", broker.process->process().ip()}, {"conditions", array{ready}}}}});
  }
}

std::vector<manage::Resource> Site::resources() {
  std::vector<manage::Resource> out;
  for (const std::string_view kind : {"RustQueueTopic", "RustQueueChannel"})
    for (const Object& object : api_.store().all(kind_named(kind)))
      if (auto resource = resource_of(object)) out.push_back(std::move(*resource));
  return out;
}

const manage::Resource* Site::find(const manage::Target& target) {
  const Kind& kind = kind_named(target.is_channel() ? "RustQueueChannel" : "RustQueueTopic");
  found_ = resource_of(api_.store().find({&kind, "default", manage::object_name(kQueue, target)}));
  return found_ ? &*found_ : nullptr;
}

bool Site::has_done(std::string_view broker, const std::string& operation) const {
  const auto at = std::ranges::find(brokers_, broker, &Broker::name);
  if (at == brokers_.end()) return false;
  const std::string content = at->disk.content("data/management-operations.json");
  const auto operations = storage::decode_operations(bytes_of(content));
  if (!operations) return false;
  const auto record = operations->records.find(operation);
  return record != operations->records.end() && record->second.completed;
}

// --- accidents

void Site::kill_console() {
  if (!console_->running()) return;
  console_->kill();
  const auto pause = static_cast<std::int64_t>(draws_.below(calm ? 500 : 6'000)) * kMillisecond;
  world_.at(pause, [this] {
    if (!console_->running()) console_since_ = world_.now();
    console_->boot();
  });
}

void Site::start_later(Broker& broker) {
  const auto pause = static_cast<std::int64_t>(draws_.below(calm ? 500 : 10'000)) * kMillisecond;
  world_.at(pause, [&broker] { broker.process->boot(); });
}

void Site::hurt_broker(Random& draws, bool power) {
  Broker& broker = brokers_[draws.below(brokers_.size())];
  if (!broker.process->running()) return;
  broker.process->kill();
  if (power) broker.disk.power_loss();
  start_later(broker);
}

void Site::slow_broker(Random& draws) {
  Broker& broker = brokers_[draws.below(brokers_.size())];
  const auto ns = static_cast<std::int64_t>(draws.below(draws.chance(256) ? 20'000 : 2'000)) * kMillisecond;
  broker.process->process().stand_still(ns);
}

void Site::kill_api() {
  if (!api_.process().running()) return;
  api_.process().kill();
  world_.at(static_cast<std::int64_t>(draws_.below(9'000)) * kMillisecond, [this] { api_.start(); });
}

void Site::trouble_discovery() {
  if (calm) return;
  discovery_well_ = false;
  world_.at(static_cast<std::int64_t>(draws_.below(9'000)) * kMillisecond, [this] { discovery_well_ = true; });
}

void Site::heal() {
  api_.faults = {};
  api_.start();
  discovery_well_ = true;
  for (Broker& broker : brokers_) broker.process->boot();
  if (!console_->running()) console_since_ = world_.now();
  console_->boot();
}

}  // namespace rq::sim::desk
