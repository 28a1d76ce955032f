#include "sim/cluster/clients.h"

#include <algorithm>
#include <type_traits>

#include "sim/cluster/crowd.h"
#include "sim/cluster/intruder.h"
#include "sim/cluster/kodo_actors.h"
#include "sim/cluster/py_producer.h"
#include "sim/cluster/worker.h"

namespace rq::sim::cluster {

template <class Client, class... Args>
Client* Clients::add(const std::string& name, Args... args) {
  Process& process = stage_.world.make_process(name, disk_, [this, args...](io::Host& host, io::Turn&) {
    return std::unique_ptr<io::Shard, void (*)(io::Shard*)>(new Client(stage_, host, args...),
                                                            [](io::Shard* shard) { delete static_cast<Client*>(shard); });
  });
  process.start();
  process.poke();
  if (name.starts_with("intruder")) intruders_.push_back(&process);
  if (std::is_same_v<Client, PullWorker>) workers_.push_back(&process);
  if (std::is_same_v<Client, Crowd>) crowd_ = &process;
  return static_cast<Client*>(process.shard());
}

void Clients::begin() {
  const Plan& plan = stage_.plan;
  const auto count = [](std::int64_t value) { return static_cast<std::uint64_t>(value); };
  std::uint32_t number = 0;
  using Style = NsqPublisher::Style;
  const auto add_nsq = [&](const char* kind, Style style) {
    serial_.push_back({kind, add<NsqPublisher>("producer-" + std::to_string(number), number, style), style == Style::tunnelled});
    ++number;
  };
  for (std::uint64_t i = 0; i < count(plan.nsq_producers); ++i) add_nsq("a plain producer", Style::lasting);
  if (plan.bystanders > 0 && plan.nsq_producers > 1) {
    add_nsq("a producer with short connections", Style::brief);
    for (int i = 0; i < 2; ++i) add_nsq("a producer in a tunnel", Style::tunnelled);
  }
  for (std::uint64_t i = 0; i < count(plan.http_producers); ++i, ++number)
    serial_.push_back({"an HTTP producer", add<HttpPublisher>("producer-" + std::to_string(number), number)});
  for (const Serial& each : serial_) publishers_.push_back(each.publisher);
  const std::string lookupd = discovery_name(0) + ":4161";
  for (std::uint64_t i = 0; i < count(plan.steady_producers); ++i, ++number) {
    const std::string name = "producer-" + std::to_string(number);
    const KodoClient::Settings kodo{.client_id = "kodo" + std::to_string(number), .lookupd = lookupd, .map_ports = true};
    publishers_.push_back(plan.kodo > 0 ? static_cast<Workload*>(add<KodoPublisher>(name, kodo))
                                        : add<SteadyProducer>(name, number));
  }
  for (std::uint64_t i = 0; i < count(plan.py_producers); ++i, ++number)
    publishers_.push_back(add<PyProducer>("producer-" + std::to_string(number), number));
  if (plan.cancel_ms > 0 && plan.kodo == 0 && plan.bystanders == 0) canceller_ = std::make_unique<Canceller>(stage_, disk_);
  if (const std::uint64_t stays = plan.rehome_ms > 0 ? 1 : 0; stays < count(plan.homes) && plan.bystanders == 0)
    namer_ = std::make_unique<Namer>(stage_, disk_, topic_name(stays));
  if (plan.kodo > 0) add<KodoMonitor>("kodo-monitor", lookupd);
  for (std::uint64_t t = 0; t < count(plan.topics); ++t) {
    for (std::uint64_t c = 0; c < count(plan.channels); ++c) {
      stage_.account.add_channel(topic_name(t), channel_name(c));
      for (std::uint64_t i = 0; i < count(plan.consumers); ++i)
        add<Follower>("consumer-" + std::to_string(t) + "-" + std::to_string(c) + "-" + std::to_string(i), topic_name(t),
                      channel_name(c), &stage_.credentials);
    }
  }
  if (plan.workers > 0) stage_.account.add_channel(topic_name(0), "pulled");
  for (std::uint64_t i = 0; i < count(plan.workers); ++i)
    add<PullWorker>("worker-" + std::to_string(i), PullWorker::Role{topic_name(0), "pulled", &pulls_, plan.job_ms * kMillisecond,
                                                                    nullptr, plan.pull_max, plan.uses_https(i)});
  if (plan.crowd > 0) add<Crowd>("crowd");
  if (plan.auth == 0) return;
  for (const Credentials* credentials : {&stage_.leaver, &stage_.stranger}) {
    const std::string name = "intruder-" + std::to_string(number++);
    add<Intruder>(name, name, credentials);
    // An auth server's outages delay the end of a subscription, so drills/grants.cc judges that.
    if (plan.auth == 2 || credentials->void_by_now)
      add<Follower>(name + "-reads", topic_name(0), name + "#ephemeral", credentials);
    if (plan.workers > 0)
      add<PullWorker>(name + "-pulls", PullWorker::Role{topic_name(0), "pulled", &pulls_, plan.job_ms * kMillisecond, credentials,
                                                        plan.pull_max, plan.uses_https(number)});
  }
}

void Clients::dismiss_intruders() {
  for (Process* intruder : intruders_) intruder->kill();
}

void Clients::dismiss_workers() {
  for (Process* worker : workers_) worker->kill();
}

void Clients::dismiss_crowd() {
  if (crowd_ != nullptr) crowd_->kill();
}

bool Clients::idle() const {
  if ((canceller_ && !canceller_->idle()) || (namer_ && !namer_->idle())) return false;
  return std::ranges::all_of(publishers_, [](const Workload* publisher) { return publisher->idle(); });
}

}  // namespace rq::sim::cluster
