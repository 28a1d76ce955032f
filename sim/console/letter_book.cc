#include "sim/console/letter_book.h"

#include <fmt/format.h>

#include <algorithm>

namespace rq::sim::desk {

std::size_t LetterBook::add_job(const Site::Broker& broker) {
  jobs_.push_back({&broker, broker.process->boots()});
  return jobs_.size() - 1;
}

void LetterBook::on_run(std::size_t job) {
  const Job& known = jobs_.at(job);
  if (known.in_doubt || known.boots != known.broker->process->boots()) return;
  if (known.finished) return site_.fail(fmt::format("FJ2: job {} runs again although it has finished", job));
  if (known.failed_at && !is_covered(job, false))
    site_.fail(fmt::format("FJ2: job {} runs again although no retry has covered its last failure", job));
}

void LetterBook::on_ending(std::size_t job, bool fails) {
  if (fails) {
    jobs_.at(job).failed_at = site_.world().now();
  } else {
    jobs_.at(job).finished = true;
  }
}

bool LetterBook::is_covered(std::size_t job, bool by_discard) const {
  const std::optional<Instant> failed_at = jobs_.at(job).failed_at;
  return failed_at && std::ranges::any_of(orders_, [&](const Order& order) {
           return order.discards == by_discard && order.seen >= *failed_at &&
                  (!order.jobs || std::ranges::count(*order.jobs, job) > 0);
         });
}

std::string LetterBook::lost() const {
  for (std::size_t job = 0; job < jobs_.size(); ++job)
    if (jobs_[job].published && !jobs_[job].finished && !is_covered(job, true))
      return fmt::format("job {} on {} has neither finished nor been discarded", job, jobs_[job].broker->name);
  return {};
}

}  // namespace rq::sim::desk
