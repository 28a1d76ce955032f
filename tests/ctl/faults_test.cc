// Commands that are killed, interrupted, cut off and resumed at random moments, while messages keep arriving.
#include <algorithm>

#include "sim/plants/planted.h"
#include "tests/ctl/cluster.h"

namespace rq::ctl::test {
namespace {

class Faults : public ThreeBrokers {
 protected:
  static constexpr int kRounds = 40;

  Faults() { tokens.admin = "the admin"; }
  void slow_down_a_clock() { brokers[2]->process().wall_offset_ns = -600 * kSecond; }

  // Runs a command with one fault at a random moment, and then repairs the cluster.
  Result run_disturbed(const std::string& line) {
    meanwhile = [this](sim::ProgramProcess& ctl, const Result&) {
      world.run_for(static_cast<std::int64_t>(random.below(4'000)) * 1'000);
      const std::uint64_t fault = random.below(6);
      sim::BrokerProcess& victim = *brokers[random.below(3)];
      if (fault == 0) ctl.kill();
      if (fault == 1) ctl.request_stop();
      if (fault == 2) victim.kill();
      if (fault == 3) world.partition(victim.process().name(), ctl.process().name());  // requests arrive, responses do not
      if (fault == 4) world.partition(ctl.process().name(), victim.process().name());  // requests arrive after the repair
      if (fault == 5) world.net().reset = 50;
    };
    const Result result = run(line);
    world.net().reset = 0;
    for (const auto& broker : brokers) restart(*broker);
    return result;
  }

  // The last command that resumes which was printed, without the program's name.
  static std::string resume_of(const Result& result) {
    const std::size_t at = result.err.rfind(": rustqueuectl ");
    return at == std::string::npos ? "" : result.err.substr(at + 15, result.err.find('\n', at) - at - 15);
  }
  std::size_t count(const std::string& listing, std::size_t broker, char body) {
    const std::string bodies = must(listing + " --all --raw --brokers " + address(broker));
    return static_cast<std::size_t>(std::ranges::count(bodies, body));
  }

  // `verb` takes the old messages ('o') out of `listing`. Returns the first violation.
  std::string resume_rounds(const std::string& verb, const std::string& listing, const std::string& suffix) {
    for (int round = 0; round < kRounds; ++round) {
      const std::string topic = "t" + std::to_string(round), target = " " + topic + " billing";
      create(topic);
      publish_everywhere(topic + suffix, 3, "o");
      world.run_for(kSecond);  // Where a time stands in for a tail, the last moment before the command is left alone.
      const Result first = run_disturbed(verb + target + " --yes" + by_address());
      const std::string resume = resume_of(first);
      publish_everywhere(topic + suffix, 2, "n");
      world.heal();
      const Result second = first.status != 0 && !resume.empty() ? run(resume) : Result{.status = 0, .out = "", .err = ""};
      if (second.status != 0) return "could not resume: " + second.err;
      for (std::size_t broker = 0; broker < 3; ++broker) {
        const std::size_t old = count(listing + target, broker, 'o');
        // A small redrive prints how to resume only when it ends without success, which SIGKILL does not let it do.
        const bool done = first.status == 0 || !resume.empty(), killed_redrive = !suffix.empty() && first.status == -1;
        if (!done && !killed_redrive && old != 3) return "changed something without printing how to resume";
        if (done && old != 0 && !has(second.err, address(broker) + ": its clock is ahead")) return "left old messages";
        if (count(listing + target, broker, 'n') != 2) return "took newer messages";
        if (!suffix.empty() && old + count("peek" + target, broker, 'o') < 3) return "lost dead letters";
      }
    }
    return {};
  }

  std::string publish_rounds() {
    for (int round = 0; round < kRounds; ++round) {
      const std::string topic = "t" + std::to_string(round);
      create(topic);
      input = "a\nb\nc\nd\ne\nf\ng\nh\n";
      read_bytes = 4;
      const Result result = run_disturbed("pub " + topic + " -o json" + by_address());
      world.heal();
      world.run_for(kSecond);
      const std::string stored = must("peek " + topic + " billing --raw");
      if (!std::string_view("a\nb\nc\nd\ne\nf\ng\nh\n").starts_with(stored)) return "duplicated or skipped a message";
      if (result.out.empty()) continue;
      const kube::Json report = boost::json::parse(result.out);
      const auto published = static_cast<std::size_t>(*kube::number_at(report, {"published"}));
      const auto in_doubt = static_cast<std::size_t>(*kube::number_at(report, {"in_doubt"}));
      if (lines_of(stored) < published || lines_of(stored) > published + in_doubt) return "miscounted";
      if (result.status == 0 && published != 8) return "succeeded too early";
    }
    return {};
  }

  Random random = world.random("faults");
  sim::Planted bugs;
};

TEST_F(Faults, AResumedEmptyRemovesEverythingOlderAndNothingNewer) { EXPECT_EQ(resume_rounds("channel empty", "peek", ""), ""); }

TEST_F(Faults, AResumedRedriveLosesNothingAndLeavesNewerLetters) {
  EXPECT_EQ(resume_rounds("dead-letters redrive", "dead-letters list", ".billing.DLQ"), "");
}

TEST_F(Faults, PublishNeverDuplicatesAndCountsTruly) { EXPECT_EQ(publish_rounds(), ""); }

TEST_F(Faults, AResumeWithoutTailsIsCaught) {
  bugs.set({"ctl_resume_forgets_tails"});
  EXPECT_EQ(resume_rounds("channel empty", "peek", ""), "took newer messages");
}

TEST_F(Faults, AResumedEmptyRemovesNothingNewerFromABrokerWithASlowClock) {
  slow_down_a_clock();
  EXPECT_EQ(resume_rounds("channel empty", "peek", ""), "");
}

TEST_F(Faults, AResumeThatTrustsTheClocksIsCaught) {
  slow_down_a_clock();
  bugs.set({"ctl_resume_trusts_the_clocks"});
  EXPECT_EQ(resume_rounds("channel empty", "peek", ""), "took newer messages");
}

TEST_F(Faults, ASilentlySkippedOwnerIsCaught) {
  bugs.set({"ctl_skips_silent_owner"});
  EXPECT_EQ(resume_rounds("channel empty", "peek", ""), "left old messages");
}

TEST_F(Faults, ARepeatedAmbiguousPublishIsCaught) {
  bugs.set({"ctl_repeats_ambiguous_publish"});
  EXPECT_EQ(publish_rounds(), "duplicated or skipped a message");
}

}  // namespace
}  // namespace rq::ctl::test
