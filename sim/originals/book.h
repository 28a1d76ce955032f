// What the application may expect of its jobs. The book learns where they are from the bodies in the Channels and their dead
// letters, and not from what the Broker says about IDs.
//
//  OR1 A job that a cancel has called cancelled or finished stays away from its Channel and its dead letters for good.
//  OR2 A find by the original ID names every dead letter of the job, and says whether the job is unfinished or
//      cancelled.
//  OR3 A purge or redrive by the original ID takes every dead letter that the job had before.
//  OR4 A job leaves a Channel and its dead letters only if it is finished, cancelled or emptied there, or purged.
//  OR5 A rewind brings back every job that nobody has cancelled in that Channel.
//  OR6 A new Channel gets each job once, unless it was cancelled for all. Then it does not get it.
//  OR7 Every dead letter has its original ID, and its error if it was rejected.
//  OR8 A job is called finished only if a worker has finished it or it was cancelled, and discarded only if it was emptied or
//      purged. The Broker always knows which.
//
// A crash excuses nothing.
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
  void published(const std::string& id) { jobs_.insert(id); }
  void cancel_sent(const Key& job);  // The empty name stands for all Channels.
  void took_letters(const Key& job);
  void rewound(const std::string& channel) { rewound_.insert(channel); }  // with success
  void finish_sent(const Key& job);
  void discard_sent(const Key& job);

  // These return the broken rule, or nothing.
  std::string cancelled(const wire::CancelResult& result, bool for_all);
  std::string end_round(Listing listing);
  std::string judge_new_channel(const std::string& channel, const Listing& listing) const;
  std::string judge_find(const Key& job, const wire::Fate& fate) const;

 private:
  std::string judge_end(const Key& job, const std::string& state) const;
  bool may_be_cancelled(const Key& job) const { return named_.contains(job) || named_.contains({"", job.second}); }

  Listing listing_;
  std::set<std::string> jobs_, over_for_all_;
  std::set<Key> named_, taken_, over_;   // by a cancel: asked for, found unfinished, and called over
  std::set<Key> finished_, discarded_;   // by a request that may have failed
  std::set<Key> removable_;              // in this round
  std::set<std::string> taken_letters_;  // likewise
  std::set<std::string> rewound_;        // likewise
};

}  // namespace rq::sim::originals
