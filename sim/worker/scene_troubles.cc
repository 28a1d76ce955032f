// What is done to the function, the Brokers and the worker. Each trouble enters the record, which is the only source of excuses.
#include <fmt/format.h>

#include <utility>

#include "core/users/users.h"
#include "io/sim/recorder.h"
#include "sim/worker/scene.h"

namespace rq::sim::worker {

void Scene::schedule_troubles() {
  now_and_then(plan_.restart_ms, &Scene::restart_function);
  now_and_then(plan_.fault_ms, &Scene::harm_broker);
  now_and_then(plan_.stop_ms, &Scene::stop_worker);
  now_and_then(plan_.headers_ms, &Scene::edit_headers);
  now_and_then(plan_.secret_ms, &Scene::rotate_secret);
  if (plan_.outage_s == 0) return;
  const std::int64_t early_ns = up_to(std::min(10 * kSecond, plan_.jobs * plan_.job_ns() / plan_.parallel));
  world.at(plan_.outage_at_s > 0 ? plan_.outage_at_s * kSecond : early_ns, [this] {
    constexpr int kStatuses[] = {0, 429, 502, 503};
    const int status = kStatuses[up_to(3)];
    if (status == 0 && !function_.process().running()) return;
    record.outage = {world.now(), world.now() + plan_.outage_s * kSecond};
    record.outage_listens = status != 0;
    status == 0 ? function_.go_down(plan_.outage_s * kSecond) : function_.refuse_all(status, plan_.outage_s * kSecond);
  });
}

void Scene::now_and_then(std::int64_t mean_ms, void (Scene::*action)()) {
  if (mean_ms == 0) return;
  world.at(up_to(2 * mean_ms) * kMillisecond, [this, mean_ms, action] {
    if (world.now() >= record.healed) return;
    (this->*action)();
    now_and_then(mean_ms, action);
  });
}

void Scene::restart_function() { function_.go_down(up_to(3 * kSecond)); }

void Scene::stop_worker() {
  if (!worker_.running()) return;
  if (record.stops.empty() || record.stops.back().to != Instant::never()) record.stops.push_back({world.now(), Instant::never()});
  world.recorder().fault("the worker gets SIGTERM");
  worker_.request_stop();
}

// The header gets a new value or goes, or the file becomes unusable after the worker has had time to read the last one.
void Scene::edit_headers() {
  const std::int64_t kind = up_to(record.headers.back().first + 5 * kSecond < world.now() ? 4 : 2);
  const std::string value = kind < 2 ? std::to_string(record.headers.size()) : "none";
  const std::string texts[] = {"X-Edit: " + value, "X-Edit: " + value + "\r\n", "X-Other: 1\n", "", "no header\n"};
  world.recorder().fault("the header file is edited");
  worker_.process().disk().put("headers", texts[kind]);
  if (kind <= 2) record.headers.emplace_back(world.now(), value);
}

std::string Scene::users_text(std::int64_t first_secret, std::int64_t last_secret) {
  users::User user{
      .name = "worker", .tokens = {users::digest_of("admin")}, .publish = {"jobs"}, .subscribe = {"jobs/work"}, .admin = true};
  for (std::int64_t number = first_secret; number <= last_secret; ++number)
    user.secrets.push_back(users::digest_of(secret(number)));
  return users::file_text({user});
}

// The Brokers learn the new secret, the worker's file gets it, and the removal of the old one ends the worker's connections.
void Scene::rotate_secret() {
  constexpr std::int64_t kReloadNs = 5 * kSecond;
  if (std::exchange(rotating_, true)) return;
  for (BrokerProcess& broker : brokers_) broker.process().disk().put("users", users_text(secrets_, secrets_ + 1));
  world.at(kReloadNs, [this] {
    world.recorder().fault("the worker's old secret is revoked");
    worker_.process().disk().put("secret", secret(++secrets_));
    for (BrokerProcess& broker : brokers_) broker.process().disk().put("users", users_text(secrets_, secrets_));
    for (std::vector<Span>& spans : record.disturbed) spans.push_back({world.now(), world.now() + kReloadNs});
    rotating_ = false;
  });
}

void Scene::harm_broker() {
  const auto victim = static_cast<std::size_t>(up_to(plan_.brokers - 1));
  BrokerProcess& broker = brokers_[victim];
  const std::int64_t kind = up_to(3);
  const std::int64_t lasts_ns = up_to(kind == 0 ? 90 * kSecond : 5 * kSecond);
  record.disturbed[victim].push_back({world.now(), world.now() + lasts_ns});
  if (kind <= 1) {
    world.partition("worker", broker.process().name());
    if (up_to(1) == 0) world.partition(broker.process().name(), "worker");
    return world.at(lasts_ns, [this] { world.heal(); });
  }
  broker.kill();
  if (kind == 2) broker.process().disk().power_loss();
  world.at(lasts_ns, [&broker] { broker.boot(); });
}

// A command may fail, because its target is gone or a Broker is down.
void Scene::administer() {
  using enum ctl::Action;
  constexpr ctl::Action kActions[] = {pause,     unpause,         unpause,       empty,        remove,      rewind,
                                      configure, letters_redrive, letters_purge, letters_move, drain_begin, drain_end};
  ctl::Command command = command_for(kActions[up_to(std::ssize(kActions) - 1)]);
  const ctl::Action action = command.action;
  const auto victim = static_cast<std::size_t>(up_to(plan_.brokers - 1));
  if (action == configure || (action >= pause && action <= remove && up_to(2) == 0)) command.channel.clear();
  if (action == configure) command.policy = up_to(1) == 0 ? DeliveryPolicy{} : DeliveryPolicy{true, 2};
  if (action == rewind) command.since = ctl::Since{};
  if (action == drain_begin || action == drain_end)
    command.broker = command.brokers[victim], command.freeze = action == drain_begin;
  if (action == letters_move) {
    const std::string held = ask(victim, "GET", "/v1/peek?topic=jobs&channel=work&limit=1").body;
    const std::size_t id = held.find("\"id\":\"");
    if (id == std::string::npos) return;
    command.id = held.substr(id + 6, 16);
  }
  record.has_ttl = record.has_ttl || (command.policy && command.policy->ttl_discard);
  if (record.has_ttl || action == empty || action == remove || action == letters_purge)
    for (Job& job : record.jobs) job.discardable = job.acknowledged;
  const Instant began = world.now();
  world.recorder().fault("administrator: " + run_ctl(std::move(command)));
  if (record.has_ttl || (action >= empty && action <= letters_move))
    for (std::vector<Span>& spans : record.disturbed) spans.push_back({began, world.now()});
}

void Scene::undo_administration() {
  for (std::size_t broker = 0; broker < brokers_.size(); ++broker) {
    ctl::Command command = command_for(ctl::Action::drain_end);
    command.broker = command.brokers[broker];
    run_ctl(std::move(command));
    for (const char* route : {"/topic/create", "/channel/create", "/topic/unpause", "/channel/unpause"})
      ask(broker, "POST", fmt::format("{}?topic=jobs&channel=work", route));
  }
}

}  // namespace rq::sim::worker
