#include "core/ctl/consume.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/utc.h"
#include "core/ctl/holding.h"
#include "core/ctl/table.h"

namespace rq::ctl {

void Consume::start(Now now) {
  begin_at_ = now.mono + kRetryNs;
  on_brokers(now);
}

void Consume::on_brokers(Now now) {
  for (auto& [name, owner] : owners_) owner.listed = false;
  for (const Broker& broker : session_.brokers) owners_.try_emplace(broker.name, Owner{broker.name}).first->second.listed = true;
  session_.find_brokers_at = now.mono + kRefreshNs;
}

void Consume::interrupt() {
  if (!std::exchange(stopping_, true) && !jobs_.empty())
    session_.terminal.complain(fmt::format("waiting for {}; a second signal ends them", count_of(jobs_.size(), "command")));
}

void Consume::settle(Now now) {
  for (auto& [name, owner] : owners_) tend(owner, now);
  for (const Terminal::Exit& exit : session_.terminal.take_exits()) take_exit(exit, now);
  const auto all = [this](auto holds) {
    return std::ranges::all_of(owners_, [&](const auto& entry) { return holds(entry.second); });
  };
  if (!announced_ && all([](const Owner& owner) { return owner.tried; })) {
    announced_ = true;
    if (fatal_.empty() && jobs_.empty() && all([](const Owner& owner) { return !owner.trouble.empty(); }))
      return session_.end(1, "no Broker could be followed");
    if (!stopping_ && all([](const Owner& owner) { return !owner.serves(); }))
      session_.terminal.complain(fmt::format("waiting for a Broker with the Topic {}", command_.argument));
  }
  // Otherwise the fastest Broker would serve every run of --count 1.
  if (announced_ || now.mono >= begin_at_) begin_at_ = Instant::never();
  tend_jobs(now);
  if (begin_at_ == Instant::never()) tend_offers(now);
  end_when_done(now);
  for (auto& [name, owner] : owners_)
    if (owner.link) owner.link->settle(now);
}

Instant Consume::next_deadline() const {
  Instant next = std::min(begin_at_, end_at_);
  for (const auto& [name, owner] : owners_)
    next = std::min(next, owner.link ? owner.link->next_deadline() : owner.listed ? owner.ask_at : next);
  for (const Offer& offer : offers_) next = std::min(next, offer.until);
  for (const Job& job : jobs_) next = std::min(next, job.held ? job.touch_at : next);
  return next;
}

// ---- the owners

// A SUB would create the Topic on a Broker that lacks it.
void Consume::on_answer(Answer answer, Now now) {
  Owner& owner = owners_.at(answer.broker);
  if (answer.failure.empty() && holding_of(command_, owner.name, answer.document).has_topic) {
    owner.link = std::make_unique<Subscription>(session_.host, session_.calls.nsq_address(owner.name), command_.argument,
                                                command_.channel, now, Subscription::Role::worker);
    return;
  }
  owner.ask_at = now.mono + kRetryNs;
  note(owner, answer.failure);
}

void Consume::tend(Owner& owner, Now now) {
  if (!owner.link) {
    if (!owner.listed || now.mono < owner.ask_at) return;
    owner.ask_at = Instant::never();
    return session_.calls.ask(owner.name, {.target = target_of("/v1/stats", {{"topic", command_.argument}}), .limit_ns = kReadNs},
                              now);
  }
  Subscription& link = *owner.link;
  for (const std::string& refusal : link.take_refusals()) {
    in_doubt_ = true;
    session_.terminal.complain(fmt::format("{}: {}", owner.name, refusal));
  }
  owner.unconfirmed = owner.unconfirmed && link.awaits_receipt();
  if (link.subscribed() || !link.failure().empty()) note(owner, link.failure());
  if (link.failure().empty()) {
    for (Message& message : link.take_messages()) take(owner, std::move(message), now);
    return;
  }
  if (link.hopeless()) {
    stopping_ = true;
    fatal_ = fmt::format("{}: {}; consume has neither TLS nor AUTH", owner.name, link.failure());
  }
  in_doubt_ = std::exchange(owner.unconfirmed, false) || in_doubt_;
  std::erase_if(offers_, [&](const Offer& offer) { return offer.owner == &owner; });
  taken_ -= jobs_.remove_if([&](const Job& job) { return job.owner == &owner && job.run == 0; });
  for (Job& job : jobs_) job.held = job.held && job.owner != &owner;
  if (!link.at_rest()) return;
  owner.link.reset();
  owner.ask_at = now.mono + kRetryNs;
}

void Consume::note(Owner& owner, const std::string& trouble) {
  owner.tried = true;
  if (std::exchange(owner.trouble, trouble).empty() != trouble.empty())
    session_.terminal.complain(owner.name + ": " + (trouble.empty() ? "following again" : trouble));
}

// ---- the messages

void Consume::take(Owner& owner, Message message, Now now) {
  Instant turn_end{};
  if (const auto offer = std::ranges::find(offers_, &owner, &Offer::owner); offer != offers_.end()) {
    turn_end = offer->turn_end;
    offers_.erase(offer);
  }
  const Instant touch_at = now.mono + owner.link->lease_ns() / 3;
  const auto same =
      std::ranges::find_if(jobs_, [&](const Job& job) { return job.owner == &owner && job.message.id == message.id; });
  if (same != jobs_.end()) {  // Its run has outlasted a connection, or the longest time for which a message can be touched.
    same->held = true;
    same->touch_at = touch_at;
  } else if (taken_ == command_.limit || !fatal_.empty()) {
    answer(owner, fmt::format("REQ {} 0", message.id));
  } else {
    ++taken_;
    jobs_.push_back({&owner, std::move(message), touch_at, turn_end});
  }
}

void Consume::tend_jobs(Now now) {
  std::uint64_t place = 0;
  for (Job& job : jobs_) {
    if (++place <= command_.parallel && job.run == 0) {
      job.run = ++runs_;
      session_.terminal.run(
          {job.run,
           std::exchange(job.message.body, {}).value_or(""),
           {"RUSTQUEUE_MESSAGE_ID=" + job.message.id, fmt::format("RUSTQUEUE_ATTEMPTS={}", job.message.attempts)}});
    }
    if (!job.held || now.mono < job.touch_at) continue;
    job.touch_at = now.mono + job.owner->link->lease_ns() / 3;
    job.owner->link->send("TOUCH " + job.message.id);
  }
}

void Consume::take_exit(const Terminal::Exit& exit, Now now) {
  const auto at = std::ranges::find(jobs_, exit.number, &Job::run);
  const Job job = std::move(*at);
  jobs_.erase(at);
  if (!exit.started) {  // Going on would use up the deliveries of every message.
    stopping_ = true;
    fatal_ = exit.failure;
  }
  if (wants_more() && job.held && now.mono < job.turn_end) {
    offers_.push_back({job.owner, now.mono + kOfferNs, job.turn_end});
  } else {
    offer_behind(job.owner, now);
  }
  const std::string& id = job.message.id;
  if (!exit.failure.empty()) ++failed_;
  if (!job.held) {
    in_doubt_ = true;
    return session_.terminal.complain(fmt::format("message {}: its connection was lost, so it is not finished", id));
  }
  if (exit.failure.empty()) return answer(*job.owner, "FIN " + id);
  const std::uint64_t doublings = std::clamp<std::uint64_t>(job.message.attempts, 1, 21) - 1;
  const std::int64_t delay_ms =
      std::max(command_.backoff_ms, std::min(std::min(command_.backoff_ms, kBackoffMsMax) << doublings, kBackoffMsMax));
  session_.terminal.complain(fmt::format("message {}, attempt {}: {}; any next attempt comes after {}", id, job.message.attempts,
                                         exit.failure, duration_text(delay_ms * kMillisecond)));
  answer(*job.owner, fmt::format("REQ {} {}", id, delay_ms));
}

// RDY falls first, or the answer would make room for another message.
void Consume::answer(Owner& owner, const std::string& line) {
  update_ready(owner);
  owner.link->send(line);
  owner.link->ask_for_receipt();
  owner.unconfirmed = true;
}

// ---- the offers

void Consume::tend_offers(Now now) {
  const bool alone = std::ranges::count_if(owners_, [](const auto& entry) { return entry.second.serves(); }) == 1;
  const bool too_many =
      stopping_ || taken_ + offers_.size() > command_.limit || jobs_.size() + offers_.size() > command_.parallel;
  std::vector<const Owner*> returned, withdrawn;
  for (Offer offer : std::exchange(offers_, {})) {
    const bool over = now.mono >= offer.until;
    if (offer.withdrawn && (over || !offer.owner->link->awaits_receipt())) {
      returned.push_back(offer.owner);
      continue;
    }
    if (!offer.withdrawn && (too_many || (over && !alone))) {
      offer = {offer.owner, now.mono + kReceiptNs, {}, true};
      withdrawn.push_back(offer.owner);
    } else if (over) {
      offer.until = now.mono + kRetryNs;
    }
    offers_.push_back(offer);
  }
  for (const Owner* previous : returned) offer_behind(previous, now);
  for (std::size_t before = SIZE_MAX; wants_more() && std::exchange(before, offers_.size()) != offers_.size();)
    offer_behind(offers_.empty() ? nullptr : offers_.back().owner, now);
  for (auto& [name, owner] : owners_) {
    if (owner.serves()) update_ready(owner);
    if (std::ranges::count(withdrawn, &owner) > 0) owner.link->ask_for_receipt();
  }
}

// To the next owner that responds, or to any if there is no previous one.
void Consume::offer_behind(const Owner* previous, Now now) {
  if (!wants_more()) return;
  std::vector<Owner*> serving;
  for (auto& [name, owner] : owners_)
    if (owner.serves() && !owner.link->stalled(now)) serving.push_back(&owner);
  if (serving.empty()) return;
  const auto next =
      previous != nullptr
          ? static_cast<std::uint64_t>(std::ranges::upper_bound(serving, previous->name, {}, &Owner::name) - serving.begin())
          : session_.host.random.below(serving.size());
  offers_.push_back({serving[next % serving.size()], now.mono + kOfferNs, now.mono + kTurnNs});
}

void Consume::update_ready(Owner& owner) {
  auto ready = std::ranges::count_if(jobs_, [&](const Job& job) { return job.owner == &owner && job.held; }) +
               std::ranges::count_if(offers_, [&](const Offer& offer) { return offer.owner == &owner && !offer.withdrawn; });
  owner.link->set_ready(static_cast<std::uint64_t>(ready));
}

void Consume::end_when_done(Now now) {
  const bool done = (stopping_ || taken_ == command_.limit) && jobs_.empty() && offers_.empty();
  end_at_ = done ? std::min(end_at_, now.mono + kReceiptNs) : Instant::never();
  const bool waits = std::ranges::any_of(owners_, [](const auto& entry) { return entry.second.unconfirmed; });
  if (!done || (waits && now.mono < end_at_)) return;
  if (!fatal_.empty()) return session_.end(1, fatal_);
  if (waits || (in_doubt_ && !stopping_)) return session_.end(1, "a Broker has not taken an answer, so a message may come again");
  if (failed_ > 0 && !stopping_)
    return session_.end(1, fmt::format("the command failed for {} of {}", failed_, count_of(taken_, "message")));
  session_.end(0);
}

}  // namespace rq::ctl
