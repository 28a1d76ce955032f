// The producers and the HTTP workers of the Channel "c" of the Topic "t", and what `doctor` says about them. The workers know
// only the proxy. Like real ones, they shrug off a request that fails.
#pragma once

#include "sim/drills/proxy_scene.h"
#include "sim/kit/pull_replies.h"

namespace rq::sim::drills {

class Team {
 public:
  static constexpr Number kForever = 1'000'000'000;

  // Starts one to three Brokers and the proxy. `settings` are those of the Topic's entry in the topics file.
  explicit Team(ProxyScene& scene, Text settings = "");

  void publish(Number count, Text body = "job");
  void work_for(Number ms);
  void kill() { running_.clear(); }  // The leases stay until they expire.
  void stop();                       // The workers give their jobs back, and ask for no more.
  Number running() const { return std::ssize(running_); }
  std::string doctor();  // "code: detail; " for each finding

  Number slots = 1;  // jobs at a time
  Number job_ms = 0, lease_ms = 60'000;
  bool extends = true;
  Number publish_every_ms = 0;  // 0: never
  Number grace_seconds = 60;

  static constexpr Text kEndlessJob = "endless";  // With this body, a job is dropped without a word.

 private:
  struct Running {
    std::string receipt;
    Number done_at, extend_at;
  };

  HttpReply ask(const std::string& host, Text method, const std::string& target, Text content = "");
  void tend_jobs();
  void fill_slots();

  ProxyScene& s_;
  Client& client_;
  std::vector<Running> running_;
  Number published_at_ = 0;
};

}  // namespace rq::sim::drills
