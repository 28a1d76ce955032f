// All Topics and Channels of one queue as Kubernetes remembers them, kept up to date by two watches.
//
//  I1 What was written here is known at once, without the watch.
//  I2 A row is there until the next settle().
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/kube/informer.h"
#include "core/manage/resource.h"

namespace rq::manage {

class Records {
 public:
  using Row = const Resource*;
  using Rows = std::map<Target, Row>;  // a Topic stands before its Channels

  Records(kube::Client& client, std::string name_space, std::string queue);

  void start(Now now);
  bool take(kube::Event& event);         // false: it belongs to somebody else
  void learn(const kube::Json& object);  // from the answer to a write
  void forget(const Target& target);
  void settle();  // reads what changed

  bool known() const { return topics_.informer.known() && channels_.informer.known(); }
  const std::string& trouble() const {  // why nothing new comes; empty: it does
    return topics_.informer.trouble().empty() ? channels_.informer.trouble() : topics_.informer.trouble();
  }
  const Rows& rows() const { return rows_; }
  Row find(const Target& target) const;               // null: there is none
  std::uint64_t changes() const { return changes_; }  // that settle() has read

 private:
  struct Kind {
    kube::Informer informer;
    std::uint64_t read = 0;                                       // of its changes
    std::map<std::string, std::unique_ptr<const Resource>> rows;  // by the names of their objects. Null: not one of ours
  };
  void read(Kind& kind);

  const std::string queue_;
  Kind topics_, channels_;
  std::uint64_t changes_ = 0;
  Rows rows_;
};

using Listed = std::vector<Resource>;  // in the order of Rows: copies for who reads them elsewhere

}  // namespace rq::manage
