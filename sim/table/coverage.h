// How many seeds of a series reach each probe, and draw each setting. The settings come from the product's own tables, so a new
// key, field, condition or flag appears here by itself, with no seed.
#pragma once

#include <cstdint>
#include <map>
#include <string>

namespace rq::sim {

class Coverage {
 public:
  void begin_seed();
  void end_seed();
  void print();  // scripts/suite/reach.py reads these lines.

 private:
  std::uint64_t seeds_ = 0;
  std::map<std::string, std::uint64_t> hits_before_;  // by probe
  std::map<std::string, std::uint64_t> seeds_with_;
};

}  // namespace rq::sim
