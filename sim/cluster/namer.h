// An application that knows only the proxies, and names its jobs in a Topic whose home stays. It sends each job until it has
// three responses, some with a unique ID and some with only a request ID, and then looks the job up.
//
//  UC1 All responses name the same job, and so does the lookup of its unique ID.
#pragma once

#include <string>

#include "sim/cluster/stage.h"
#include "sim/kit/caller.h"

namespace rq::sim::cluster {

class Namer {
 public:
  Namer(Stage& stage, SimDisk& disk, std::string topic);
  bool idle() const { return !asking_; }

 private:
  void go_on();
  void ask(std::string_view method, const std::string& target, const std::string& body, Caller::Then then);
  void publish();
  void look_up();
  void fail(const HttpReply& reply);
  bool has_unique_id() const { return number_ % 3 != 0; }

  Stage& stage_;
  Caller caller_;
  Random random_;
  const std::string topic_;
  std::uint64_t number_ = 0, responses_ = 0;  // of the job
  std::string id_;
  Instant first_sent_{};
  bool asking_ = false;
};

}  // namespace rq::sim::cluster
