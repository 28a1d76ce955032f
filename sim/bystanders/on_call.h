// The person on call, who runs the real rustqueuectl while the traffic goes on, and knows only what `doctor` says.
#pragma once

#include <string>
#include <vector>

#include "core/ctl/common/command.h"
#include "sim/bystanders/traffic.h"
#include "sim/kit/program_process.h"

namespace rq::sim::bystanders {

struct Finding {
  std::string code, subject, topic, channel, detail, last_resort;
};

class OnCall {
 public:
  OnCall(drills::BrokerScene& scene, const Plan& plan, Traffic& traffic, Record& record);

  std::vector<Finding> doctor();
  void follow(const Finding& finding);
  const std::string& last_error() const { return last_error_; }  // of a command that `doctor` has suggested

 private:
  void run(ctl::Command command);
  void change(ctl::Action action, const Finding& finding);
  void discard(ctl::Action action, const Finding& finding);

  drills::BrokerScene& scene_;
  const Plan& plan_;
  Traffic& traffic_;
  Record& record_;
  ctl::Command command_;
  std::string output_, last_error_;
  ProgramProcess shell_;
};

}  // namespace rq::sim::bystanders
