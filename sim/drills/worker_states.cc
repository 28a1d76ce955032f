// Whether the Console and `doctor` tell busy workers from dead ones, with jobs of 10 ms to 10 minutes.
//
//  HW1 A healthy worker is never called hung, silent, dead or crashing. It is slow only if the Channel's jobs differ in length.
//  HW2 A killed worker is marked within a lease.
//  HW3 A crash loop is named within a minute of its first expired lease. Workers that die together are none.
#include <fmt/format.h>

#include "sim/drills/fleet.h"

namespace rq::sim::drills {
namespace {

constexpr Number kJobLengthsMs[] = {10, 300, 2'000, 20'000, 45'000, 120'000, 400'000, 600'000};

Text state_on(const kube::Json& page, const Fleet::Member& member) {
  for (const kube::Json& row : kube::list_at(page, {"http", "workers"}))
    if (kube::text_at(row, {"user_agent"}) == member.user_agent) return kube::text_at(row, {"state"});
  return "unlisted";
}

void judge_the_living(Scene& s, const Fleet& fleet, const kube::Json& page, bool others_died) {  // HW1
  for (const Fleet::Member& member : fleet.members) {
    if (member.slots == 0) continue;
    const Text state = state_on(page, member);
    const bool fits = member.jobs.empty() ? state == "idle" || state == "unlisted"
                                          : state == "working" || (state == "slow" && fleet.job_ms.size() > 1);
    s.expect(fits, fmt::format("HW1: a healthy worker is not called {}", state));
  }
  const Text why = kube::text_at(page, {"why"});
  const bool blames = why == "worker_hung" || why == "workers_crash" || why == "leases_expire" ||
                      (!others_died && (why == "worker_silent" || (why == "worker_slow" && fleet.job_ms.size() == 1)));
  s.expect(!blames, fmt::format("HW1: the page does not blame healthy workers with {}", why));
}

void watch_the_living(Scene& s, Fleet& fleet, Number ms, bool others_died) {
  for (const Number end = s.now() + ms; s.now() < end;) {
    fleet.work_until(s.now() + s.draw(1, ms / 10));
    judge_the_living(s, fleet, fleet.page(), others_died);
    const std::string findings = fleet.doctor(2'000);
    for (const Text word : {"consumers_", "hang", "restart", others_died ? "crash" : "died"})
      s.expect(!findings.contains(word), "HW1: doctor does not blame healthy workers with " + findings);
  }
}

void kill_some(Scene& s, Fleet& fleet) {  // HW2
  std::vector<Fleet::Member*> victims;
  for (Number count = s.draw(1, 4); count > 0; --count) victims.push_back(&fleet.hire(fmt::format("victim-{}", count), 1));
  const std::vector<Number> usual = std::exchange(fleet.job_ms, {Team::kForever});
  for (Fleet::Member* victim : victims) fleet.take_a_job(*victim);
  fleet.job_ms = usual;
  fleet.work_until(s.now() + s.draw(0, 2 * fleet.lease_ms));
  for (Fleet::Member* victim : victims) victim->kill();
  fleet.work_until(s.now() + fleet.lease_ms);
  const kube::Json page = fleet.page();
  for (const Fleet::Member* victim : victims) {
    const Text state = state_on(page, *victim);
    s.expect(state == "silent" || state == "dead",
             fmt::format("HW2: a killed worker is marked within a lease, and not {}", state));
  }
  watch_the_living(s, fleet, 100'000, true);
  s.expect(state_on(fleet.page(), *victims.front()) == "dead", "a killed worker stays in the list for some minutes");
}

// A container that restarts keeps its host name and its process ID, and so its name.
void crash_again_and_again(Scene& s, Fleet& fleet) {  // HW3
  const bool keeps_name = s.coin();
  const Number every_ms = s.draw(2'000, 9'000), began = s.now(), deadline = began + fleet.lease_ms + 60'000;
  for (Number life = 0; s.now() < deadline; fleet.work_until(std::min(deadline, began + ++life * every_ms))) {
    Fleet::Member& worker = fleet.hire(fmt::format("crasher-{}", keeps_name ? 1 : life), 0);
    fleet.take_a_job(worker);
    worker.kill();
  }
  s.has(fleet.doctor(0), "consumers_die", "HW3: findings about a crash loop");
  const kube::Json page = fleet.page();
  s.has(kube::text_at(page, {"why"}), "workers_crash", "HW3: the page about a crash loop");
  if (keeps_name) s.has(state_on(page, fleet.members.back()), "crashing", "the worker that keeps crashing");
  fleet.work_until(s.now() + fleet.lease_ms + 65'000);
  s.expect(!fleet.doctor(0).contains("consumers_die"), "the finding ends a minute after the last lease has expired");
}

}  // namespace

void busy_workers_are_told_from_dead_ones(ProxyScene& s) {
  Fleet fleet(s);
  const Number* longest = kJobLengthsMs + s.draw(0, std::ssize(kJobLengthsMs) - 1);
  fleet.job_ms.assign(s.draw(0, 2) == 0 ? kJobLengthsMs : longest, longest + 1);
  fleet.lease_ms = s.one_of({15'000, 30'000, 60'000});
  for (Number count = s.draw(1, 3); count > 0; --count) fleet.hire(fmt::format("healthy-{}", count), s.draw(1, 3));
  fleet.publish(s.draw(1, 12));
  fleet.publish_every_ms = s.one_of({0, std::max<Number>(*longest / 10, 4'000)});
  watch_the_living(s, fleet, std::max<Number>(100'000, *longest + 70'000), false);
  if (fleet.job_ms.size() == 1)
    s.between(kube::number_at(fleet.page(), {"job_ms"}).value_or(-1), *longest, *longest + 1'000, "a usual duration in ms");
  s.coin() ? kill_some(s, fleet) : crash_again_and_again(s, fleet);
}

}  // namespace rq::sim::drills
