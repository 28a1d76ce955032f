// A worker of the Channel "c" of the Topic "t", for the drills.
#pragma once

#include "sim/drills/scene.h"
#include "sim/kit/pull_replies.h"

namespace rq::sim::drills {

using Jobs = std::vector<PulledJob>;

class Worker {
 public:
  Worker(Scene& scene, std::string host) : s_(scene), host_(std::move(host)) {}

  Jobs receive(Number max, Text query = "&wait=0");  // Empty after a 204. With 0, the receive has no `max`.
  // `result` is "taken", or the reason of the 410 that each of the jobs must get.
  void send(Text verb, const Jobs& jobs, Text result = "taken", Text query = "");

 private:
  HttpReply post(const std::string& target);

  Scene& s_;
  const std::string host_;
};

}  // namespace rq::sim::drills
