#include "io/sim/recorder.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace rq::sim {
namespace {

constexpr std::size_t kFaultLinesMax = 25, kWarningLinesMax = 10;

std::vector<const Recorder*>& living_recorders() {
  static std::vector<const Recorder*> all;
  return all;
}

double in_seconds(Instant at) { return static_cast<double>(at.ns) / kSecond; }

}  // namespace

Recorder::Recorder(const Instant& clock, bool prints) : clock_(clock), prints_(prints) { living_recorders().push_back(this); }

Recorder::~Recorder() { std::erase(living_recorders(), this); }

const Recorder* Recorder::newest() { return living_recorders().empty() ? nullptr : living_recorders().back(); }

void Recorder::fault(std::string what) {
  if (prints_) fmt::print("{:14.6f} ms  record: {}\n", in_seconds(clock_) * 1e3, what);
  faults_.push_back({clock_, std::move(what)});
}

void Recorder::warning(std::string what) { warnings_.push_back({clock_, std::move(what)}); }

Activity& Recorder::activity(std::string_view process) {
  const auto found = std::ranges::find(activities_, process, &Activity::process);
  return found != activities_.end() ? *found : activities_.emplace_back(Activity{std::string(process)});
}

// Equal entries share the line of the latest one.
std::string Recorder::excerpt(const std::vector<Entry>& entries, Instant from, Instant until, std::size_t lines_max) {
  std::vector<std::pair<const Entry*, int>> lines;
  int omitted = 0;
  for (auto entry = entries.rbegin(); entry != entries.rend() && entry->at >= from; ++entry) {
    if (entry->at > until) continue;
    const auto equal = std::ranges::find_if(lines, [&](const auto& line) { return line.first->what == entry->what; });
    if (equal != lines.end()) {
      ++equal->second;
    } else if (lines.size() < lines_max) {
      lines.emplace_back(&*entry, 1);
    } else {
      ++omitted;
    }
  }
  if (lines.empty()) return " none\n";
  std::string text = omitted == 0 ? "\n" : fmt::format(" (--trace has {} more)\n", omitted);
  std::ranges::reverse(lines);
  for (const auto& [entry, count] : lines)
    text += fmt::format("{:11.3f} s  {:.200}{}\n", in_seconds(entry->at), entry->what,
                        count > 1 ? fmt::format(" ({} times)", count) : "");
  return text;
}

std::string Recorder::report() const {
  const Instant at = failed_at_.value_or(clock_);
  return fmt::format("virtual time: {:.3f} s\nfaults of the last minute:{}last warnings:{}", in_seconds(at),
                     excerpt(faults_, at + -60 * kSecond, at, kFaultLinesMax), excerpt(warnings_, {}, at, kWarningLinesMax));
}

}  // namespace rq::sim
