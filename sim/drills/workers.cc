// Workers that pull over HTTP.
#include <set>

#include "sim/drills/broker_scene.h"
#include "sim/drills/proxy_scene.h"
#include "sim/drills/pulling.h"

namespace rq::sim::drills {

// A scale-down ends only when its Broker is empty, and that Broker takes no publishes any more.
void workers_empty_a_draining_broker(ProxyScene& s) {
  s.add_brokers(s.draw(2, 3));
  for (ProxyScene::Node& node : s.nodes) node.process.config.queue.http_consumers = true;
  s.start();
  ProxyScene::Node& leaver = s.nodes[0];
  std::set<std::string> backlog;
  for (Number left = s.draw(1, 10); left > 0; --left)
    s.must(leaver.name, "POST", "/pub?topic=t", *backlog.insert(s.body()).first);
  s.must(leaver.name, "POST", "/channel/create?topic=t&channel=c");
  s.ail(leaver, Ailment::draining);
  s.refresh();
  s.pass(s.one_of({0, 4'000}));
  while (!backlog.empty()) {
    const HttpReply job = s.replies(s.post("/v1/receive?topic=t&channel=c&wait=1000", ""), 200, "");
    s.expect(backlog.erase(job.body) == 1, "each job of the backlog once");
    s.must("proxy", "POST", "/v1/finish?topic=t&channel=c&receipt=" + job.header("x-rustqueue-receipt"));
  }
  s.pass(kAtOnce);
  s.has(s.must(leaver.name, "GET", "/v1/drain"), R"("depth":0,"in_flight":0)", "a drain");
}

// The Broker stands still with a receive in its socket, for longer than the proxy waits for the response.
void a_paused_broker_costs_no_attempt(ProxyScene& s) {
  s.add_brokers(2);
  for (ProxyScene::Node& node : s.nodes) node.process.config.queue.http_consumers = true;
  s.start();
  ProxyScene::Node& node = s.nodes[0];
  Worker worker(s, "proxy");
  Number left = s.draw(1, 4);
  for (Number i = 0; i <= left; ++i) s.must(node.name, "POST", "/pub?topic=t", s.body());
  worker.send("finish", worker.receive(0, "&wait=1000"));
  const Number pause = s.draw(1'500, 20'000), end = s.now() + pause + 15'000;
  s.freeze(node, pause);
  while (left > 0 && s.now() < end) {
    const Jobs jobs = worker.receive(s.draw(0, 4), "&wait=5000");
    for (const PulledJob& job : jobs) s.equal(job.attempts, 1, "attempts");
    worker.send("finish", jobs);
    left -= std::ssize(jobs);
  }
  s.equal(left, 0, "jobs that are still missing");
}

// An old cluster has pulling off, and the empty volume of an added Broker turns it on.
void a_new_broker_does_not_open_an_old_cluster(ProxyScene& s) {
  s.add_brokers(s.draw(2, 3));
  ProxyScene::Node &added = s.nodes[s.coin() ? 0 : 1], &old = s.other(added);
  for (ProxyScene::Node& node : s.nodes) node.process.config.queue.http_consumers = &node != &old;
  s.start();
  for (Number left = 2; left > 0; --left) s.must(added.name, "POST", "/pub?topic=t", s.body());
  const Jobs held = Worker(s, added.name).receive(0, "&wait=1000");
  s.equal(std::ssize(held), 1, "jobs straight from the added Broker");
  s.freeze(old, s.one_of({1, 300}));
  for (Number left = s.draw(1, 4); left > 0; --left) {
    s.replies(s.post("/v1/receive?topic=t&channel=c", ""), 403, "queue.http_consumers", 0, 300 + kAtOnce);
    s.pass(s.one_of({0, 1'500}));
  }
  Worker worker(s, "proxy");
  worker.send("finish", held);
  s.ail(old, Ailment::dead);
  s.pass(1'000);
  if (s.coin()) {
    old.process.config.queue.http_consumers = true;
    s.cure(old, Ailment::dead);
  }
  const Jobs rest = worker.receive(0, "&wait=1000");
  s.equal(std::ssize(rest), 1, "jobs once no running Broker has pulling off");
  s.equal(rest[0].attempts, 1, "attempts");
  worker.send("finish", rest);
}

// The bodies come from the disk after the restart, so the first worker has left before its batch could be sent.
void batches_keep_their_limits(BrokerScene& s) {
  constexpr Number kBytesMax = PulledJobs::kBatchBytesMax;
  s.config.queue.http_consumers = true;
  s.start();
  s.post("/topic/create?topic=t");
  s.post("/channel/create?topic=t&channel=c");
  Number left = 0;
  for (Number publishes = s.draw(1, 5); publishes > 0; --publishes) {
    const Number bytes = s.one_of({20, 20, 3'000, kBytesMax / 2, kBytesMax / 2 + 1, kBytesMax, kBytesMax + 1});
    const Number count = s.draw(1, bytes > 3'000 ? 2 : 120);
    s.publish(count, bytes);
    left += count;
  }
  s.end(Ending::stop);
  s.start();
  s.fix_latency(20'000);
  Client& leaver = s.request("broker", "POST", "/v1/receive?topic=t&channel=c&max=100");
  s.pass(s.draw(1, 15));
  leaver.close();
  s.pass(s.one_of({0, 200}));
  s.fix_latency(200);
  Worker worker(s, "broker");
  while (left > 0) {
    const Jobs jobs = worker.receive(s.one_of({7, 50, 100}), "&wait=1000");
    s.between(std::ssize(jobs), 1, left, "jobs");
    for (const PulledJob& job : jobs) s.equal(job.attempts, 1, "attempts");
    worker.send("finish", jobs);
    left -= std::ssize(jobs);
  }
}

// The Broker stands still, so it finds the close right behind the receive, and the repeated finish beside the first.
void requests_that_queue_up_cost_no_attempt(BrokerScene& s) {
  s.config.queue.http_consumers = true;
  s.start();
  s.publish(s.draw(1, 5));
  Worker worker(s, "broker");
  const Jobs jobs = worker.receive(1, "&wait=1000");
  s.equal(std::ssize(jobs), 1, "jobs");
  s.publish(1);
  Client &leaver = s.dial("broker:4151", ""), &first = s.dial("broker:4151", ""), &second = s.dial("broker:4151", "");
  s.pass(20);
  s.process.process().stand_still(kSecond);
  leaver.send(http_request("POST", s.coin() ? "/v1/receive?topic=t&channel=c" : "/v1/receive?topic=t&channel=c&max=5", "", {}));
  for (Client* client : {&first, &second}) {
    s.pass(10);
    client->send(http_request("POST", "/v1/finish?topic=t&channel=c&receipt=" + jobs[0].receipt, "", {}));
  }
  leaver.shutdown_write();
  s.replies(first, 200, "OK", 0, 1'000 + kAtOnce);
  s.replies(second, 410, R"("reason":"answered")");
  const Jobs rest = worker.receive(100);
  s.expect(!rest.empty(), "the jobs that were never sent");
  for (const PulledJob& job : rest) s.equal(job.attempts, 1, "attempts");
  worker.send("finish", rest);
}

}  // namespace rq::sim::drills
