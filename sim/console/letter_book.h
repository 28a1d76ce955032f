// What has become of each job whose failures people retry and discard.
//
//  FJ1 No job is lost. One that never finishes was discarded by a change whose preview came after its last failure.
//  FJ2 A job runs again only for a retry whose preview came after its last failure, and never once it has finished. That holds
//      while its Broker has not restarted and its worker has got every response, since either may repeat a job.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sim/console/site.h"

namespace rq::sim::desk {

class LetterBook {
 public:
  explicit LetterBook(Site& site) : site_(site) {}

  // --- workers; a job is known by its number
  std::size_t add_job(const Site::Broker& broker);
  void on_published(std::size_t job) { jobs_.at(job).published = true; }
  void on_run(std::size_t job);
  void on_ending(std::size_t job, bool fails);  // before the finish or the rejection is sent
  void on_doubt(std::size_t job) { jobs_.at(job).in_doubt = true; }

  // A change that somebody has confirmed, whatever the response was.
  struct Order {
    bool discards = false;
    std::optional<std::vector<std::size_t>> jobs{};  // nothing for all
    Instant seen{};                                  // when the person got the list of these jobs, or the preview of all
  };
  void on_order(Order order) { orders_.push_back(std::move(order)); }

  std::string lost() const;  // a job that is neither finished nor discarded; empty if there is none
  std::uint64_t jobs() const { return jobs_.size(); }

 private:
  struct Job {
    const Site::Broker* broker;
    std::uint64_t boots;  // of its Broker, at its publish
    bool published = false, finished = false, in_doubt = false;
    std::optional<Instant> failed_at{};  // the last time
  };
  bool is_covered(std::size_t job, bool by_discard) const;

  Site& site_;
  std::vector<Job> jobs_;
  std::vector<Order> orders_;
};

}  // namespace rq::sim::desk
