// What the callers with unique IDs have been told, and the rules for it. Each job is also a publish of the ledger, which finds a
// duplicate that was stored, a job that was not, and a replaced one that runs.
//
//  U1 An ID gets no second job within unique_seconds, nor while a declared Channel has yet to finish the first.
//  U2 A duplicate names a job that was published with its ID. That job then counts as acknowledged.
//  U3 Once a replacement is acknowledged, no earlier job with its ID is delivered.
//  U4 The job that was stored last stays, unless a cancel may have named it.
//  U5 No response names a job that was replaced or cancelled by its ID before the request was sent.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/broker/actor.h"

namespace rq::sim {

class Names {
 public:
  struct Name {
    std::string topic, unique_id;
    bool moves() const { return unique_id.starts_with("moving"); }  // Only these are replaced and cancelled.
    auto operator<=>(const Name&) const = default;
  };
  struct Draft {
    Name name;  // Its ID may be empty.
    std::string body;
    std::int64_t defer_ns = 0;
    bool replaces = false;
  };
  using JobRef = std::size_t;

  explicit Names(Stage& stage) : stage_(stage) {}

  JobRef sent(const Draft& draft);
  void stored(JobRef job, const std::string& id);
  // With `may_follow`, an earlier copy of the request can still arrive.
  void duplicate(JobRef job, const std::string& id, bool may_follow);
  void refused(JobRef job);
  void lost(JobRef job);

  void cancel_sent(const Name& name);
  void cancelled(const Name& name, const std::string& id);

  void audit();  // before the ledger's
  std::uint64_t duplicates() const { return duplicates_; }
  std::uint64_t replaced() const { return replaced_; }

  std::uint64_t bodies = 0, fresh_ids = 0;  // The callers share these counts, so they meet on the same IDs.

 private:
  struct Job {
    Name name;
    bool replaces = false;
    ledger::PublishRef publish = 0;
    std::optional<ledger::CancelRef> cancel{};  // Any job of an ID that moves may be cancelled, until the audit knows better.
    Instant sent{}, known = Instant::never(), gone = Instant::never();
    std::uint64_t last_run = UINT64_MAX;  // of the Broker that can have stored it
    std::uint64_t first_run = 0;
    std::string id{};
    bool refused = false;
    bool in_doubt() const { return id.empty() && !refused; }
  };
  struct History {
    std::vector<JobRef> jobs;
    bool cancel_was_sent = false;
  };

  bool may_forget() const { return stage_.swarm.declared == 2 && stage_.swarm.removals > 0; }  // The Topic may be deleted.
  void acknowledge(Job& job, const std::string& id);
  void check_pair(const Job& older, const Job& newer);
  void take_back(Job& job);

  Stage& stage_;
  std::vector<Job> jobs_;
  std::map<Name, History> histories_;
  std::vector<std::pair<JobRef, std::string>> claims_;  // duplicates whose ids belong to one of several jobs in doubt
  std::uint64_t duplicates_ = 0, replaced_ = 0;
};

}  // namespace rq::sim
