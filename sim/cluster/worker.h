// A worker that knows only the proxies, and pulls one job at a time over HTTP. It changes proxies, leaves while it waits, repeats
// requests that have failed, and extends its lease during a long job.
//
//  PU5 A worker whose token is void gets no job, and no other worker is refused because of it.
#pragma once

#include <memory>
#include <string>

#include "sim/cluster/pull_record.h"
#include "sim/kit/http_text.h"
#include "sim/kit/link.h"

namespace rq::sim::cluster {

class PullWorker final : public io::Shard {
 public:
  struct Role {
    std::string topic, channel;
    PullRecord* record = nullptr;           // null: its messages are not in the account
    std::int64_t job_ns = 0;                // at most
    const Credentials* intruder = nullptr;  // It shows these, which are void or will be, in place of the application's.
  };
  PullWorker(Stage& stage, io::Host& host, Role role);

  void expire(Now now) override;
  void settle(Now now) override;
  Instant next_deadline() const override;
  std::uint64_t finished() const { return finished_; }

 private:
  enum class Deed : std::uint8_t { receive, extend, finish, requeue, repeat };

  bool chance(std::uint32_t per_1024) { return !stage_.calm && random_.chance(per_1024); }
  std::int64_t up_to(std::int64_t ns) { return static_cast<std::int64_t>(random_.below(static_cast<std::uint64_t>(ns) + 1)); }
  void ask(Now now);
  void on_reply(const HttpReply& reply, Now now);
  bool is_refused_intruder(const HttpReply& reply);
  void on_message(const HttpReply& reply, Now now);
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
  std::string token_, id_, receipt_;
  std::uint64_t finished_ = 0;
};

}  // namespace rq::sim::cluster
