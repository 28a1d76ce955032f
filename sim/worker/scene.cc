#include "sim/worker/scene.h"

#include <fmt/format.h>

#include <boost/json/parse.hpp>
#include <optional>
#include <utility>

#include "core/base/base64.h"
#include "core/console/clients.h"
#include "io/sim/recorder.h"
#include "sim/worker/command_line.h"

namespace rq::sim::worker {
namespace {

kube::Json document_of(const std::string& text) {
  boost::system::error_code error;
  return boost::json::parse(text, error);
}

kube::Json channel_in(const std::string& stats) {
  const kube::Json document = document_of(stats);
  for (const kube::Json& topic : kube::list_at(document, {"topics"}))
    for (const kube::Json& channel : kube::list_at(topic, {"channels"})) return channel;
  return {};
}

ctl::Ctl& ctl_of(ProgramProcess& process) { return static_cast<ctl::Ctl&>(process.program()); }

}  // namespace

Scene::Scene(std::uint64_t seed, const Plan& plan, bool trace)
    : world(seed, {.trace = trace}),
      plan_(plan),
      random_(world.random("scene")),
      function_(world, plan_, record),
      caller_(world, world.make_disk("caller"), "caller"),
      worker_(world, "worker", world.make_disk("worker"),
              [this](io::Host& host, io::Turn&) {
                return std::make_unique<ctl::Ctl>(equip_worker(host), kube::Config{}, command_for(ctl::Action::consume));
              }),
      shell_(world, "shell", world.make_disk("shell"),
             [this](io::Host& host, io::Turn&) { return std::make_unique<ctl::Ctl>(host, kube::Config{}, shell_command_); }) {
  shell_.after_turn = [this](Now) { shell_output_ += ctl_of(shell_).terminal().take_output(); };
  worker_.after_turn = [this](Now) { serve_worker(); };
  worker_.on_end = [this](const io::End& end) {
    if (plan_.count > 0) {
      record.stops.push_back({world.now(), world.now()});
      const auto done = std::ranges::count_if(record.jobs, [](const Job& job) { return job.had(Run::End::done); });
      if (done != std::ssize(record.stops) * plan_.count || end.status != 0)
        record.object(fmt::format("K17: worker {} ends with {} after {} jobs in all", record.stops.size(), end.status, done));
    }
    if (record.stops.empty()) return record.object("K1: the worker has ended: " + end.reason);
    record.stops.back().to = world.now();
    world.at(kSecond, [this] { worker_.boot(); });
  };
  function_.on_exit = [this](ctl::Terminal::Exit exit) {
    ctl_of(worker_).terminal().exited(std::move(exit));
    worker_.process().poke();
  };
}

void Scene::play() {
  set_up();
  draw_jobs();
  record.began = world.now();
  publish_due();
  worker_.boot();
  world.run_for(20 * kMillisecond);
  schedule_troubles();
  const auto is_over = [](const Job& job) { return job.bad || job.had(Run::End::done); };
  const std::int64_t trouble_ns = plan_.trouble_s * kSecond;
  const Instant end = world.now() + (plan_.twin > 0 ? 2 : 1) * trouble_ns;
  Instant diagnosis_at = world.now() + up_to(std::min(trouble_ns, plan_.jobs * plan_.job_ns() / plan_.parallel));
  Instant command_at = plan_.admin_ms > 0 ? world.now() : Instant::never(), look_at = world.now(), flight_at = look_at;
  while (world.now() < end && record.failure.empty() && !std::ranges::all_of(record.jobs, is_over)) {
    world.run_for((plan_.gap_ms > 0 ? plan_.gap_ms : 500) * kMillisecond);
    publish_due();
    if (world.now() >= look_at) look_at_ready(), look_at = world.now() + 15 * kSecond;
    if (world.now() >= flight_at) look_at_flight(), flight_at = world.now() + 3 * kSecond + plan_.outage_s * kSecond / 200;
    if (world.now() >= diagnosis_at) diagnose(), diagnosis_at = world.now() + 40 * kSecond;
    if (world.now() >= command_at) administer(), command_at = world.now() + up_to(2 * plan_.admin_ms) * kMillisecond;
  }
  record.healed = world.now();
  world.heal();
  world.run_until([this] { return std::ranges::all_of(brokers_, &BrokerProcess::serving); }, 60 * kSecond);
  if (plan_.admin_ms > 0) undo_administration();
  drain();
  read_letters();
  if (plan_.count > 0 && std::ssize(record.stops) < (static_cast<std::int64_t>(published_) - 1) / plan_.count)
    record.object("K17: a worker outlives its --count");
}

void Scene::set_up() {
  world.net().fragment = plan_.jobs < 100;
  for (std::int64_t i = 0; i < plan_.brokers; ++i) {
    const std::string name = fmt::format("broker-{}", i);
    broker::Config config = image_config();
    config.node.id = static_cast<decltype(config.node.id)>(i + 1);
    config.node.broadcast_address = name;
    config.storage.min_free_bytes = 0;
    config.storage.feature_level = static_cast<decltype(config.storage.feature_level)>(plan_.level);
    config.storage.journal_bytes = 256 << 10;
    config.limits.connection_delivery_inflight_bytes = 100 << 20;
    config.limits.max_rdy_count = static_cast<std::uint64_t>(plan_.rdy_max);
    config.queue.unsynced_finishes = static_cast<std::uint64_t>(plan_.unsynced_finishes);
    if (plan_.deliveries > 0) config.queue.max_delivery_attempts = static_cast<std::uint64_t>(plan_.deliveries) + 1;
    if (plan_.lease_s > 0)
      config.queue.message_timeout_ms = config.queue.max_message_timeout_ms = static_cast<std::uint64_t>(plan_.lease_s) * 1'000;
    config.security.admin_token_file = "token";  // Without one, a Broker shows no bodies.
    SimDisk& disk = world.make_disk(name);
    disk.put("token", "admin");
    if (plan_.secret_ms > 0) config.security.users_file = "users";
    if (plan_.secret_ms > 0) disk.put("users", users_text(0, 0));
    BrokerProcess& broker = brokers_.emplace_back(world, name, disk, config);
    world.name(name, {name});
    broker.boot();
    RQ_CHECK(world.run_until([&] { return broker.serving(); }, 10 * kSecond));
    for (const char* kind : {"topic", "channel"})
      RQ_CHECK(ask(brokers_.size() - 1, "POST", fmt::format("/{}/create?topic=jobs&channel=work", kind)).status == 200);
  }
  worker_.process().disk().put("secret", secret(0));
  worker_.process().disk().put("headers", "X-Edit: 0\n");
  // Each free place goes from Broker to Broker ten times a second, which takes about 35 turns.
  world.recorder().activity("worker").polling_turns = 100 * plan_.parallel;
  world.name("function", {"function"});
  record.disturbed.resize(brokers_.size());
}

// Each block of jobs has one burst of bad ones.
void Scene::draw_jobs() {
  record.jobs.resize(static_cast<std::size_t>(plan_.jobs));
  const std::int64_t block = plan_.bad_every * plan_.burst;
  for (std::int64_t number = 0, first_bad = 0; number < plan_.jobs; ++number) {
    if (number % block == 0) first_bad = number + up_to(std::min(block, std::max(plan_.jobs, plan_.burst)) - plan_.burst);
    Job& job = record.jobs[static_cast<std::size_t>(number)];
    job.broker = static_cast<std::size_t>(plan_.skewed > 0 ? 0 : number % plan_.brokers);
    const auto within = [&](std::int64_t first, std::int64_t count) { return number >= first && number < first + count; };
    job.bad = plan_.bad > 0 && (plan_.row > 0 ? within(plan_.row_at, plan_.row) : within(first_bad, plan_.burst));
  }
}

ctl::Command Scene::command_for(ctl::Action action) const {
  ctl::Command command{
      .action = action, .format = ctl::Format::json, .route = ctl::Route::direct, .tokens = {"admin"}, .yes = true};
  for (const BrokerProcess& broker : brokers_) command.brokers.push_back(broker.config.node.broadcast_address + ":4151");
  if (ctl::names_topic(action)) command.argument = "jobs", command.channel = "work";
  if (action != ctl::Action::consume) return command;
  command.parallel = static_cast<std::uint64_t>(plan_.parallel);
  command.rate = plan_.worker_rate();
  command.timeout_ns = plan_.timeout_ns();
  command.reject = {plan_.command > 0 ? Plan::kRejectedExit : Plan::kRejected};
  if (plan_.command > 0) {
    command.program = {"work"};
  } else {
    command.post = {.url = http::parse_url("http://function/").value()};
    if (plan_.hold_s != Plan::kNoHold) command.post->hold_ns = plan_.hold_s * kSecond;
    if (plan_.headers_ms > 0) {
      command.post->content_type = "text/plain";
      command.post->header_file = "headers";
      if (const std::string& value = record.headers.back().second; value != "none") command.post->headers.add("X-Edit", value);
    }
  }
  command.backoff_ms = plan_.backoff_ms;
  if (plan_.count > 0) command.limit = static_cast<std::uint64_t>(plan_.count);
  if (plan_.skewed == 2) command.broker = command.brokers[0];
  if (plan_.secret_ms > 0) command.credentials = {.secret = secret(secrets_), .secret_file = "secret"};
  note_flags(command);
  return command;
}

io::Host& Scene::equip_worker(io::Host& host) {
  std::set<std::string> addresses;
  for (std::size_t broker = 0; broker < brokers_.size() && plan_.is_old(broker); ++broker)
    addresses.insert(brokers_[broker].config.node.broadcast_address + ":4150");
  network_ = std::make_unique<OldBrokers>(host, std::move(addresses));
  return network_->host;
}

void Scene::serve_worker() {
  ctl_of(worker_).check_invariants();
  RQ_CHECK(worker_.idle_turns < 100);
  if (network_->got_ret) record.object("K20: the worker sends RET to a Broker that doesn't know it");
  ctl::Terminal& terminal = ctl_of(worker_).terminal();
  for (const ctl::Terminal::Event& event : terminal.take_events()) world.note("worker: " + event.sentence);
  for (const ctl::Terminal::Run& run : terminal.take_runs()) function_.run_command(run);
  for (const std::uint64_t number : terminal.take_overdue()) function_.end_command(number);
}

std::string Scene::run_ctl(ctl::Command command) {
  shell_command_ = std::move(command);
  shell_.boot();
  RQ_CHECK(world.run_until([this] { return !shell_.running(); }, 3'600 * kSecond));
  return std::exchange(shell_output_, {});
}

HttpReply Scene::ask(std::size_t broker, std::string_view method, std::string_view target, std::string_view body) {
  std::optional<HttpReply> reply;
  caller_.ask(brokers_[broker].process().ip() + ":4151", http_request(method, target, body, {{"Authorization", "Bearer admin"}}),
              10 * kSecond, [&](const HttpReply& given) { reply = given; });
  RQ_CHECK(world.run_until([&] { return reply.has_value(); }, 60 * kSecond));
  return *reply;
}

void Scene::publish_due() {
  const std::size_t end = plan_.gap_ms > 0 ? std::min(published_ + 1, record.jobs.size()) : record.jobs.size();
  for (std::size_t broker = 0; broker < brokers_.size(); ++broker) {
    std::string lines;
    for (std::size_t job = published_; job < end; ++job)
      if (record.jobs[job].broker == broker) lines += fmt::format("{}\n", job);
    if (lines.empty() || ask(broker, "POST", "/mpub?topic=jobs", lines).status != 200) continue;
    for (std::size_t job = published_; job < end; ++job)
      if (Job& each = record.jobs[job]; each.broker == broker)
        each.acknowledged = true, each.published = world.now(), each.discardable = record.has_ttl;
  }
  published_ = end;
}

void Scene::drain() {
  const Instant limit = world.now() + 900 * kSecond + plan_.jobs * plan_.job_ns();
  for (std::size_t broker = 0; broker < brokers_.size() && record.failure.empty();) {
    const kube::Json channel = channel_in(stats_of(broker));
    const auto is_zero = [&](const char* count) { return kube::number_at(channel, {count}) == 0; };
    if (is_zero("depth") && is_zero("in_flight_count") && is_zero("deferred_count")) {
      ++broker;
    } else if (world.now() < limit) {
      world.run_for(kSecond + (world.now() - record.healed) / 4);
    } else {
      record.object(fmt::format("K1: Broker {} still has jobs long after the last trouble", broker));
    }
  }
}

void Scene::read_letters() {
  const kube::Json list = document_of(run_ctl(command_for(ctl::Action::letters_list)));
  for (const kube::Json& letter : kube::list_at(list, {"messages"})) {
    const std::string_view cause = kube::text_at(letter, {"cause"});
    record.jobs.at(std::stoul(std::string(kube::text_at(letter, {"body"})))).letter_cause = cause.empty() ? "unknown" : cause;
  }
}

// A Broker that is cut off keeps the last count that has reached it.
void Scene::look_at_ready() {
  const Instant since = world.now() + -100 * kMillisecond;
  for (std::size_t broker = 0; plan_.fault_ms == 0 && broker < brokers_.size() && function_.all_places_busy_since(since);
       ++broker) {
    const kube::Json channel = channel_in(stats_of(broker));
    for (const kube::Json& client : kube::list_at(channel, {"clients"}))
      if (kube::number_at(client, {"ready_count"}) > 0 && function_.all_places_busy_since(since))
        record.object("K5: a worker without a free place asks for a message");
  }
}

void Scene::look_at_flight() {
  const bool in_outage = world.now() >= record.outage.from && world.now() < record.outage.to;
  if (plan_.fault_ms > 0 || !(in_outage || (plan_.pace > 0 && plan_.undisturbed()))) return;
  for (std::size_t broker = 0; broker < brokers_.size(); ++broker) {
    const Instant asked = world.now();
    const kube::Json list = document_of(ask(broker, "GET", "/v1/peek?topic=jobs&channel=work&state=in_flight&limit=1000").body);
    for (const kube::Json& message : kube::list_at(list, {"messages"}))
      record.jobs.at(std::stoul(from_base64(kube::text_at(message, {"body_base64"})).value()))
          .sightings.push_back({asked, kube::number_at(message, {"attempts"}).value()});
  }
}

void Scene::diagnose() {
  if (!plan_.undisturbed() || plan_.row > 0) return;
  std::vector<console::StatsAnswer> answers;
  for (std::size_t broker = 0; broker < brokers_.size(); ++broker)
    answers.push_back({std::to_string(broker), Slice::copy_of(rq::bytes_of(stats_of(broker))), ""});
  const Instant asked = world.now();
  const std::int64_t now_ms = (WorldOptions{}.wall_start_ns + asked.ns) / kMillisecond;
  const kube::Json page = document_of(console::clients_json("jobs", "work", now_ms, 60, answers).json);
  const kube::Json report = document_of(run_ctl(command_for(ctl::Action::doctor)));
  RQ_CHECK(kube::find(report, {"findings"}) != nullptr);
  const auto is_recent = [&](const Run& run) {
    return run.end == Run::End::done && run.ended + kSecond < asked && asked < run.ended + 45 * kSecond;
  };
  if (std::ranges::none_of(record.jobs, [&](const Job& job) { return std::ranges::any_of(job.runs, is_recent); })) return;
  if (!record.stops.empty() && record.stops.back().to + 2 * kSecond > asked) return;  // It has reached its --count.
  const std::string_view why = kube::text_at(page, {"why"});
  if (why != "flowing" && why != "clients_busy" && why != "empty" && why != "only_deferred" &&
      (why != "rate_limited" || plan_.pace == 0))
    record.object(fmt::format("K6: the Console says {} of a worker that makes progress", why));
  for (const kube::Json& finding : kube::list_at(report, {"findings"})) {
    const std::string_view code = kube::text_at(finding, {"code"});
    if (kube::text_at(finding, {"channel"}) == "work" && code != "dead_letters" && code != "backlog_growing")
      record.object(
          fmt::format("K6: doctor says {} of a worker that makes progress: {}", code, kube::text_at(finding, {"detail"})));
  }
}

}  // namespace rq::sim::worker
