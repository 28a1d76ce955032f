// Follows every operation by the object that it stands in, and holds the Console to:
//
//  MJ1 An operation leaves its object when each owner has done it, or says there why it failed. A Channel's may end with its
//      Topic.
//  MJ2 An owner is recorded as done when it is, and is not asked again from then on.
//  MJ3 What was answered with 202 stands in an object, and what was refused never does.
//  MJ4 Objects of Topics and Channels that last are never deleted.
//  MJ5 No operation begins on a Channel while one is pending on its Topic, nor the other way round.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>

#include "sim/console/effects.h"
#include "sim/console/names.h"
#include "sim/console/stock.h"

namespace rq::sim::desk {

class Journal {
 public:
  Journal(Site& site, Names& names, Stock& stock, Effects& effects)
      : site_(site), names_(names), stock_(stock), effects_(effects) {}

  void on_change(const Change& change);  // of the API server
  void on_log(std::string_view event, std::string_view fields);
  void on_order(const std::string& operation, const std::string& topic) { effects_.on_ordered(operation, topic); }
  void on_answer(const std::string& operation, int status);  // to a person who wanted that change

  std::string pending();  // the first operation that is under way; empty: none
  std::uint64_t begun() const { return begun_.size(); }
  std::uint64_t ended() const { return ended_; }
  std::uint64_t failed() const { return failed_; }

 private:
  void begin(const manage::Resource& resource);
  void check_alone(const manage::Resource& resource);
  void go_on(const manage::Resource& was, const manage::Resource& is);
  void end(const manage::Resource& was, const manage::Resource& is);
  void fail(const manage::Resource& resource, std::string_view what);

  Site& site_;
  Names& names_;
  Stock& stock_;
  Effects& effects_;
  std::set<std::string> begun_, refused_;                            // operations
  std::map<std::pair<std::string, std::string>, Instant> recorded_;  // operation and Broker that has done it
  std::uint64_t ended_ = 0, failed_ = 0;
};

}  // namespace rq::sim::desk
