// A cron schedule: every accepted one fires, on whole minutes, and the searches in both directions find the same ticks.
#include <cstdlib>

#include "core/base/bytes.h"
#include "core/declared/schedule.h"
#include "services/program/zones.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto schedule =
      rq::declared::Schedule::parse(rq::text_of(std::as_bytes(std::span(data, size))), &rq::service::real_zones());
  if (!schedule) return 0;
  // The epoch, an ordinary second, Europe's jumps of 2027, and the start of the eight years without a leap day that begin in
  // 2096.
  for (const std::int64_t time : {0ll, 1'799'180'178ll, 1'806'195'600ll, 1'824'944'400ll, 3'981'398'400ll}) {
    const std::int64_t before = schedule->latest(time), after = schedule->next(time);
    if (before > time || after <= time) std::abort();
    if ((time > 0 || schedule->zone() == nullptr) && (before % 60 != 0 || after % 60 != 0)) std::abort();  // Liberia, until 1972
    if (schedule->next(before) != after || schedule->latest(after - 1) != before || schedule->latest(after) != after)
      std::abort();
  }
  return 0;
}
