// How `consume` offers its free places to the owners, and turns the offers into RDY counts.
#include <algorithm>
#include <utility>

#include "core/ctl/worker/consume.h"

namespace rq::ctl {

std::uint64_t Consume::offers_max(Now now) const {
  if (stopping_) return 0;
  const auto without = [](std::uint64_t all, std::uint64_t used) { return all - std::min(all, used); };
  const std::uint64_t starts = std::min({command_.parallel - started_, handler_->intake(now), rate_.allowance(now.mono)});
  return exclusive_ ? 0 : std::min(without(command_.limit, taken_), without(starts, unstarted(now)));
}

void Consume::tend_offers(Now now) {
  const bool alone = std::ranges::count_if(owners_, [](const auto& entry) { return entry.second.serves(); }) == 1;
  std::uint64_t room = offers_max(now);
  std::vector<const Owner*> returned, withdrawn;
  for (Offer offer : std::exchange(offers_, {})) {
    const bool over = now.mono >= offer.until;
    if (offer.withdrawn && (over || !offer.owner->link->awaits_receipt())) {
      returned.push_back(offer.owner);
      continue;
    }
    if (!offer.withdrawn && (room == 0 || (over && !alone))) {
      // At a stop nobody needs the place, and a message that is still on its way would lose a delivery.
      offer = {offer.owner, now.mono + (stopping_ ? kReceiptNs : kWithdrawNs), {}, true};
      withdrawn.push_back(offer.owner);
    } else if (!offer.withdrawn) {
      --room;
      if (over) offer.until = now.mono + kLoneOfferNs;
    }
    offers_.push_back(offer);
  }
  for (const Owner* previous : returned) offer_behind(previous, now);
  for (std::size_t before = SIZE_MAX; std::exchange(before, offers_.size()) != offers_.size();) offer_spare_place(now);
  for (auto& [name, owner] : owners_) {
    if (owner.serves()) update_ready(owner);
    if (std::ranges::count(withdrawn, &owner) > 0) owner.link->ask_for_receipt();
  }
}

// To the next owner that responds, or to any if there is no previous one.
void Consume::offer_behind(const Owner* previous, Now now) {
  if (offers_.size() >= offers_max(now)) return;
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

// To the owner that is likeliest to fill it at once. Once that owner's turn is over, some of these places go to the others.
void Consume::offer_spare_place(Now now) {
  if (offers_.size() >= offers_max(now)) return;
  const bool supplies = supplier_ != nullptr && supplier_->serves() && !supplier_->link->stalled(now);
  if (!supplies || (now.mono >= supplier_turn_end_ && session_.host.random.below(4) == 0))
    return offer_behind(offers_.empty() ? nullptr : offers_.back().owner, now);
  offers_.push_back({supplier_, now.mono + kOfferNs, supplier_turn_end_});
}

void Consume::update_ready(Owner& owner) {
  const auto offered =
      std::ranges::count_if(offers_, [&](const Offer& offer) { return offer.owner == &owner && !offer.withdrawn; });
  const auto held = std::ranges::count_if(jobs_, [&](const Job& job) { return job.owner == &owner && job.held; });
  owner.link->set_ready(static_cast<std::uint64_t>(offered == 0 ? 0 : held + offered));
}

}  // namespace rq::ctl
