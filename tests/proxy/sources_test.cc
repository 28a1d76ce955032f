// The proxy behind one Service of two discovery replicas, which keep their connections open.
#include "core/proxy/sources.h"

#include "tests/proxy/front.h"

namespace rq::proxy {
namespace {

class Replica final : public sim::ScriptedServer {
 public:
  Replica(sim::World& world, const std::string& name) : ScriptedServer(world, world.make_disk(name), name, "0.0.0.0:4161") {
    start();
  }
  std::string response = sim::WebServer::document(
      R"({"revision":1,"producers":[{"broadcast_address":"b","tcp_port":1,"http_port":1,"node_id":1}]})");

 private:
  void on_bytes(Conversation& conversation, Instant) override {
    if (!conversation.input.ends_with("\r\n\r\n")) return;
    conversation.input.clear();
    conversation.say(response);
  }
};

struct SourcesShard final : io::Shard {
  explicit SourcesShard(io::Host& host) : sources(host, inventory, {*http::parse_url("http://discovery:4161")}) {}
  void expire(Now now) override { sources.expire(now); }
  void settle(Now now) override {
    sources.settle(now);
    if (sources.take_round()) inventory.end_round(now.mono);
  }
  Instant next_deadline() const override { return sources.next_deadline(); }
  Inventory inventory{1};
  Sources sources;
};

TEST(Sources, AfterA503TheServiceMayChooseAnotherReplica) {
  sim::World world(7, {});
  Replica first(world, "first"), second(world, "second");
  world.name("discovery", {"first"});
  sim::Process& process = world.make_process("proxy", world.make_disk("proxy"), test::making<SourcesShard>());
  process.start();
  process.poke();
  world.run_for(kSecond);
  const Inventory& inventory = static_cast<SourcesShard*>(process.shard())->inventory;
  first.response = sim::WebServer::status(503);
  world.name("discovery", {"second"});
  EXPECT_FALSE(world.run_until([&] { return inventory.publishers().empty(); }, 20 * kSecond));
}

}  // namespace
}  // namespace rq::proxy
