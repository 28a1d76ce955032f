// Splits the backlog of a Broker that has become a Topic's home again. The jobs that other Brokers took in between belong after
// its earlier part, and before the next one. Pure.
//
//  I1 The ends rise, and a Channel passes them in order.
//  I2 An end is forgotten once every Channel with a limit has passed it.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/storage/format/owners_file.h"

namespace rq::queue {

class BacklogParts {
 public:
  void end_at(storage::PartEnd end) {
    if (end.position > (ends_.empty() ? 0 : ends_.back().position)) ends_.push_back(end);  // I1
  }

  // The end of the part that this Channel is in, unless that is the last part.
  std::optional<storage::PartEnd> end_for(std::string_view channel) const {
    const auto passed = passed_.find(channel);
    const auto end =
        std::ranges::upper_bound(ends_, passed == passed_.end() ? 0 : passed->second, {}, &storage::PartEnd::position);
    return end == ends_.end() ? std::nullopt : std::optional(*end);
  }

  void pass(const std::string& channel) { passed_[channel] = end_for(channel).value().position; }

  template <std::ranges::range Names>
  void forget_passed_by(const Names& channels) {  // I2
    const auto is_in_the_first = [this](const std::string& channel) { return end_for(channel) == ends_.front(); };
    while (!ends_.empty() && std::ranges::none_of(channels, is_in_the_first)) ends_.erase(ends_.begin());
    if (ends_.empty()) passed_.clear();
  }

  const std::vector<storage::PartEnd>& ends() const { return ends_; }

 private:
  std::vector<storage::PartEnd> ends_;
  std::map<std::string, storage::Position, std::less<>> passed_;  // by Channel
};

}  // namespace rq::queue
