#include "sim/console/stock.h"

#include <fmt/format.h>

#include <algorithm>

namespace rq::sim::desk {

void Stock::on_begun(const manage::Target& target, bool stays) {
  taking_.insert(target);
  for (auto& [broker, shelves] : shelves_) {
    for (auto& [channel, shelf] : shelves) {
      if (!covers(target, channel)) continue;
      const bool there = shelf.there && stays;
      shelf = {there, there, site_.world().now(), 0, ++turns_};
    }
  }
}

void Stock::on_ended(const manage::Target& target) {
  if (taking_.erase(target) > 0) taken_[target] = site_.world().now();
}

void Stock::on_published(const std::string& broker, const std::string& topic, Instant sent) {
  ++published_;
  for (auto& [channel, shelf] : shelves_[broker])
    if (channel.topic == topic && shelf.counted && shelf.since <= sent) ++shelf.least;
}

bool Stock::is_disturbed(const manage::Target& channel, Instant since) const {
  return std::ranges::any_of(taking_, [&](const manage::Target& target) { return covers(target, channel); }) ||
         std::ranges::any_of(taken_, [&](const auto& entry) { return covers(entry.first, channel) && entry.second >= since; });
}

void Stock::begin_look(const std::string& broker) { looks_[broker] = {site_.world().now(), shelves_[broker]}; }

void Stock::end_look(const std::string& broker, const Depths& depths) {
  const Look& look = looks_[broker];
  auto& shelves = shelves_[broker];
  for (const auto& [channel, before] : look.shelves) {
    if (!before.counted || shelves[channel].turn != before.turn) continue;
    const auto depth = depths.find(channel);
    if (depth == depths.end()) {
      site_.fail(fmt::format("MS2: {} is gone from {}, and nobody deleted it", channel.text(), broker));
    } else if (depth->second < before.least) {
      site_.fail(fmt::format("MS1: {} at {} has {} messages, and got {} since it was last emptied", channel.text(), broker,
                             depth->second, before.least));
    }
  }
  for (const auto& [channel, depth] : depths) {
    Shelf& shelf = shelves[channel];
    if (!shelf.counted && !is_disturbed(channel, look.began)) shelf = {true, true, site_.world().now(), depth, ++turns_};
  }
}

}  // namespace rq::sim::desk
