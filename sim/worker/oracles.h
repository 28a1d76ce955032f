// What a user expects of a worker. The rules that are not checked here are in function.cc and scene.cc.
//
//  K1 A job that has left its Channel has had a complete, successful run, or is a dead letter. In the end every job has left.
//     No healthy job becomes a dead letter because of a row of bad ones.
//  K2 (timing) Beside one bad job in fifty, healthy jobs keep nine tenths of the rate that they have when the bad ones get a 500.
//     With --hold 0, they also keep it behind a row. Neither holds if a refusal takes as long as a job.
//  K3 (timing) Beside more bad jobs, healthy jobs go on.
//  K4 A job uses an attempt only if it failed, was refused for --hold, met a Broker's fault, kept being refused itself while
//     other jobs succeeded, or outlasted the Broker's limit on a delivery. On an old Broker, a stop or a low limit on RDY can
//     cost one too.
//  K5 There are at most --parallel runs at once, and a worker without a free place asks for no message.
//  K6 `doctor` and the Console find no fault in a worker that makes progress. Behind a row, one Broker's backlog can really
//     stand still, so K8 applies instead.
//  K7 A rejected job runs once, and becomes a dead letter with that cause.
//  K8 (timing) Behind a row of 100 bad jobs, healthy jobs are at most two minutes later than when the bad ones get a 500. If a
//     refusal takes as long as a job, the time that the places need for ten more runs of each bad job comes on top.
//  K9 An outage costs no attempt, however long it lasts and however often the worker is stopped. Beside an old Broker, that holds
//     for three minutes with short jobs and no stop.
//  K10 During an outage, the worker sends about two requests a second, and keeps no job of a Broker that can take it back.
//  K11 No period of --rate has more runs than it allows.
//  K12 (timing) A worker with enough jobs and places reaches nine tenths of its --rate.
//  K13 (timing) No job that the worker has taken waits for --rate before its first run.
//  K14 (timing) Soon after each trouble has ended, and for as long as new jobs wait on an untroubled Broker, the worker uses all
//      its places.
//  K15 A failed job runs again no earlier than its backoff.
//  K16 Each request has the --content-type, and the headers of the last valid --header-file of five seconds ago or later.
//  K17 With --count, the worker ends after exactly so many jobs.
//  K18 (timing) An idle worker runs a failed job again as soon as its backoff is over.
//  K19 While healthy jobs keep coming, every job that is always refused or crashes the function becomes a dead letter, and no
//     other job does.
//  K20 The worker sends no RET to a Broker that doesn't know it.
#pragma once

#include "sim/kit/run.h"
#include "sim/worker/plan.h"
#include "sim/worker/record.h"

namespace rq::sim::worker {

void judge(const Plan& plan, Record& record, Figures& figures);
void compare_with_twin(const Plan& plan, Record& record, const Record& twin, Figures& figures);

// K9 to K13 (oracles_bounds.cc).
void judge_outage(const Plan& plan, Record& record);
void judge_pace(const Plan& plan, Record& record, Figures& figures);

// K14, K15 and K18 (oracles_returns.cc).
void judge_idleness(const Plan& plan, Record& record);
void judge_backoffs(const Plan& plan, Record& record);

}  // namespace rq::sim::worker
