// What the HTTP API asks of the Broker as a whole: whether it is ready, and a drain. Implemented by the Broker.
#pragma once

namespace rq::broker {

class ServerView {
 public:
  virtual bool starting() const = 0;     // the directory is not open yet, or the volume and the token files not yet looked at
  virtual bool behind_nsqd() const = 0;  // the catch-up has left messages in nsqd's files
  virtual void set_drain(bool enabled, bool freeze) = 0;
  virtual void hand_over() = 0;  // until the drain ends

 protected:
  ~ServerView() = default;
};

}  // namespace rq::broker
