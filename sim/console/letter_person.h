// Somebody from support, who pages through the failed jobs and retries or discards some or all. They hesitate after a preview,
// and sometimes click twice.
//
//  FJ3 Paging shows no dead letter twice, and no body. On a quiet cluster it shows every one.
//  FJ4 A preview starts at most one change, and every change that starts is in the Console's log.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "sim/console/letter_book.h"
#include "sim/kit/caller.h"

namespace rq::sim::desk {

class LetterPerson {
 public:
  // `logged` has the ids of the changes whose start the Console has logged.
  LetterPerson(Site& site, LetterBook& book, const std::set<std::string>& logged, SimDisk& disk, const std::string& name);

  void rest();       // and then they act, until the run is calm
  void retry_all();  // once, when they are idle
  bool idle() const { return idle_; }
  std::uint64_t changes() const { return changes_; }  // that have started

  // By the dead letter's id: its job, if its error names that.
  using Listed = std::map<std::string, std::optional<std::size_t>>;
  using Then = std::function<void(const Listed& listed)>;
  void list(std::uint64_t pages_max, Then then) { list_after("", pages_max, {}, std::move(then)); }

 private:
  void ask(Caller& caller, std::string_view route, const std::string& body, Caller::Then then);
  void unlock(std::function<void()> then);
  void list_after(const std::string& cursor, std::uint64_t pages_max, Listed listed, Then then);
  void choose(const Listed& listed);
  void preview(boost::json::object request, LetterBook::Order order);
  void apply(const kube::Json& preview);
  void on_applied(const HttpReply& reply);

  Site& site_;
  LetterBook& book_;
  const std::set<std::string>& logged_;
  Random draws_;
  Caller caller_, second_click_;
  std::string cookie_, csrf_;
  std::uint64_t clicks_open_ = 0;  // with the current preview
  std::set<std::string> started_;  // the IDs of its changes
  std::uint64_t changes_ = 0;
  bool idle_ = false;
};

}  // namespace rq::sim::desk
