// Seeds of Brokers that are written to, killed and started again while somebody looks at the Console. An oracle that knows every
// acknowledged message and every life of a Broker judges each snapshot; planted bugs show that it bites.
#include "sim/plants/planted.h"
#include "tests/console/stage.h"
#include "tests/support/findings.h"

namespace rq::console {
namespace {

class Seeds : public Stage {
 protected:
  // What is wrong with the snapshots of this seed; empty: nothing.
  std::string judge(std::uint64_t seed, std::set<std::string> plants) {
    brokers.clear();
    process.reset();
    options = {};
    written_ = {};
    begin(3, seed);
    const sim::Planted bugs(std::move(plants));
    options.refresh_ns = 6 * kSecond;
    boot();
    Random draws(seed);
    std::vector<std::uint64_t> acknowledged(3, 0);
    std::vector<Instant> since(3);  // when each last came or went
    std::string wrong;
    for (int step = 0; step < 12 && wrong.empty(); ++step) {
      const std::size_t broker = draws.below(3);
      if (!brokers[broker]->running()) {
        brokers[broker]->boot();
        since[broker] = world->now();
      } else if (draws.chance(300)) {
        brokers[broker]->kill();
        since[broker] = world->now();
      } else if (brokers[broker]->serving()) {
        const std::size_t count = draws.between(1, 4);
        publish(broker, "orders", count);
        acknowledged[broker] += count;
        written_ = world->now();
      }
      world->run_for(static_cast<std::int64_t>(draws.between(1, 12)) * kSecond);
      wrong = defect_of(acknowledged, since);
    }
    world->run_for(10 * kSecond);
    if (wrong.empty()) wrong = defect_of(acknowledged, since);
    process.reset();
    brokers.clear();
    return wrong;
  }

 private:
  // Behind kSettled without a change a Broker's figures are exact; before, they are between nothing and all.
  static constexpr std::int64_t kSettled = 9 * kSecond;
  std::string defect_of(const std::vector<std::uint64_t>& acknowledged, const std::vector<Instant>& since) {
    const kube::Json now = snapshot();
    std::uint64_t least = 0, most = 0;
    bool steady = true;
    for (std::size_t i = 0; i < brokers.size(); ++i) {
      const kube::Json& row = kube::list_at(now, {"brokers"})[i];
      const bool seen = kube::find(row, {"observation"})->is_object(), settled = world->now() - since[i] > kSettled;
      steady = steady && settled;
      if (settled && seen != brokers[i]->running()) return std::string(kube::text_at(row, {"name"})) + " is not as it is shown";
      if (seen) most += acknowledged[i];
      if (settled && seen && world->now() - written_ > kSettled) least += acknowledged[i];
    }
    const auto& topics = kube::list_at(now, {"topics"});
    const auto stored =
        topics.empty() ? 0 : static_cast<std::uint64_t>(kube::number_at(topics[0], {"stored_messages"}).value_or(0));
    if (stored > most) return "more is shown than Brokers that answer have";
    if (stored < least) return "less is shown than is stored";
    bool all = true;
    for (const auto& broker : brokers) all = all && broker->running();
    return steady && all != kube::flag_at(now, {"complete"}) ? "complete is wrong" : "";
  }
  Instant written_{};  // the latest time
};

TEST_F(Seeds, EverySnapshotIsWhatBrokersHave) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) ASSERT_EQ(judge(seed, {}), "") << "seed " << seed;
}

TEST_F(Seeds, PlantedBugsAreFound) {
  const auto with = [&](const char* bug) { return [&, bug](std::uint64_t seed) { return judge(seed, {bug}); }; };
  EXPECT_TRUE(some_seed_finds("less is shown", 40, with("trust_old_catalogs")));
  EXPECT_TRUE(some_seed_finds("more is shown", 40, with("count_the_silent")));
}

}  // namespace
}  // namespace rq::console
