// A script of HTTP requests that an administrator sends to Brokers, one after the other. A request without a clear response is
// repeated every second, so a script outlasts restarts and partitions.
#pragma once

#include <deque>
#include <functional>
#include <string>

#include "sim/operator/site.h"

namespace rq::sim::ops {

class Errands {
 public:
  struct Errand {
    std::string pod, method, target;
    // Gets a response with status 200, 404 or 409. Without it, anything but 200 abandons the script.
    std::function<void(const HttpReply&)> then{};
    std::string body{};
    std::int64_t delay_ns = 0;  // before it is first sent
    bool once = false;          // It is never repeated, and `then` gets every outcome; status 0: no response.
  };

  explicit Errands(Site& site, const std::string& name = "errands");

  void add(Errand errand) { script_.push_back(std::move(errand)); }
  // A script is also abandoned when its Broker is removed, lost or without a Node, when it refuses a publish because it drains,
  // and when a publish or the creation of a Channel gets no response, since that could take effect at any later time.
  void abandon() { script_.clear(); }
  // Calls `when_idle` about once a second while there is no script.
  void run(std::function<void()> when_idle);
  bool idle() const { return script_.empty(); }
  void stop() { stopped_ = true; }
  bool exists(const std::string& pod) const;

 private:
  void next(std::int64_t delay_ns);
  void send();
  void take(const HttpReply& reply);
  std::string token(const kube::Json& pod, std::string_view key) const;

  Site& site_;
  Caller caller_;
  std::deque<Errand> script_;
  std::function<void()> when_idle_;
  bool stopped_ = false;
};

}  // namespace rq::sim::ops
