// What a user expects of a worker. The rules that are not checked here are in function.cc and scene.cc.
//
//  K1 A job that has left its Channel has had a complete, successful run, or is a dead letter. In the end every job has left.
//  K2 Beside one bad job in fifty, healthy jobs keep nine tenths of the rate that they have when the bad ones get a 500.
//  K3 Beside more bad jobs, healthy jobs go on.
//  K4 A job uses an attempt only if it failed, was held for --hold, met a stop or a Broker's fault, or kept being refused itself.
//  K5 There are at most --parallel runs at once, and a worker without a free place asks for no message.
//  K6 `doctor` and the Console find no fault in a worker that makes progress.
//  K7 A rejected job runs once, and becomes a dead letter with that cause.
#pragma once

#include "sim/worker/plan.h"
#include "sim/worker/record.h"

namespace rq::sim::worker {

void judge(const Plan& plan, Record& record);
// Returns the rate as a percentage of the twin's.
std::int64_t compare_rates(const Plan& plan, Record& record, const Record& twin);

}  // namespace rq::sim::worker
