// A queue of Topics or Channels that wait for something. The link is a member of whoever waits, and leaves the queue when it is
// destroyed. A deletion therefore has no list to clean up.
#pragma once

#include <boost/intrusive/list.hpp>

#include "core/base/check.h"

namespace rq::queue {

template <class Item>
class WorkList {
 public:
  class Link : public boost::intrusive::list_base_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>> {
   public:
    explicit Link(Item& owner) : item(owner) {}
    Link(const Link&) = delete;
    Item& item;
  };

  // An item that waits already keeps its place.
  void add(Link& link) {
    if (!link.is_linked()) links_.push_back(link);
  }
  bool empty() const { return links_.empty(); }
  Item& front() const {
    RQ_CHECK(!empty());
    return links_.front().item;
  }
  Item& pop() {
    Item& first = front();
    links_.pop_front();
    return first;
  }
  // Takes out and visits each item that waits now. One that is added again after its visit waits for the next call.
  void drain(auto visit) {
    WorkList round;
    round.links_.swap(links_);
    while (!round.empty()) visit(round.pop());
  }

 private:
  boost::intrusive::list<Link, boost::intrusive::constant_time_size<false>> links_;
};

}  // namespace rq::queue
