// How `consume` follows the owners of its Topic, and how it ends.
#include "core/ctl/worker/consume.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/utc.h"
#include "core/ctl/common/holding.h"
#include "core/ctl/common/table.h"
#include "core/ctl/worker/command_runs.h"
#include "core/ctl/worker/poster.h"
#include "core/nsq/names.h"

namespace rq::ctl {
namespace {

std::unique_ptr<Handler> make_handler(Session& session) {
  if (session.command.post) return std::make_unique<Poster>(session.host, session.terminal, session.command);
  return std::make_unique<CommandRuns>(session.terminal, session.command.timeout_ns);
}

std::string_view work_noun(const Command& command) { return command.post ? "request" : "command"; }

// A mistyped name would collect messages until the disk is full.
std::string new_channel_note(const Command& command, const kube::Json& stats) {
  Command whole_topic;
  whole_topic.argument = command.argument;
  const std::vector<std::string> others = holding_of(whole_topic, {}, stats).channels;
  return fmt::format(
      "created the {}{}. It collects messages also without a worker; if its name is a mistake, use `channel delete`",
      target_text(command), others.empty() ? "" : fmt::format(" beside {}", fmt::join(others, ", ")));
}

// A Topic with a TTL and a Topic of dead letters have no dead letters themselves, whatever is declared.
std::optional<std::uint64_t> max_deliveries_in(const Command& command, const Holding& holding, const kube::Json& stats) {
  const std::string_view suffix = kube::text_at(stats, {"dead_letter_suffix"});
  if (holding.policy.ttl_discard || (!suffix.empty() && command.argument.ends_with(suffix))) return 0;
  return holding.max_deliveries;
}

}  // namespace

Consume::Consume(Session& session)
    : Task(session),
      rate_(command_.rate),
      handler_(make_handler(session)),
      channel_known_(command_.channel.ends_with(nsq::kEphemeralSuffix)) {}

void Consume::start(Now now) {
  begin_at_ = now.mono + kRetryNs;
  on_brokers(now);
}

void Consume::on_brokers(Now now) {
  for (auto& [name, owner] : owners_) owner.listed = false;
  for (const Broker& broker : session_.brokers) {
    Owner& owner = owners_.try_emplace(broker.name, Owner{broker.name}).first->second;
    owner.listed = true;
    if (!broker.nsq_address.empty()) owner.port = nsq_port_of(command_, broker.nsq_address);
  }
  session_.find_brokers_at = now.mono + kRefreshNs;
}

void Consume::interrupt() {
  if (std::exchange(stopping_, true) || started_ == 0) return;
  session_.terminal.log(io::Level::info, "stop_requested",
                        fmt::format("waiting for {}; a second signal ends them", count_of(started_, work_noun(command_))));
}

void Consume::settle(Now now) {
  for (auto& [name, owner] : owners_) tend(owner, now);
  take_receipts(now);
  for (const Handler::Outcome& outcome : handler_->take_outcomes(now)) take_outcome(outcome, now);
  announce();
  if (session_.ended) return;
  // Otherwise the fastest Broker would serve every run of --count 1.
  if (announced_ || now.mono >= begin_at_) begin_at_ = Instant::never();
  if (stopping_) give_back_unstarted(now);
  tend_jobs(now);
  if (begin_at_ == Instant::never()) tend_offers(now);
  if (rate_.limits() && started_ < jobs_.size()) tend_jobs(now);  // An offer that has ended leaves a start.
  end_when_done(now);
  settled_ = now;
  handler_->settle(now);
  for (auto& [name, owner] : owners_) {
    if (!owner.link) continue;
    if (owner.confirm_at <= now.mono || (owner.confirm_at != Instant::never() && end_at_ != Instant::never())) {
      owner.confirm_at = Instant::never();
      owner.link->ask_for_receipt();
    }
    owner.link->settle(now);
  }
}

Instant Consume::next_deadline() const {
  Instant next = std::min({begin_at_, end_at_, handler_->next_deadline(), rate_.grows_at(settled_.mono)});
  for (const auto& [name, owner] : owners_)
    next = std::min({next, owner.confirm_at, owner.link ? owner.link->next_deadline() : owner.listed ? owner.ask_at : next});
  for (const Offer& offer : offers_) next = std::min(next, offer.until);
  for (const Job& job : jobs_) {
    if (job.held) next = std::min(next, job.touch_at);
    if (job.parked_until > settled_.mono) next = std::min(next, *job.parked_until);
    if (job.receipt != 0 && !job.postponed) next = std::min(next, job.owner->link->stalls_at());
  }
  return next;
}

void Consume::check_invariants() const {
  handler_->check_invariants();
  const auto count = [](const auto& all, auto holds) { return static_cast<std::uint64_t>(std::ranges::count_if(all, holds)); };
  RQ_CHECK(started_ == count(jobs_, [](const Job& job) { return job.run != 0; }));
  RQ_CHECK(taken_ <= command_.limit && overdue_.size() <= kParallelMax);
  if (session_.ended) return;
  RQ_CHECK(count(jobs_, [this](const Job& job) { return can_start(job, settled_); }) == 0);                       // I2
  RQ_CHECK(started_ + count(offers_, [](const Offer& offer) { return !offer.withdrawn; }) <= command_.parallel);  // I3
  for (const Offer& offer : offers_) RQ_CHECK(offer.owner->link != nullptr);
  for (const Job& job : jobs_) RQ_CHECK(job.held ? job.owner->link != nullptr : job.run != 0);
}

// ---- the owners

// A SUB would create the Topic on a Broker that lacks it.
void Consume::on_answer(Answer answer, Now now) {
  Owner& owner = owners_.at(answer.broker);
  const Holding holding = answer.failure.empty() ? holding_of(command_, owner.name, answer.document) : Holding{};
  owner.asking = false;
  owner.stats_until = now.mono + kStatsNs;
  owner.max_deliveries = max_deliveries_in(command_, holding, answer.document);
  if (owner.link) return;
  if (!holding.has_topic) {
    owner.ask_at = now.mono + kRetryNs;
    return note(owner, answer.failure);
  }
  channel_known_ = channel_known_ || holding.has_target;
  if (!channel_known_) new_channel_note_ = new_channel_note(command_, answer.document);
  connect(owner, session_.calls.take_nsq_port(answer), now);
}

void Consume::ask_for_stats(Owner& owner, Now now) {
  if (std::exchange(owner.asking, true)) return;
  session_.calls.ask(owner.name, {.target = target_of("/v1/stats", {{"topic", command_.argument}}), .limit_ns = kReadNs}, now);
}

void Consume::connect(Owner& owner, const NsqPort& port, Now now) {
  owner.limits_known = false;
  owner.link = std::make_unique<Subscription>(session_.host, command_, port, command_.channel, Subscription::Role::worker, now);
}

void Consume::tend(Owner& owner, Now now) {
  if (!owner.link) {
    if (!owner.listed || now.mono < owner.ask_at) return;
    owner.ask_at = Instant::never();
    if (!owner.port.address.empty()) return connect(owner, owner.port, now);
    return ask_for_stats(owner, now);
  }
  Subscription& link = *owner.link;
  for (const std::string& id : link.take_lost()) take_loss(owner, id, now);
  for (const std::string& refusal : link.take_refusals()) {
    taken_back_ = true;
    session_.terminal.log(io::Level::warn, "message_taken_back",
                          fmt::format("{}: {}; the Broker had taken the message back", owner.name, refusal),
                          "broker=" + owner.name);
  }
  owner.unconfirmed = owner.unconfirmed && (owner.confirm_at != Instant::never() || link.awaits_receipt());
  if (link.subscribed() && !std::exchange(owner.limits_known, true)) take_limits(owner);
  served_ = served_ || link.subscribed();
  if (link.subscribed() || !link.failure().empty()) note(owner, link.failure());
  if (!link.failure().empty()) return disconnect(owner, now);
  for (Message& message : link.take_messages()) take(owner, std::move(message), now);
}

void Consume::take_limits(const Owner& owner) {
  const Subscription& link = *owner.link;
  const auto warn = [&](const char* flag, const std::string& why) {
    if (warned_.insert(flag).second)
      session_.terminal.log(io::Level::warn, "configuration_doubtful",
                            fmt::format("Warning: {} cannot work on {}: {}.", flag, owner.name, why), "broker=" + owner.name);
  };
  const std::string too_long =
      fmt::format("it takes a message back after {} and delivers it again; raise its queue.max_message_timeout_ms",
                  duration_text(link.hold_ns_max()));
  if (command_.timeout_ns > link.hold_ns_max()) warn("--timeout", too_long);
  if (const std::int64_t most_ms = link.delay_ms_max(); command_.backoff_ms > most_ms)
    warn("--backoff",
         fmt::format("it limits a delay to {}; raise its queue.max_defer_ms", duration_text(most_ms * kMillisecond)));
}

void Consume::disconnect(Owner& owner, Now now) {
  if (owner.link->hopeless()) hopeless_ = fmt::format("{}: {}", owner.name, owner.link->failure());
  in_doubt_ = std::exchange(owner.unconfirmed, false) || in_doubt_;
  owner.confirm_at = Instant::never();
  std::erase_if(offers_, [&](const Offer& offer) { return offer.owner == &owner; });
  taken_ -= jobs_.remove_if([&](const Job& job) { return job.owner == &owner && job.run == 0; });
  for (Job& job : jobs_) {
    if (job.owner != &owner || !std::exchange(job.held, false)) continue;
    log_loss(job.message, fmt::format("message {} was taken back when its connection ended, and may run twice", job.message.id));
  }
  if (!owner.link->at_rest()) return;
  owner.link.reset();
  owner.ask_at = now.mono + kRetryNs;
}

// A Broker that returns with other requirements is named again, since the reason then needs an action.
void Consume::note(Owner& owner, const std::string& trouble) {
  owner.tried = true;
  const std::string before = std::exchange(owner.trouble, trouble);
  if (before == trouble) return;
  const std::string fields = "broker=" + owner.name;
  if (trouble.empty()) return session_.terminal.log(io::Level::info, "broker_answers", owner.name + ": following again", fields);
  if (before.empty() || (owner.link && owner.link->hopeless()))
    session_.terminal.log(io::Level::warn, "broker_failed", owner.name + ": " + trouble, fields);
}

// ---- the beginning and the end

// Wrong credentials end a worker that has never been admitted. One that has goes on, because Brokers change one at a time.
void Consume::announce() {
  const auto all = [this](auto holds) {
    return std::ranges::all_of(owners_, [&](const auto& entry) { return holds(entry.second); });
  };
  if (!all([](const Owner& owner) { return owner.tried || !owner.listed; })) return;
  if (!served_ && !hopeless_.empty()) return session_.end(1, hopeless_);
  if (served_ && !new_channel_note_.empty() && !std::exchange(channel_known_, true))
    session_.terminal.log(io::Level::warn, "channel_created", new_channel_note_);
  if (std::exchange(announced_, true)) return;
  if (!owners_.empty() && fatal_.empty() && jobs_.empty() && all([](const Owner& owner) { return !owner.trouble.empty(); }))
    return session_.end(1, "no Broker could be followed");
  if (!stopping_ && all([](const Owner& owner) { return !owner.serves(); }))
    session_.terminal.log(io::Level::info, "waiting_for_topic",
                          fmt::format("waiting for a Broker with the Topic {}", command_.argument));
}

void Consume::end_when_done(Now now) {
  const bool done = (stopping_ || taken_ == command_.limit) && jobs_.empty() && offers_.empty();
  end_at_ = done ? std::min(end_at_, now.mono + kReceiptNs) : Instant::never();
  const bool waits = std::ranges::any_of(owners_, [](const auto& entry) { return entry.second.unconfirmed; });
  if (!done || (waits && now.mono < end_at_)) return;
  if (!fatal_.empty()) return session_.end(1, fatal_);
  if (waits || (in_doubt_ && !stopping_)) return session_.end(1, "a Broker has not taken an answer, so a message may come again");
  if (taken_back_ && !stopping_)
    return session_.end(1, "a Broker took a message back during its run, for example because it was cancelled or timed out");
  if (failed_ > 0 && !stopping_)
    return session_.end(1, fmt::format("the {} failed for {} of {}", work_noun(command_), failed_, count_of(taken_, "message")));
  session_.end(0);
}

}  // namespace rq::ctl
