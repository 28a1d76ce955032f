// What one seed of the gap simulation does. Its budget for gaps is so small that a few thousand messages use it up.
#pragma once

#include <cstdint>
#include <span>

#include "core/base/random.h"
#include "sim/kit/plan_text.h"

namespace rq::sim::gaps {

struct Plan : WrittenPlan<Plan> {
  static constexpr std::int64_t kRounds = 28, kRoundMs = 6 * 3'600'000;  // A week passes in steps of the wall clock.

  enum Hog : std::int64_t { no_hog, requeued_backlog, requeued_reminders, undeclared_delays };
  enum Order : std::int64_t {
    no_reminders,
    campaign,   // They are loaded on the first day, and come due in random order.
    waves,      // Four such campaigns come due one after the other.
    few_early,  // A campaign is due on the last day, except for one reminder in twenty.
    jitter,     // They are published all week, each for a day and up to a minute more.
    steady,     // They are published all week, each for up to two days.
  };

  std::int64_t level = 3, budget = 32'768, rdy = 200;
  std::int64_t hog = no_hog;  // How one Channel uses up the budget before the week begins.
  std::int64_t order = no_reminders;
  std::int64_t topics = 1, channels = 1;  // of the reminders
  std::int64_t bytes_each = 24;           // The budget has so much for each delivery of a reminder that is offered.
  std::int64_t ordinary_every = 0;        // An ordinary message follows so many reminders.
  std::int64_t restart_round = 0;

  static std::span<const Key> keys();
  static Plan draw(const Random& random);
};

}  // namespace rq::sim::gaps
