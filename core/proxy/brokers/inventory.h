// Which Brokers the proxy may use, combined from the lists of several discovery instances.
//
//  I1 An instance counts for kStaleNs after its last response. Without any, the lists are stale, and WhenStale applies.
//  I2 When instances disagree, publishers() are those that all of them name, or those that any names if there are none.
//     all() is always the union, so that administration and statistics miss no Broker.
//  I3 A Broker has left when no instance names it any more. Silence does not count, so its connections outlive discovery.
//  I4 All lists are in the order of wire::precedes(), without repetitions.
//  I5 An outage of discovery can spread from one Broker to the next, so its last list may be its shortest. Lists that are
//     remembered therefore regain the publishers that it lost in the kLostNs before. all() does not, as they may have left.
//  I6 The same outage can leave only a Broker that takes no publishes. While discovery names no publisher and misses a Broker,
//     those that it lost are *spare*: they serve once the proxy has checked them itself.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "core/wire/producers.h"

namespace rq::proxy {

class Inventory {
 public:
  using Brokers = std::vector<wire::Producer>;
  static constexpr std::int64_t kStaleNs = 5 * kSecond, kLostNs = 300 * kSecond;
  static constexpr std::int64_t kFullNs = 3 * kSecond;  // lists are fetched again after this, whatever their revision says

  using Names = std::map<std::string, std::string>;  // by the Pod IP that stands in for one
  enum class WhenStale : std::uint8_t { forget, remember };

  explicit Inventory(std::size_t sources, WhenStale when_stale = WhenStale::forget)
      : sources_(sources), when_stale_(when_stale) {}

  // True: that source says nothing new, and counts as seen now. False: its lists are wanted.
  bool confirm(std::size_t source, std::uint64_t revision, Instant now);
  void learn(std::size_t source, std::uint64_t revision, Brokers publishers, Brokers all, Instant now, std::uint64_t expected = 0,
             Brokers stalled = {}, Names names = {}, bool unanswered = false);

  // Ends a round over all sources, and returns the publishers that have left. One that changed its address has left, too.
  std::vector<wire::Producer> end_round(Instant now);

  const Brokers& publishers() const { return publishers_; }
  const Brokers& all() const { return all_; }
  const Brokers& named() const { return named_; }  // the publishers that have not left
  const Brokers& known() const { return known_; }  // all(), named() and spare()
  const Brokers& spare() const { return spare_; }
  bool is_spare(const wire::Producer& broker) const { return std::ranges::binary_search(spare_, broker, wire::precedes); }
  std::uint64_t missing() const { return expected_ - std::min<std::uint64_t>(expected_, all_.size()); }  // from all()
  bool has_several() const { return all_.size() + missing() > 1; }  // A Broker that is down counts too.
  bool rules_out(std::uint64_t node_id) const;  // Every Broker is listed, and none with this id has left lately.
  const wire::Producer* lost_since(std::uint64_t node_id, Instant since) const;  // It was listed then, and is no more.
  bool sources_agree() const { return agree_; }
  const Brokers& stalled() const { return stalled_; }              // by any instance; empty while stale
  const std::string& name_of(const wire::Producer& broker) const;  // that it broadcasts, or did until it was lost
  std::string name_at(const std::string& address) const;  // of the Broker that is there, or else of the last one that was
  bool stale() const { return stale_; }
  Instant confirmed_at() const { return confirmed_at_; }     // the latest response that the lists contain
  Instant confirmed_at(const wire::Producer& broker) const;  // the latest one that had this Broker

 private:
  struct Lost {
    wire::Producer broker;
    std::string name;
    Instant confirmed_at;
  };
  struct Source {
    std::uint64_t revision = 0;
    Brokers publishers, all;
    Instant seen_at, full_at;
    std::uint64_t expected = 0;
    Brokers stalled;
    Names names;
    bool unanswered = false;
  };
  Brokers recall_lost();
  void restore_lost();

  std::vector<std::optional<Source>> sources_;
  const WhenStale when_stale_;
  Brokers publishers_, all_, known_, stalled_, spare_;
  std::vector<Lost> lost_;
  Names names_;
  Instant confirmed_at_{};
  Brokers named_;  // the publishers of any source, in the latest round that had a source
  std::uint64_t expected_ = 0;
  bool agree_ = true, stale_ = true;
};

}  // namespace rq::proxy
