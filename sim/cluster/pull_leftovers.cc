#include "sim/cluster/pull_leftovers.h"

#include "sim/kit/client.h"
#include "sim/kit/http_text.h"

namespace rq::sim::cluster {
namespace {

// It is enough for a watch to end, a lease to run out, and the watcher to linger after both.
constexpr std::int64_t kLeftoversNs = 120 * kSecond;

std::string leftover(Members& members, Client& reader) {
  for (std::size_t i = 0; i < members.proxies().size(); ++i) {
    const proxy::Proxy* proxy = members.proxy(i);
    if (proxy != nullptr && proxy->forwarder().receives().size() > 0) return proxy_name(i) + " keeps a receive";
  }
  for (const Members::Broker& broker : members.brokers()) {
    reader.connect(broker.name + ":4151", http_request("GET", "/stats?format=json", "", {{"Connection", "close"}}));
    reader.wait_closed(1'000);
    if (reader.raw().find(R"("client_id":"http-)") != std::string::npos) return broker.name + " keeps a lease or a watcher";
  }
  return {};
}

}  // namespace

void expect_no_trace_of_workers(Stage& stage, Members& members) {
  Client reader(stage.world, stage.world.make_disk("leftovers"), "leftovers");
  const Instant end = stage.world.now() + kLeftoversNs;
  for (std::string found = leftover(members, reader); !found.empty(); found = leftover(members, reader)) {
    if (stage.world.now() > end) return stage.fail("PU4: the workers have gone, and " + found);
    stage.world.run_for(5 * kSecond);
  }
}

}  // namespace rq::sim::cluster
