// When the operator's Pod is ready.
#include "sim/kit/caller.h"
#include "tests/operator/whole.h"

namespace rq::op {
namespace {

class OperatorProbes : public Whole {
 protected:
  int probe(const std::string& name, std::string_view path) {
    std::optional<int> code;
    kubelet.ask(operators.at(name)->process().ip() + ":8080", sim::http_request("GET", path, "", {}), 5 * kSecond,
                [&](const sim::HttpReply& reply) { code = reply.status; });
    EXPECT_TRUE(world.run_until([&] { return code.has_value(); }, 10 * kSecond));
    return code.value_or(0);
  }
  sim::Caller kubelet{world, world.make_disk("prober"), "prober"};
};

TEST_F(OperatorProbes, it_is_ready_from_the_first_response_of_the_API_server) {
  start_operator("op-1");
  cut_off("op-1");
  world.run_for(60 * kSecond);
  EXPECT_EQ(probe("op-1", "/readyz"), 503);
  EXPECT_EQ(probe("op-1", "/healthz"), 200);
  world.heal();
  world.run_for(30 * kSecond);
  EXPECT_EQ(probe("op-1", "/readyz"), 200);
  cut_off("op-1");
  world.run_for(120 * kSecond);
  EXPECT_EQ(probe("op-1", "/readyz"), 200);
}

TEST_F(OperatorProbes, a_standby_is_ready_too) {
  start_operator("op-1");
  world.run_for(5 * kSecond);
  start_operator("op-2");
  world.run_for(2 * kSecond);
  EXPECT_TRUE(leads("op-1") && !leads("op-2"));
  EXPECT_EQ(probe("op-2", "/readyz"), 200);
}

}  // namespace
}  // namespace rq::op
