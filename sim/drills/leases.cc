// The leases of HTTP workers across clean stops.
#include <fmt/format.h>

#include "sim/drills/broker_scene.h"
#include "sim/drills/pulling.h"

namespace rq::sim::drills {
namespace {

constexpr Text kLeaseFile = "data/http-workers.leases";

// The stop waits for these leases until the grace period is over.
Jobs lease_jobs(BrokerScene& s, Worker& worker, Number count, Number lease_ms = 60'000) {
  s.config.queue.http_consumers = true;
  s.config.shutdown.grace_seconds = static_cast<std::uint64_t>(s.draw(1, 3));
  s.config.queue.bootstrap_retention_seconds = 60;
  s.vary_storage();
  s.start();
  s.post("/topic/create?topic=t");
  s.post("/channel/create?topic=t&channel=c");
  s.publish(count);
  Jobs jobs;
  while (std::ssize(jobs) < count) {
    const Jobs more = worker.receive(s.draw(0, count), fmt::format("&wait=0&lease={}", lease_ms));
    s.expect(!more.empty(), "a job that waits");
    jobs.insert(jobs.end(), more.begin(), more.end());
  }
  return jobs;
}

void finish_redelivered(BrokerScene& s, Worker& worker, Number count, Number attempts) {
  while (count > 0) {
    const Jobs jobs = worker.receive(100);
    s.between(std::ssize(jobs), 1, count, "jobs that come again");
    for (const PulledJob& job : jobs) s.equal(job.attempts, attempts, "attempts");
    worker.send("finish", jobs);
    count -= std::ssize(jobs);
  }
  s.expect(worker.receive(100).empty(), "no further job");
}

}  // namespace

void a_lease_survives_clean_stops(BrokerScene& s) {
  const bool is_last_attempt = s.coin();
  s.config.queue.max_delivery_attempts = is_last_attempt ? 2 : 16;
  Worker worker(s, "broker");
  Jobs jobs = lease_jobs(s, worker, s.draw(1, 6));
  for (Number stops = s.draw(1, 3); stops > 0; --stops) {
    s.end(Ending::stop);
    if (s.coin()) s.disk.power_loss();
    s.pass(s.one_of({0, 5'000, 600'000}));
    s.start();
    s.pass(s.draw(0, 3'000));
    s.expect(worker.receive(100).empty(), "no second delivery of a job in its lease");
    s.shows({{"dead_letter_messages_total", 0}, {"delivery_inflight_messages", std::ssize(jobs)}});
    if (s.coin()) worker.send("extend", jobs);
    if (jobs.size() == 1 || s.coin()) continue;
    worker.send("finish", {jobs.back()});
    jobs.pop_back();
  }
  const Number way = s.draw(0, is_last_attempt ? 1 : 2);
  worker.send(way == 0 ? "finish" : "requeue", jobs, "taken", way == 1 ? "&attempt=false" : "");
  worker.send("finish", jobs, "answered");
  finish_redelivered(s, worker, way == 0 ? 0 : std::ssize(jobs), way);
}

// Its clock stands still while the Broker is away. Each stop adds its grace period, and each start 30 s.
void a_restored_lease_ends_on_time(BrokerScene& s) {
  Worker worker(s, "broker");
  const Number lease = s.draw(5'000, 40'000);
  const Jobs jobs = lease_jobs(s, worker, 1, lease);
  Number end = s.now() + lease;
  for (Number stops = s.draw(1, 2); stops > 0; --stops) {
    s.pass(s.draw(0, 4'000));
    s.end(Ending::stop);
    const Number away = s.one_of({0, 100'000});
    s.pass(away);
    s.start();
    end += away + 30'000 + 1'000 * static_cast<Number>(s.config.shutdown.grace_seconds);
  }
  Jobs again;
  while (again.empty() && s.now() < end + kAtOnce) again = worker.receive(0, "");
  s.between(s.now(), end - kAtOnce, end + 2 * kAtOnce, "a time of the second delivery");
  s.expect(again.size() == 1 && again[0].attempts == 2, "the second attempt");
  worker.send("finish", jobs, "expired");
  worker.send("finish", again);
}

// A stale file is one that an earlier stop wrote, and that the run since then has not removed.
void a_bad_lease_file_causes_only_redelivery(BrokerScene& s) {
  Worker worker(s, "broker");
  Jobs jobs = lease_jobs(s, worker, s.draw(2, 6));
  s.end(Ending::stop);
  std::string file = s.disk.content(kLeaseFile);
  s.expect(!file.empty(), "a file of leases");
  const Number way = s.draw(0, 2);
  const auto at = static_cast<std::size_t>(s.draw(0, std::ssize(file) - 1));
  if (way == 0) file.resize(at);
  if (way == 1) file[at] = static_cast<char>(file[at] ^ (1 << s.draw(0, 7)));
  if (way == 2) {
    s.start();
    worker.send("finish", {jobs.back()});
    jobs.pop_back();
    s.end(Ending::stop);
  }
  s.disk.put(kLeaseFile, file);
  s.start();
  worker.send("finish", jobs, "unknown");
  s.equal(s.lines("broker lease_file_failed"), 1, "warnings");
  finish_redelivered(s, worker, std::ssize(jobs), 2);
}

}  // namespace rq::sim::drills
