// The answer of GET /v1/owners: the durable Channels and the agreed settings of every Topic, over all Brokers, frozen and
// draining ones included. Brokers ask for it to learn what the other owners of their Topics have.
//
//  I1 It is a snapshot of the catalog at the end of a cycle, and is dated by the oldest poll in it.
//  I2 It is complete only if every endpoint is in it, and at least the expected number of Brokers. With no expected number it is
//     incomplete.
//  I3 The revision depends on the list alone, so replicas that know the same have the same revision.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/discovery/catalog.h"

namespace rq::discovery {

class Owners {
 public:
  struct Coverage {
    std::size_t endpoints = 0;
    std::optional<std::size_t> expected;  // Brokers
    bool listed = false;                  // the endpoints are the configured list, so they are all the Brokers
  };
  void refresh(const Catalog& catalog, const Coverage& coverage, Instant now);

  // The list is left out if `known_revision` is its revision.
  std::string json(std::string_view known_revision, Instant now) const;
  bool complete() const { return complete_; }
  std::optional<std::size_t> expected() const { return expected_; }
  std::uint64_t topics_that_differ() const { return differ_; }

 private:
  std::optional<std::uint64_t> catalog_changes_;  // that topics_ was made from
  std::string topics_ = "[]";
  std::uint64_t revision_ = 1;
  std::uint64_t differ_ = 0;
  bool complete_ = false;
  std::optional<std::size_t> expected_;
  Instant dated_{};
};

}  // namespace rq::discovery
