// Reads schedules, one on each line, and prints the bodies of each one's ticks between two Unix times, also on one line.
#include <fmt/format.h>

#include <iostream>
#include <string>

#include "core/declared/schedule.h"
#include "services/program/zones.h"

int main(int argc, char** argv) {
  if (argc != 3) return 2;
  const std::int64_t after = std::stoll(argv[1]), until = std::stoll(argv[2]);
  for (std::string text; std::getline(std::cin, text); fmt::print("\n")) {
    const auto schedule = rq::declared::Schedule::parse(text, &rq::service::real_zones());
    if (!schedule) {
      fmt::print("{}", schedule.error());
      continue;
    }
    for (std::int64_t tick = schedule->next(after); tick <= until; tick = schedule->next(tick))
      fmt::print("{} ", schedule->latest(tick + 59) == tick ? schedule->text_of(tick) : "not-the-latest");
  }
}
