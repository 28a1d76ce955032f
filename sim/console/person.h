// Somebody at the Console's page: unlocks, looks at what a change would do, and makes it; again and again until all is calm.
#pragma once

#include <boost/json/object.hpp>
#include <string>
#include <string_view>

#include "sim/console/journal.h"
#include "sim/kit/caller.h"

namespace rq::sim::desk {

class Person {
 public:
  Person(Site& site, const Plan& plan, Journal& journal, SimDisk& disk, std::string name);
  void begin() { rest(); }

 private:
  void rest();
  void act();
  void unlock();
  void preview();
  void on_preview(const HttpReply& reply);
  boost::json::object draw_request();
  void post(std::string_view what, const boost::json::object& body, Caller::Then then);
  // True: the session is over, or nobody answers. The next change begins with another one.
  bool is_locked(const HttpReply& reply);

  Site& site_;
  const Plan& plan_;
  Journal& journal_;
  Random draws_;
  Caller caller_;
  std::string cookie_, csrf_;
  boost::json::object request_;
};

}  // namespace rq::sim::desk
