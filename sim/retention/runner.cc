#include "sim/retention/runner.h"

#include "sim/kit/chaos.h"
#include "sim/retention/user.h"

namespace rq::sim::retention {

RunResult run_seed(std::uint64_t seed, const RunOptions& options) {
  const Random random(seed);
  RunResult result;
  Plan plan = options.plain ? Plan() : Plan::draw(random);
  if (!plan.apply(options.overrides, result.failure)) return result;
  result.plan = plan.text();
  SimChaos chaos(options.plants, random.split("chaos"), 20);
  WorldOptions world;
  world.trace = options.trace;
  BrokerHarness harness(seed, {}, world);
  harness.world().set_chaos(&chaos);
  harness.world().net().fragment = false;
  plan.configure(harness.config());
  User(plan, random.split("user"), harness, result).run();
  result.trace_hash = harness.world().trace_hash();
  result.events = harness.world().events();
  result.virtual_ns = harness.now().ns;
  return result;
}

const std::vector<Plant>& plants() {
  static const std::vector<Plant> all = {
      {"count_finished_messages", "finished messages behind a delayed one count against the limit",
       "level=3 limits=1 delays=20 history=1", 20},
      {"drop_too_much", "a drop leaves half of the limit", "limits=1", 20},
      {"drop_the_history_too", "a drop takes the history before it", "limits=1 history=1 rewinds=3", 20},
      {"overfill_with_old_messages", "rewinds and redrives fill a Topic that drops", "limits=1 redrives=3", 20},
      {"shorten_histories_at_once", "a slip in the topics file erases the history", "history=1 slips=1 edits=3 rewinds=3", 20},
      {"forget_histories_at_a_start", "a start forgets which history applied", "history=1 slips=1 edits=3 rewinds=3 restarts=3",
       30},
      {"release_all_history", "a small lack of space takes the whole history",
       "history=1 shortages=1 delays=0 limits=0 bootstrap_s=1 segment_bytes=1000 batch=4 provisional=0 channels=0 rewinds=0", 40},
      {"forget_redriven_copies", "a start forgets the Channel of redriven copies",
       "history=1 redrives=3 restarts=3 rewinds=3 channels=1", 20},
      {"leave_with_unrouted_messages", "a listener that leaves takes the messages that nobody has finished",
       "broadcasts=3 limits=0", 20},
      {"drop_before_a_ready_consumer", "an ephemeral queue overflows although its consumer is ready", "broadcasts=3 limits=0",
       20},
  };
  return all;
}

}  // namespace rq::sim::retention
