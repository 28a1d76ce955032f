// What the application may expect of its jobs. The book learns where they are from the bodies in the Channels and their dead
// letters, and not from what the Broker says about IDs.
//
//  OR1 A job that a cancel has called cancelled or finished stays away from its Channel and its dead letters, until a rewind.
//  OR2 A find by the original ID names every dead letter of the job, and says whether the job is unfinished.
//  OR3 A purge or redrive by the original ID takes every dead letter that the job had before.
//  OR4 A job leaves a Channel and its dead letters only if it is cancelled or purged.
//
// A crash can lose the origin of a letter or copy that is just being written. Only OR4 applies to such a job from then on.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>

#include "core/wire/cancellation.h"

namespace rq::sim::originals {

class Book {
 public:
  using Key = std::pair<std::string, std::string>;  // the Channel and the original ID
  struct Places {
    std::set<std::string> messages{}, letters{};  // IDs
  };
  using Listing = std::map<Key, Places>;

  const Listing& listing() const { return listing_; }  // from the end of the previous round

  // What has happened in a round, in any order.
  void may_remove(const Key& job) { removable_.insert(job); }
  void cancelled(const wire::CancelResult& result);
  void took_letters(const Key& job);
  void rewound(const std::string& channel) { rewound_.insert(channel); }
  void origin_may_be_lost(const Key& job) { untraceable_.insert(job); }

  // These return the broken rule, or nothing.
  std::string end_round(Listing listing);
  std::string judge_find(const Key& job, const wire::Fate& fate) const;

 private:
  Listing listing_;
  std::set<Key> over_, untraceable_;
  std::set<Key> removable_;              // in this round
  std::set<std::string> taken_letters_;  // likewise
  std::set<std::string> rewound_;        // likewise
};

}  // namespace rq::sim::originals
