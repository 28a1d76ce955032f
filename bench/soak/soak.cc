#include "bench/soak/soak.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/text.h"

namespace rq::soak {

Soak::Soak(io::Host& host, SoakOptions options, const std::string& run)
    : host_(host),
      options_(std::move(options)),
      record_("soak_" + run, !options_.state_file.empty()),
      finder_(host, options_.lookup, record_.topic()),
      publishing_(host, pool_, options_, record_) {
  for (const std::string& address : options_.tcp)
    subscribers_.emplace(address,
                         std::make_unique<Subscriber>(host, pool_, address, options_.credentials, record_.topic(), true));
  ready_op_.done = [](io::Op&) noexcept {};  // the next settle() looks
  if (!options_.state_file.empty()) journal_.emplace(host.disk, options_.state_file);
}

void Soak::start(Now now) {
  now_ = now;
  heard_ = now.mono;
}

void Soak::fail(std::string why) {
  if (error_.empty()) error_ = std::move(why);
}

// ---- the turn

void Soak::expire(Now now) {
  now_ = now;
  if (state_ == State::loading) return;
  finder_.expire(now);
  publishing_.expire(now);
  for (const auto& [address, each] : subscribers_) each->expire(now);
}

void Soak::settle(Now now) {
  if (end_) return;
  now_ = now;
  if (state_ > State::loading) {
    finder_.settle(now);
    publishing_.receive(now);
    receive(now);
  }
  drive(now);
  write_down(now);
  publishing_.submit();
  for (const auto& [address, each] : subscribers_) each->submit();
  std::erase_if(subscribers_, [&](const auto& entry) {
    if (!entry.second->over()) return false;
    lost_ = entry.first + ": " + entry.second->peer().trouble();
    lost_at_ = now.mono;
    return true;
  });
  if (!error_.empty()) end_ = io::End{1, error_};
}

Instant Soak::next_deadline() const {
  if (end_) return Instant::never();
  if (state_ == State::loading) return journal_ ? Instant::never() : now_.mono;
  Instant next = std::min({limit_, finder_.next_deadline(), publishing_.next_answer(now_)});
  for (const auto& [address, each] : subscribers_) next = std::min(next, each->next_deadline());
  if (state_ == State::publishing) next = std::min(next, publishing_.next_publish(now_));
  if (state_ == State::connecting && options_.tcp.empty() && publishing_.waiting() == 0 && record_.account().acknowledged() == 0)
    next = std::min(next, publishing_.next_attempt(now_));
  if (journal_ && journal_->ready()) next = std::min(next, next_write());
  return next;
}

// ---- consumers

void Soak::receive(Now now) {
  for (const auto& [address, each] : subscribers_) each->receive(now, [&](std::string_view body) { take(body, now); });
  if (state_ < State::stopping) follow_brokers();
  share_ready();
}

void Soak::take(std::string_view body, Now now) {
  record_.totals.longest_silence_ns = std::max(record_.totals.longest_silence_ns, now.mono - heard_);
  heard_ = now.mono;
  const std::string& topic = record_.topic();
  if (body.size() > topic.size() && body.starts_with(topic) && body[topic.size()] == ':') {
    const std::optional<std::uint64_t> number = parse_decimal(body.substr(topic.size() + 1));
    if (number && *number > 0 && *number <= publishing_.number()) return record_.delivered(*number);
  }
  record_.unexpected();
}

void Soak::follow_brokers() {
  for (const std::string& address : finder_.brokers()) {
    if (!subscribers_.contains(address))
      subscribers_.emplace(address,
                           std::make_unique<Subscriber>(host_, pool_, address, options_.credentials, record_.topic(), false));
  }
}

std::size_t Soak::consuming() const {
  return static_cast<std::size_t>(
      std::count_if(subscribers_.begin(), subscribers_.end(), [](const auto& entry) { return entry.second->consuming(); }));
}

void Soak::share_ready() {
  const std::size_t count = consuming();
  record_.totals.connections_max = std::max<std::uint64_t>(record_.totals.connections_max, count);
  if (count == 0) return;
  const auto share = static_cast<std::uint32_t>(std::max<std::size_t>(1, kInFlightMax / count));
  for (const auto& [address, each] : subscribers_) each->set_ready(share);
}

std::string Soak::trouble() const {
  if (std::string why = publishing_.trouble(); !why.empty()) return why;
  for (const auto& [address, each] : subscribers_)
    if (each->peer().down() && !each->peer().trouble().empty()) return address + ": " + each->peer().trouble();
  if (!lost_.empty() && now_.mono - lost_at_ < 2 * Finder::kPeriodNs) return lost_;
  return finder_.trouble().empty() ? std::string() : options_.lookup + ": " + finder_.trouble();
}

// ---- the run

void Soak::drive(Now now) {
  if (state_ == State::loading) load(now);
  if (state_ == State::connecting) connect(now);
  if (state_ == State::announcing && (options_.ready_file.empty() || ready_file_.poll({host_.disk, ready_op_}))) begin(now);
  if (state_ == State::publishing) {
    record_.totals.published_ns = published_ns_ + (now.mono - since_);
    if (now.mono >= limit_ || stop_requested_) {
      drain(now);
    } else {
      publishing_.publish_due(now);
    }
  }
  if (state_ == State::draining && ((publishing_.waiting() == 0 && record_.account().missing() == 0) || now.mono >= limit_))
    end(now);
  if (state_ == State::stopping) stop(now);
}

void Soak::connect(Now now) {
  for (const auto& [address, each] : subscribers_)
    if (each->direct() && !each->peer().trouble().empty()) fail(fmt::format("{}: {}", address, each->peer().trouble()));
  if (stop_requested_) return drain(now);
  if (barrier_passed()) return announce();
  if (now.mono >= limit_) {
    const std::string why = trouble();
    return fail(fmt::format("after {} s {} does not list the Channel {} of {}, or no consumer is connected{}{}",
                            kBarrierNs / kSecond, options_.lookup, kChannel, record_.topic(), why.empty() ? "" : "; ", why));
  }
  if (options_.tcp.empty() && record_.account().acknowledged() == 0) publishing_.publish_one(now);
}

bool Soak::barrier_passed() const {
  const auto ready = [](const auto& entry) { return !entry.second->direct() || entry.second->consuming(); };
  return finder_.lists_channel() && consuming() > 0 && std::all_of(subscribers_.begin(), subscribers_.end(), ready);
}

void Soak::announce() {
  state_ = State::announcing;
  limit_ = Instant::never();
  ready_file_.begin(options_.ready_file, record_.topic());
}

void Soak::begin(Now now) {
  if (ready_file_.error()) fail(fmt::format("--ready-file {}: {}", options_.ready_file, io::errc_name(ready_file_.error().code)));
  state_ = State::publishing;
  record_.totals.begun = true;
  published_ns_ = record_.totals.published_ns;
  since_ = heard_ = now.mono;
  limit_ = now.mono + (options_.duration_ns - published_ns_);
  publishing_.begin(now);
}

void Soak::drain(Now now) {
  published_ns_ = record_.totals.published_ns;
  state_ = State::draining;
  since_ = now.mono;
  limit_ = now.mono + options_.grace_ns;
}

void Soak::end(Now now) {
  judge(now);
  state_ = State::stopping;
  limit_ = now.mono + kStopNs;
}

void Soak::stop(Now now) {
  if (!stopped_ && all_released()) {
    stopped_ = true;
    for (const auto& [address, each] : subscribers_) each->stop();
  }
  const auto stopped = [](const auto& entry) { return entry.second->stopped(); };
  if (now.mono >= limit_ || (stopped_ && std::all_of(subscribers_.begin(), subscribers_.end(), stopped))) end_.emplace();
}

void Soak::judge(Now now) {
  const Account& account = record_.account();
  Totals& totals = record_.totals;
  if (account.missing() > 0) totals.longest_silence_ns = std::max(totals.longest_silence_ns, now.mono - heard_);
  report_ = {.topic = record_.topic(),
             .acknowledged = account.acknowledged(),
             .unique = account.unique(),
             .duplicates = account.duplicates(),
             .missing = account.missing(),
             .unconfirmed = account.unconfirmed(),
             .publish_errors = totals.publish_errors + publishing_.waiting(),
             .first_attempt_errors = publishing_.first_attempt_errors(),
             .unexpected = totals.unexpected,
             .connections = consuming(),
             .connections_max = totals.connections_max,
             .duration_ns = published_ns_ + (now.mono - since_),
             .longest_silence_ns = totals.longest_silence_ns,
             .missing_ranges = account.missing_ranges(publishing_.addresses(), Report::kMissingRangesMax),
             .addresses = record_.addresses()};
}

Soak::Progress Soak::progress(Instant now) const {
  static constexpr const char* kNames[] = {"loading", "connecting", "connecting", "publishing", "draining", "stopping"};
  const Account& account = record_.account();
  const std::int64_t silence_ns = state_ < State::publishing ? 0 : now - heard_;
  return {kNames[static_cast<int>(state_)],
          account.acknowledged(),
          account.unique(),
          account.missing(),
          record_.totals.publish_errors,
          consuming(),
          silence_ns,
          std::max(silence_ns, record_.totals.longest_silence_ns),
          trouble()};
}

}  // namespace rq::soak
