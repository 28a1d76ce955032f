// What a user expects of a worker. The rules that are not checked here are in function.cc and scene.cc.
//
//  K1 A job that has left its Channel has had a complete, successful run, or is a dead letter. In the end every job has left.
//  K2 Beside one bad job in fifty, healthy jobs keep nine tenths of the rate that they have when the bad ones get a 500.
//     With --hold 0, they also keep it behind a row.
//  K3 Beside more bad jobs, healthy jobs go on.
//  K4 A job uses an attempt only if it failed, was held for --hold, met a stop or a Broker's fault, kept being refused itself,
//     or outlasted the Broker's limit on a delivery.
//  K5 There are at most --parallel runs at once, and a worker without a free place asks for no message.
//  K6 `doctor` and the Console find no fault in a worker that makes progress.
//  K7 A rejected job runs once, and becomes a dead letter with that cause.
//  K8 Behind a row of 100 bad jobs, healthy jobs are at most two minutes later than when the bad ones get a 500. If a refusal
//     takes as long as a job, the time that the places need for ten more runs of each bad job comes on top.
//  K9 An outage of three minutes costs no attempt, also with jobs of 8 s that the worker has run before. One of three hours costs
//     a worker with 8 places at most 500. With --hold 0, a function that does not listen costs one for each place and five
//     minutes.
//  K10 During an outage, a job is handed back soon after its --hold.
//  K11 No period of --rate has more runs than it allows.
//  K12 A worker with enough jobs and places reaches nine tenths of its --rate.
//  K13 No job that the worker has taken waits for --rate before its first run.
//  K14 Soon after each trouble has ended, and for as long as new jobs wait, the worker uses all its places.
//  K15 A failed job runs again no earlier than its backoff, and at once after that if the worker is idle.
//  K16 Each request has the --content-type, and the headers of the last valid --header-file of five seconds ago or later.
//  K17 With --count, the worker ends after exactly so many jobs.
#pragma once

#include "sim/kit/run.h"
#include "sim/worker/plan.h"
#include "sim/worker/record.h"

namespace rq::sim::worker {

void judge(const Plan& plan, Record& record, Figures& figures);
void compare_with_twin(const Plan& plan, Record& record, const Record& twin, Figures& figures);

// K9 to K13 (oracles_bounds.cc).
void judge_outage(const Plan& plan, Record& record, Figures& figures);
void judge_pace(const Plan& plan, Record& record, Figures& figures);

// K14 and K15 (oracles_returns.cc).
void judge_idleness(const Plan& plan, Record& record);
void judge_backoffs(const Plan& plan, Record& record);

}  // namespace rq::sim::worker
