// Which Brokers the proxy may use, combined from the lists of several discovery instances.
//
//  I1 An instance counts for kStaleNs after its last response. Without any, both lists are empty.
//  I2 When instances disagree, publishes go to the Brokers that all of them name, or to those that any names if there are none.
//     all() is always the union, so that administration and statistics miss no Broker.
//  I3 A Broker has left when no instance names it any more. Silence does not count, so its connections outlive discovery.
//  I4 Both lists are in the order of wire::precedes(), without repetitions.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

#include "core/base/time.h"
#include "core/wire/producers.h"

namespace rq::proxy {

class Inventory {
 public:
  using Brokers = std::vector<wire::Producer>;
  static constexpr std::int64_t kStaleNs = 5 * kSecond;
  static constexpr std::int64_t kFullNs = 3 * kSecond;  // lists are fetched again after this, whatever their revision says

  explicit Inventory(std::size_t sources) : sources_(sources) {}

  // True: that source says nothing new, and counts as seen now. False: its lists are wanted.
  bool confirm(std::size_t source, std::uint64_t revision, Instant now);
  void learn(std::size_t source, std::uint64_t revision, Brokers publishers, Brokers all, Instant now,
             std::uint64_t expected = 0);

  // Ends a round over all sources, and returns the publishers that have left. One that changed its address has left, too.
  std::vector<wire::Producer> end_round(Instant now);

  const Brokers& publishers() const { return publishers_; }
  const Brokers& all() const { return all_; }
  const Brokers& named() const { return named_; }  // the publishers that have not left
  std::uint64_t missing() const { return expected_ - std::min<std::uint64_t>(expected_, all_.size()); }  // from all()
  bool sources_agree() const { return agree_; }

 private:
  struct Source {
    std::uint64_t revision = 0;
    Brokers publishers, all;
    Instant seen_at, full_at;
    std::uint64_t expected = 0;
  };
  std::vector<std::optional<Source>> sources_;
  Brokers publishers_, all_;
  Brokers named_;  // the publishers of any source, in the latest round that had a source
  std::uint64_t expected_ = 0;
  bool agree_ = true;
};

}  // namespace rq::proxy
