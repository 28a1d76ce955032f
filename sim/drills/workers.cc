// Workers that pull over HTTP.
#include <set>

#include "sim/drills/proxy_scene.h"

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

}  // namespace rq::sim::drills
