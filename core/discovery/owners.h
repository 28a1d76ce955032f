// The answer of GET /v1/owners: the durable Channels and the agreed settings of every Topic, over all Brokers, frozen and
// draining ones included. Brokers ask for it to learn what the other owners of their Topics have.
//
//  I1 It is a snapshot of the catalog at the end of a cycle, and is dated by the oldest poll in it.
//  I2 It is complete only if every endpoint is in it, and at least the expected number of Brokers. With no expected number it is
//     incomplete.
//  I3 The revision depends on the list alone, so replicas that know the same have the same revision.
//  I4 All answers share one copy of the list. A list that no Broker would read is not made.
//  I5 An incomplete answer also names the Channels that only absent Brokers had, so that a new owner keeps their jobs.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/slice.h"
#include "core/discovery/catalog.h"

namespace rq::discovery {

class Owners {
 public:
  static constexpr std::size_t kListBytesMax = wire::kRegistryBytesMax - 128;  // the rest is for the head

  struct Coverage {
    std::size_t endpoints = 0;
    std::optional<std::size_t> expected;  // Brokers
    bool listed = false;                  // the endpoints are the configured list, so they are all the Brokers
  };
  void refresh(Catalog& catalog, const Coverage& coverage, Instant now);

  struct Text {
    std::string head;
    Slice list;  // the rest of the document; empty if `known_revision` is its revision
    std::string whole() const { return head + std::string(text_of(list.bytes())); }
  };
  Text json(std::string_view known_revision, Instant now) const;
  bool too_long() const { return too_long_; }  // there is no answer
  bool complete() const { return complete_ && !too_long_; }
  std::optional<std::size_t> expected() const { return expected_; }
  std::size_t unreachable() const { return unreachable_; }  // Brokers that should answer, and do not
  std::uint64_t topics_that_differ() const { return differ_; }

 private:
  std::optional<std::uint64_t> catalog_changes_;  // that list_ was made from
  Slice list_ = Slice::copy_of(bytes_of("[]}"));
  std::uint64_t revision_ = 1;
  std::uint64_t differ_ = 0;
  bool complete_ = false, too_long_ = false;
  std::optional<std::size_t> expected_;
  std::size_t brokers_ = 0, unreachable_ = 0;
  Instant dated_{};
};

}  // namespace rq::discovery
