// Scenarios for the RQ_SOMETIMES probes that plain seeds seldom reach. The stage `sim` fails on a probe that neither its seeds
// hit nor a row here names.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>

#include "core/base/probe.h"
#include "sim/broker/runner.h"
#include "tests/declared/keyed_broker.h"
#include "tests/sim/probe_scenarios.h"

namespace rq::sim {
namespace {

struct Row {
  const char* probe;
  const char* scenario;  // a name of run(), or of tests/sim/probe_scenarios.h
};

constexpr Row kRows[] = {
    {"access: a consumer meets a fence", "management_meets_waiting_requests"},
    {"access: a publish that waited is refused", "management_meets_waiting_requests"},
    {"access: an operation that waited meets a fence", "management_meets_waiting_requests"},
    {"journal: a group goes round the end of the ring", "seeds_with_long_groups"},
    {"recovery: an unwritten end is saved", "seeds_with_long_unsynced_ends"},
    {"io.accept_out_of_handles", "accept_without_handles"},
    {"proxy.https: a handshake with a Broker fails", "cluster_seeds"},
    {"proxy.publish_crossed_a_close", "cluster_seeds"},
    {"broker.auth_memory_short", "auth_memory_used_up"},
    {"broker.connection_budget_full", "connection_budget"},
    {"broker.decoded_by_a_worker", "misbehaving_transports"},
    {"broker.encoded_by_a_worker", "misbehaving_transports"},
    {"broker.disk_pressure", "publishing_to_a_full_disk"},
    {"broker.output_backed_up", "reader_that_stopped"},
    {"broker.progress_limit", "stalled_body"},
    {"broker.publish_refused_before_its_body", "publishing_to_a_full_disk"},
    {"broker.silent_client_closed", "silent_client"},
    {"broker.standstill_excused", "broker_that_stood_still"},
    {"broker.tls_handshake_failed", "misbehaving_transports"},
    {"broker.undecodable_input", "misbehaving_transports"},
    {"broker.write_deadline", "reader_that_stopped"},
    {"channel: a touch was capped by the maximum message timeout", "touch_to_the_limit"},
    {"channel: an answer without a command waits for those before it", "emptied_behind_a_fin"},
    {"committer: an append finds no space and waits for some", "publishing_to_a_full_disk"},
    {"dead letters: a message is too old", "dead_letters"},
    {"dead letters: attempts are used up", "dead_letters"},
    {"dead letters: the source of an intent is finished", "dead_letters"},
    {"dead letters: the target is refused", "dead_letters"},
    {"delivery: a batch waits for the node's byte budget", "delivery_budget"},
    {"delivery: a message vanished while its body was read", "emptied_while_its_body_is_read"},
    {"delivery: sampling finishes a message unseen", "sampling"},
    {"ephemeral: a Channel over files drops the newest message", "ephemeral_bounds"},
    {"ephemeral: a Topic goes with its last Channel", "ephemeral_bounds"},
    {"ephemeral: a later Channel of an opening Topic", "ephemeral_bounds"},
    {"ephemeral: the newest message is dropped", "ephemeral_bounds"},
    {"fetch: a damaged body is found", "damaged_body"},
    {"http.body_timed_out", "stalled_body"},
    {"http.connection_limit", "http_limits"},
    {"http.lingering_close", "http_limits"},
    {"http.malformed_request", "http_bad_requests"},
    {"http.publish_throttled", "http_limits"},
    {"keys: a job without a slot goes back into its line", "a_limit_meets_started_jobs"},
    {"keys: a key passes its turn at the gap limit", "keys_at_the_gap_limit"},
    {"live feed: a message expires while it is written", "live_feeds"},
    {"live feed: a slow client", "live_feeds"},
    {"live feed: a standstill excused", "live_feeds"},
    {"live feed: no frame memory", "live_feeds"},
    {"management: a completed operation is repeated", "management_repeated"},
    {"management: a pending operation is adopted", "management_repeated"},
    {"management: what is to be deleted is not there", "management_repeated"},
    {"opener: broker.meta was lost beside messages", "lost_broker_meta"},
    {"opener: temporaries of a crash are removed", "temporaries_of_a_crash"},
    {"publish: a group of 64 requests is full", "full_group"},
    {"publish: a group of 8 MiB is full", "large_group"},
    {"reads: out of file handles, evict and retry", "read_without_handles"},
    {"recovery: a sidecar belongs to another segment", "swapped_sidecar"},
    {"recovery: old deferred-scan residue is dropped", "deferred_scan_residue"},
    {"recovery: positions behind the tail are known but lost", "positions_known_but_lost"},
    {"reserve: a write on a full volume gets space", "publishing_to_a_full_disk"},
    {"scrub: a Topic is deleted while its segments are read", "deleted_while_it_is_scrubbed"},
};

std::map<std::string, std::uint64_t> hits() {
  std::map<std::string, std::uint64_t> out;
  for (const Probe* probe = probe_list(); probe != nullptr; probe = probe->next) out[probe->name] += probe->hits;
  return out;
}

void a_limit_meets_started_jobs() {
  KeyedBroker b("");
  b.add("&key=a", "1\n2\n3");
  ASSERT_EQ(b.start(), "1 2 3");
  for (const char* job : {"1", "2"}) b.end(job, "requeue?defer=10000");
  b.end("3", "requeue?defer=30000");
  b.rewrite(KeyedBroker::file(", max_running_per_key = 1"));
  b.add("&key=a", "4");
  for (const char* job : {"1", "2", "3", "4"}) {
    EXPECT_EQ(b.seconds_until(job) > 10, *job == '3') << job;
    b.end(job);
  }
}

// Retries fill the budget while other keys are in line. Those wait, and run afterwards.
void keys_at_the_gap_limit() {
  constexpr std::size_t kJobs = 100;
  KeyedBroker b(", max_running_per_key = 100", 4, [](broker::Config& config) { config.limits.node_gap_bytes = 20'000; });
  for (std::size_t job = 0; job < kJobs; ++job) b.add(job % 2 == 0 ? "&key=a" : "&key=b", std::to_string(job));
  for (auto jobs = b.receive(); !jobs.empty(); jobs = b.receive()) {
    for (const PulledJob& job : jobs) {
      b.running[job.body] = job;
      b.end(job.body, "requeue?defer=60000");
    }
  }
  EXPECT_LT(b.running.size(), kJobs);
  b.h.run_for(60'000);
  EXPECT_EQ(b.consume("t", "c"), "0-99");
}

void run(const std::string& scenario) {
  if (scenario == "a_limit_meets_started_jobs") return a_limit_meets_started_jobs();
  if (scenario == "keys_at_the_gap_limit") return keys_at_the_gap_limit();
  if (scenario == "seeds_with_long_unsynced_ends") {
    RunOptions options;
    options.overrides =
        "journal=0 bulk_ms=0 power_loss_ms=1000 pipeline=16 segment_bytes=100000 ack_mode=1 relaxed_ms=500 relaxed_messages=2500";
    for (std::uint64_t seed = 1; seed <= 20; ++seed) EXPECT_EQ(run_seed(seed, options).failure, "") << "seed " << seed;
    return;
  }
  if (scenario == "seeds_with_long_groups") {
    RunOptions options;
    options.overrides =
        "journal=1 raise_ms=0 journal_bytes=131072 body_bytes=8000 body_bytes_max=8000 segment_bytes=100000 "
        "publish_gap_ms=20 requests=100 power_loss_ms=1500";
    for (std::uint64_t seed = 1; seed <= 5; ++seed) EXPECT_EQ(run_seed(seed, options).failure, "") << "seed " << seed;
    return;
  }
  for (const scenarios::Scenario& each : scenarios::kAll)
    if (scenario == each.name) return each.run();
  FAIL() << "no scenario " << scenario;
}

TEST(Probes, EachRowNamesOne) {
  std::set<std::string> named, present;
  for (const Row& row : kRows) EXPECT_TRUE(named.insert(row.probe).second) << row.probe << " has two rows";
  for (const auto& [name, count] : hits()) present.insert(name);
  for (const std::string& name : named) EXPECT_TRUE(present.contains(name)) << "no probe \"" << name << "\"";
}

class ProbeScenario : public ::testing::TestWithParam<std::string> {};

TEST_P(ProbeScenario, HitsItsProbes) {
  const auto before = hits();
  run(GetParam());
  const auto after = hits();
  for (const Row& row : kRows) {
    if (GetParam() != row.scenario || !after.contains(row.probe)) continue;
    EXPECT_GT(after.at(row.probe), before.at(row.probe)) << "\"" << row.probe << "\" is not hit by " << row.scenario;
  }
}

std::vector<std::string> scenario_names() {
  std::set<std::string> names;
  for (const Row& row : kRows) names.insert(row.scenario);
  return {names.begin(), names.end()};
}

INSTANTIATE_TEST_SUITE_P(Each, ProbeScenario, ::testing::ValuesIn(scenario_names()),
                         [](const auto& scenario) { return scenario.param; });

}  // namespace
}  // namespace rq::sim
