#include "sim/originals/book.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace rq::sim::originals {
namespace {

bool is_unfinished(const std::string& state) { return state == "waiting" || state == "in_flight" || state == "deferred"; }

std::string text_of(const Book::Key& job, const Book::Places& places) {
  return fmt::format("{} has the messages [{}] and the letters [{}] in {}", job.second, fmt::join(places.messages, " "),
                     fmt::join(places.letters, " "), job.first);
}

}  // namespace

void Book::cancelled(const wire::CancelResult& result) {
  for (const wire::Fate& fate : result.channels)
    if (is_unfinished(fate.state) || fate.state == "finished") over_.insert({fate.channel, result.id});
}

void Book::took_letters(const Key& job) {
  const auto places = listing_.find(job);
  if (places != listing_.end() && !untraceable_.contains(job))
    taken_letters_.insert(places->second.letters.begin(), places->second.letters.end());
}

std::string Book::end_round(Listing listing) {
  std::erase_if(over_, [this](const Key& job) { return rewound_.contains(job.first) || untraceable_.contains(job); });
  for (const auto& [job, places] : listing) {
    if (over_.contains(job)) return "OR1: a job was called cancelled or finished, and is back: " + text_of(job, places);
    if (std::ranges::any_of(places.letters, [this](const std::string& id) { return taken_letters_.contains(id); }))
      return "OR3: a request by the original ID has left a dead letter: " + text_of(job, places);
  }
  for (const auto& [job, places] : listing_)
    if (!listing.contains(job) && !removable_.contains(job)) return "OR4: a job is lost: " + text_of(job, places);
  listing_ = std::move(listing);
  removable_.clear();
  taken_letters_.clear();
  rewound_.clear();
  return {};
}

std::string Book::judge_find(const Key& job, const wire::Fate& fate) const {
  if (untraceable_.contains(job)) return {};
  const Places places = listing_.contains(job) ? listing_.at(job) : Places{};
  const bool runs = is_unfinished(fate.state) || is_unfinished(fate.redriven_state);
  if (runs != places.messages.empty() && std::ranges::equal(fate.letter_ids, places.letters)) return {};
  return fmt::format("OR2: find says something else: {} {} with the letters [{}], but {}", fate.state, fate.redriven_state,
                     fmt::join(fate.letter_ids, " "), text_of(job, places));
}

}  // namespace rq::sim::originals
