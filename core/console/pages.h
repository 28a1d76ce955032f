// The snapshot of the cluster and its texts. Both are made on a worker, one job after another, so that neither ten thousand
// Topics nor a browser that wants all of them hold up a health check.
//
//  I1 While a job runs nobody else touches the snapshot. Texts that are there can be read.
//  I2 A text is made when somebody asks for it, once a round, whoever else asks.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "core/base/slice.h"
#include "core/console/snapshot.h"
#include "core/io/ports.h"

namespace rq::console {

struct Text {
  Slice plain, packed;  // the latter as gzip; empty: it would not be shorter
};

class Pages {
 public:
  Pages(io::Host& host, std::size_t samples_max, std::string serial, std::uint64_t grace_seconds);

  void take(Round round);                                                                 // not while taking()
  std::optional<manage::Seen> take_seen() { return std::exchange(seen_, std::nullopt); }  // of the latest round
  const std::set<std::string>& outdated() const { return outdated_; }  // as in Snapshot, after the latest round
  bool taking() const { return next_round_ || (job_ && job_->round); }
  const Text* find(Form form);                         // null: it is being made; ask again later
  bool known() const { return known_; }                // a round was complete enough to show
  const std::string& stamp() const { return stamp_; }  // of the Topics in the texts that find() gives

  void settle();  // starts the next job
  bool at_rest() const { return !op_.in_flight; }

 private:
  static constexpr std::size_t kPackedBytesMin = 1'024;
  struct Job {
    Snapshot& snapshot;
    std::optional<Round> round;  // otherwise a text in this form
    Form form = Form::whole;
    std::string plain, packed;
    std::optional<manage::Seen> seen{};
  };
  void end_job();

  io::Host& host_;
  Snapshot snapshot_;
  io::Op op_;
  std::optional<Job> job_;
  std::optional<Round> next_round_;
  std::array<std::optional<Text>, kForms> texts_;
  std::array<bool, kForms> wanted_{};
  bool known_ = false;
  std::string stamp_;
  std::set<std::string> outdated_;
  std::optional<manage::Seen> seen_;
};

}  // namespace rq::console
