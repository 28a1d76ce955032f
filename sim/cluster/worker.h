// A worker that knows only the proxies, and pulls one job or one batch at a time over HTTP. It changes proxies, leaves while it
// waits, repeats requests that have failed, gives jobs back, and extends its leases during a long job.
//
//  PU5 A worker whose token is void gets no job, and no other worker is refused because of it.
//  PU8 A live lease gets no 410 unless its Broker has crashed. Its time stands still while that Broker is cleanly stopped.
//  PU9 A batch has at most `max` jobs and 256 KiB of bodies. Only a larger job comes in the raw form instead.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "sim/cluster/pull_record.h"
#include "sim/kit/link.h"
#include "sim/kit/pull_replies.h"

namespace rq::sim::cluster {

class PullWorker final : public io::Shard {
 public:
  struct Role {
    std::string topic, channel;
    PullRecord* record = nullptr;           // null: its messages are not in the account
    std::int64_t job_ns = 0;                // at most
    const Credentials* intruder = nullptr;  // It shows these, which are void or will be, in place of the application's.
    std::int64_t max = 0;                   // at most; 0: it uses only the forms for single jobs
    bool https = false;
  };
  PullWorker(Stage& stage, io::Host& host, Role role);

  void expire(Now now) override;
  void settle(Now now) override;
  Instant next_deadline() const override;
  std::uint64_t finished() const { return finished_; }

 private:
  enum class Deed : std::uint8_t { receive, extend, finish, requeue, give_back, repeat };
  struct Job {
    std::string id, receipt;
    bool may_be_over = false;  // An answer has failed and may have had its effect, or somebody may cancel it.
  };
  // The leases of a batch end together. That is not before `ends_at`, plus the Broker's time away beyond `away_ns`.
  struct Leases {
    std::uint64_t broker = 0;
    Instant received_at{}, ends_at{};
    std::int64_t away_ns = 0;
  };

  bool chance(std::uint32_t per_1024) { return !stage_.calm && random_.chance(per_1024); }
  std::int64_t up_to(std::int64_t ns) { return static_cast<std::int64_t>(random_.below(static_cast<std::uint64_t>(ns) + 1)); }
  bool uses_batches() const { return role_.max > 0; }
  void ask(Now now);
  std::string begin_receive();
  std::string begin_receipts();
  void on_reply(const HttpReply& reply, Now now);
  bool is_refused_intruder(const HttpReply& reply);
  void on_failure(int status, Now now);
  void on_received(const HttpReply& reply, Now now);
  void on_results(const HttpReply& reply, Now now);
  void judge_result(const Job& job, const ReceiptResult& result, Now now);
  void renew_leases(std::int64_t lease_ms, Now now);
  void work(Now now);

  Stage& stage_;
  io::Host& host_;
  const Role role_;
  Random random_;
  std::unique_ptr<Link> link_;
  std::uint64_t proxy_ = 0;
  Deed deed_ = Deed::receive;
  bool asking_ = false, asked_when_void_ = false;
  Instant at_{};  // of the next request, or when the one under way is given up
  Instant asked_at_{}, done_at_{};
  std::string token_;
  std::size_t max_ = 0;  // of the latest receive; 0: none
  std::vector<Job> jobs_;
  std::size_t asked_jobs_ = 0;  // The first of them are in the request.
  bool listed_ = false;
  Leases leases_;
  std::uint64_t finished_ = 0;
};

}  // namespace rq::sim::cluster
