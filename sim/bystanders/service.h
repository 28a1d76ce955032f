// The oracle of service: healthy messages are accepted, keep nine tenths of their rate, and take at most a second longer than
// in the run without troubles. It sees only what the clients recorded. These are all of its excuses:
//
//  I1 A message is not healthy in a Channel whose handler fails on it, or whose consumer is away.
//  I2 The time of a restart does not count, and neither does 0.2 ms for each message of an aged backlog in the same Channel.
//  I3 A Topic may refuse once it has accepted as much as its limit. A volume may, once what the manual says that it keeps has
//     taken a third of it. Both excuses end with the recovery.
//  I4 A message may be missing if the person on call or `drop_oldest` has discarded it. Eviction may take one that had to wait,
//     if the publishes themselves can fill the volume and some were refused for that.
//  I5 A producer that sends as fast as it is answered shares the disk with the trouble, so it keeps only half of its rate.
//  I6 A finished message comes again only if its FIN met a restart, or with the one batch of letters that a crash may repeat.
//  I7 A message becomes a letter before its last delivery only by its age. A restart may hide one delivery.
#pragma once

#include <string>

#include "sim/bystanders/traffic.h"
#include "sim/kit/run.h"

namespace rq::sim::bystanders {

// Each returns its first objection, or nothing.
std::string judge_answers(const Plan& plan, const Record& record);
std::string judge_rates(const Plan& plan, const Record& alone, const Record& beside);
std::string judge_arrivals(const Plan& plan, const Record& alone, const Record& beside);
std::string judge_delays(const Plan& plan, const Record& alone, const Record& beside, Figures& figures);
std::string judge_eager_rate(const Plan& plan, const Record& alone, const Record& beside, Figures& figures);
std::string judge_repeats(const Plan& plan, const Record& record);
std::string judge_letters(const Plan& plan, const Record& record);
std::string judge_losses(const Plan& plan, const Record& record);  // of a run that has recovered

}  // namespace rq::sim::bystanders
