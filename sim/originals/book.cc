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

void Book::cancel_sent(const Key& job) { named_.insert(job); }

void Book::finish_sent(const Key& job) {
  finished_.insert(job);
  may_remove(job);
}

void Book::discard_sent(const Key& job) {
  discarded_.insert(job);
  may_remove(job);
}

std::string Book::judge_end(const Key& job, const std::string& state) const {
  const bool wrong = state == "finished"                                 ? !finished_.contains(job) && !may_be_cancelled(job)
                     : state == "discarded" || state == "letter_removed" ? !discarded_.contains(job)
                                                                         : state.starts_with("finished_or_");
  return wrong ? fmt::format("OR8: {} is called {} in {}", job.second, state, job.first) : "";
}

std::string Book::cancelled(const wire::CancelResult& result, bool for_all) {
  if (for_all) over_for_all_.insert(result.id);
  for (const wire::Fate& fate : result.channels) {
    if (is_unfinished(fate.state)) taken_.insert({fate.channel, result.id});
    if (is_unfinished(fate.state) || fate.state == "finished" || fate.state == "discarded")
      over_.insert({fate.channel, result.id});
    if (std::string broken = judge_end({fate.channel, result.id}, fate.state); !broken.empty()) return broken;
  }
  return {};
}

void Book::took_letters(const Key& job) {
  const auto places = listing_.find(job);
  if (places != listing_.end()) taken_letters_.insert(places->second.letters.begin(), places->second.letters.end());
}

std::string Book::end_round(Listing listing) {
  for (const auto& [job, places] : listing) {
    if (over_.contains(job)) return "OR1: a job was called cancelled or finished, and is back: " + text_of(job, places);
    if (std::ranges::any_of(places.letters, [this](const std::string& id) { return taken_letters_.contains(id); }))
      return "OR3: a request by the original ID has left a dead letter: " + text_of(job, places);
  }
  for (const auto& [job, places] : listing_)
    if (!listing.contains(job) && !removable_.contains(job)) return "OR4: a job is lost: " + text_of(job, places);
  for (const std::string& channel : rewound_)
    for (const std::string& id : jobs_)
      if (const Key job{channel, id}; !listing.contains(job) && !removable_.contains(job) && !may_be_cancelled(job))
        return "OR5: a rewind leaves out a job that nobody has cancelled there: " + text_of(job, {});
  listing_ = std::move(listing);
  removable_.clear();
  taken_letters_.clear();
  rewound_.clear();
  return {};
}

std::string Book::judge_new_channel(const std::string& channel, const Listing& listing) const {
  for (const std::string& id : jobs_) {
    const Key job{channel, id};
    const Places places = listing.contains(job) ? listing.at(job) : Places{};
    if (places.messages.empty() ? may_be_cancelled(job) : places.messages == std::set{id} && !over_for_all_.contains(id))
      continue;
    return fmt::format("OR6: a new Channel is wrong about a job that is {}cancelled for all: {}",
                       over_for_all_.contains(id) ? "" : "not ", text_of(job, places));
  }
  return {};
}

std::string Book::judge_find(const Key& job, const wire::Fate& fate) const {
  if (std::string broken = judge_end(job, fate.state == "redriven" ? fate.redriven_state : fate.state); !broken.empty())
    return broken;
  const Places places = listing_.contains(job) ? listing_.at(job) : Places{};
  if (fate.cancelled && (*fate.cancelled ? !may_be_cancelled(job) : taken_.contains(job)))
    return fmt::format("OR2: find says cancelled={} of {} in {}", *fate.cancelled, job.second, job.first);
  const bool runs = is_unfinished(fate.state) || is_unfinished(fate.redriven_state);
  if (runs != places.messages.empty() && std::ranges::equal(fate.letter_ids, places.letters)) return {};
  return fmt::format("OR2: find says something else: {} {} with the letters [{}], but {}", fate.state, fate.redriven_state,
                     fmt::join(fate.letter_ids, " "), text_of(job, places));
}

}  // namespace rq::sim::originals
