// HTTP workers that behave like our libraries: each has a name, and renews a lease after a third of it. They work for the Channel
// "c" of the Topic "t" through the proxy.
#pragma once

#include <deque>

#include "core/kube/json.h"
#include "sim/drills/team.h"

namespace rq::sim::drills {

class Fleet {
 public:
  struct Job {
    std::string receipt;
    Number done_at, renew_at;
  };
  struct Member {
    std::string user_agent;
    Number slots = 0;
    std::vector<Job> jobs{};

    void kill() {
      slots = 0;
      jobs.clear();
    }
  };

  explicit Fleet(ProxyScene& scene) : s_(scene), cluster_(scene), client_(scene.dial("proxy:4151", "")) {}

  Member& hire(Text name, Number slots);
  void publish(Number count) { cluster_.publish(count); }
  void work_until(Number time);
  void take_a_job(Member& member);  // It gets one before the others do.

  kube::Json page();                      // what the Console would show for the Channel
  std::string doctor(Number between_ms);  // "code: detail; " for each finding of two readings

  std::vector<Number> job_ms{};  // Each job takes one of these.
  Number lease_ms = 60'000;
  Number publish_every_ms = 0;  // 0: never
  std::deque<Member> members;

 private:
  HttpReply ask(const std::string& host, Text method, const std::string& target, const std::string& user_agent = "curl");
  bool receive(Member& member);
  void tend_jobs(Member& member);

  ProxyScene& s_;
  Team cluster_;  // Its own workers never run.
  Client& client_;
  Number publish_at_ = 0;
};

}  // namespace rq::sim::drills
