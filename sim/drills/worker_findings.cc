// What `doctor` says about HTTP workers that hang, crash, outlast their leases, are refused or stop, and about healthy ones.
#include <fmt/format.h>

#include "sim/drills/team.h"

namespace rq::sim::drills {
namespace {

void expect_no_word(Scene& s, Text findings, std::initializer_list<Text> words) {
  for (const Text word : words) s.expect(findings.find(word) == Text::npos, fmt::format("no '{}' in '{}'", word, findings));
}

void expect_advice(Scene& s, Text findings, std::initializer_list<Text> words) {
  for (const Text word : words) s.has(findings, word, "findings");
  expect_no_word(s, findings, {"RDY", "msg_timeout", "add consumers"});
}

void stay_calm(Scene& s, Team& team, Number ms) {
  for (const Number end = s.now() + ms; s.now() < end; team.work_for(s.draw(0, 20'000))) {
    const std::string findings = team.doctor();
    s.expect(findings.empty(), "no finding about healthy workers, not " + findings);
  }
}

// A good release replaces the workers.
void recover(ProxyScene& s, Team& team) {
  team.stop();
  team.slots = 100;
  team.job_ms = team.publish_every_ms = 0;
  team.lease_ms = 60'000;
  team.work_for(70'000);
  stay_calm(s, team, 1);
}

void come_in_bursts(ProxyScene& s, Team& team) {
  team.job_ms = s.draw(0, 6'000);
  for (Number bursts = 2; bursts > 0; --bursts) {
    stay_calm(s, team, s.draw(30'000, 100'000));
    team.publish(s.draw(0, 30));
  }
  stay_calm(s, team, 100'000);
}

// The Channel has finished nothing for a long time when the long jobs come.
void run_long_jobs(ProxyScene& s, Team& team) {
  team.grace_seconds = 20;
  team.publish(1);
  team.work_for(s.one_of({10'000, 250'000}));
  team.job_ms = s.draw(30'000, 200'000);
  team.publish(team.slots * 4);
  stay_calm(s, team, 300'000);
}

void restart_workers(ProxyScene& s, Team& team) {
  team.job_ms = s.one_of({10'000, 150'000});
  const Number slots = team.slots;
  team.publish(slots * 8);
  for (Number restarts = 2; restarts > 0; --restarts) {
    stay_calm(s, team, s.draw(40'000, 70'000));
    team.stop();
    stay_calm(s, team, 1);
    team.slots = slots;
  }
}

void scale_to_zero(ProxyScene& s, Team& team) {
  const Number slots = team.slots;
  for (Number rounds = 2; rounds > 0; --rounds) {
    team.publish(s.draw(1, 5));
    stay_calm(s, team, s.draw(1, 70'000));
    team.slots = slots;
    team.work_for(16'000);
    team.stop();
    stay_calm(s, team, s.draw(1, 90'000));
  }
}

void restore_leases(ProxyScene& s, Team& team) {
  team.job_ms = 400'000;
  team.publish(team.slots + s.draw(0, 5));
  stay_calm(s, team, s.draw(10'000, 100'000));
  for (ProxyScene::Node& node : s.nodes) {
    node.process.request_stop();
    s.await([&] { return !node.process.running(); }, 10'000, "a Broker stops");
    s.cure(node, Ailment::dead);
  }
  stay_calm(s, team, 150'000);
}

}  // namespace

// The handlers hang, and their leases are extended. A long job looks the same, so the finding has to wait.
void hung_workers_are_named(ProxyScene& s) {
  const bool declares_long_jobs = s.coin();
  Team team(s, declares_long_jobs ? "max_lease_seconds = 200" : "");
  team.grace_seconds = declares_long_jobs ? 10 : s.one_of({10, 20});
  team.slots = s.draw(1, 8);
  team.publish(s.draw(0, 3));
  team.work_for(10'000);
  team.job_ms = Team::kForever;
  team.publish(team.slots + s.draw(1, 5));
  team.publish_every_ms = s.one_of({0, 2'000});
  team.work_for(declares_long_jobs ? 180'000 : 10'000 * team.grace_seconds);
  expect_no_word(s, team.doctor(), {"consumers_hung", "backlog_stalled", "add consumers"});
  if (declares_long_jobs) {
    team.work_for(80'000);  // The leases end at their limit, and the hung handlers ask for no more.
    expect_advice(s, team.doctor(), {"no_consumer"});
  } else {
    team.work_for(2'000 * team.grace_seconds);
    expect_advice(s, team.doctor(), {"consumers_hung", "lease", "hang", "--grace"});
  }
  recover(s, team);
}

// The jobs outlast their leases, or the workers crash and come back.
void expiring_leases_are_named(ProxyScene& s) {
  Team team(s);
  const bool crashes = s.coin();
  const Number slots = team.slots = s.draw(1, 4), away_ms = s.one_of({0, 10'000, 70'000});
  team.lease_ms = s.draw(10'000, 60'000);
  team.job_ms = team.lease_ms + s.draw(4'000, 20'000);
  team.extends = false;
  team.publish(s.one_of({1, slots, 12}));
  for (Number round = 0; round < 7; ++round) {
    team.work_for(crashes ? 4'000 : team.job_ms);
    if (crashes) {
      team.kill();
      team.slots = 0;
      team.work_for(team.lease_ms + away_ms);
    }
    if (round >= 4) expect_advice(s, team.doctor(), {"consumers_hung", "lease", "/v1/extend", "crash"});
    team.slots = slots;
  }
  recover(s, team);
}

void one_job_that_outlasts_its_lease_is_named(ProxyScene& s) {
  Team team(s);
  team.slots = s.draw(1, 4);
  team.lease_ms = s.draw(30'000, 60'000);
  team.publish_every_ms = 6'000;
  team.publish(1, Team::kEndlessJob);
  team.work_for(3 * team.lease_ms + 15'000);
  for (Number looks = 3; looks > 0; --looks) {
    expect_advice(s, team.doctor(), {"messages_time_out", "lease", "/v1/extend"});
    team.work_for(s.draw(0, 20'000));
  }
}

// Each receive gets a 400, while the proxy's watches succeed.
void refused_workers_are_named(ProxyScene& s) {
  Team team(s);
  team.publish(s.draw(0, 3));
  team.work_for(10'000);
  team.lease_ms = 3'600'000;
  team.publish(s.draw(1, 5));
  team.publish_every_ms = s.one_of({0, 6'000});
  team.work_for(65'000);
  expect_advice(s, team.doctor(), {"backlog_stalled", "HTTP workers", "proxy"});
  team.work_for(70'000);
  if (s.nodes.size() == 1) expect_advice(s, team.doctor(), {"clients_refused", "lease must be at most"});
  recover(s, team);
}

// The Brokers go on listing the workers for a while. Between two finishes, slow workers look like dead ones.
void stopped_workers_are_not_called_too_few(ProxyScene& s) {
  Team team(s);
  team.job_ms = 10'000;
  team.publish(30);
  team.publish_every_ms = 1'000;
  team.work_for(s.draw(130'000, 150'000));
  std::string findings = team.doctor();
  for (const Number end = s.now() + 120'000; s.now() < end && findings.find("add consumers") == findings.npos;) {
    team.work_for(s.draw(500, 3'000));
    findings = team.doctor();
  }
  s.has(findings, "add consumers", "findings");
  team.stop();
  for (const Number end = s.now() + 60'000; s.now() < end; team.work_for(s.draw(0, 10'000)))
    expect_advice(s, team.doctor(), {"running"});
  expect_advice(s, team.doctor(), {"no_consumer"});
}

void healthy_workers_cause_no_finding(ProxyScene& s) {
  constexpr void (*kHabits[])(ProxyScene&, Team&) = {come_in_bursts, run_long_jobs, restart_workers, scale_to_zero,
                                                     restore_leases};
  Team team(s);
  team.slots = s.draw(1, 8);
  kHabits[s.draw(0, std::ssize(kHabits) - 1)](s, team);
}

// The leases of the killed worker expire one after another, and their jobs take long.
void one_killed_worker_causes_no_finding(ProxyScene& s) {
  Team team(s);
  team.slots = s.draw(1, 8);
  team.job_ms = 200'000;
  for (Number jobs = team.slots; jobs > 0; --jobs) {
    team.publish(1);
    team.work_for(s.draw(1, 8'000));
  }
  team.kill();
  team.slots = s.draw(1, team.slots);
  stay_calm(s, team, 180'000);
}

}  // namespace rq::sim::drills
