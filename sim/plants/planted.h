// The switch of the planted bugs. The patched copies of core/ ask it, and simulations and tests set it.
#pragma once

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace rq::sim {

// While this object lives, the named bugs of the catalogue are on in every simulated process.
class Planted {
 public:
  explicit Planted(std::set<std::string> names = {}) { set(std::move(names)); }
  Planted(const Planted&) = delete;
  Planted& operator=(const Planted&) = delete;
  ~Planted() { std::erase(active_, this); }

  void set(std::set<std::string> names) {
    std::erase(active_, this);
    names_ = std::move(names);
    if (!names_.empty()) active_.push_back(this);
  }

  static bool is_on(const char* name) { return !active_.empty() && is_named(name); }

 private:
  [[gnu::noinline]] static bool is_named(const char* name) {
    for (const Planted* each : active_)
      if (std::find(each->names_.begin(), each->names_.end(), name) != each->names_.end()) return true;
    return false;
  }

  static inline std::vector<const Planted*> active_;
  std::set<std::string> names_;
};

}  // namespace rq::sim
