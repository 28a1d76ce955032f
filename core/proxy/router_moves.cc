// Finding the next Broker: for a publish that has none, by age, for a trial, and when the current one leaves or is sick.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/probe.h"
#include "core/nsq/rejections.h"
#include "core/proxy/router.h"
#include "core/proxy/tunnel.h"

namespace rq::proxy {
namespace {

bool among(const std::vector<wire::Producer>& brokers, const wire::Producer& broker) {
  return std::find(brokers.begin(), brokers.end(), broker) != brokers.end();
}

}  // namespace

void Router::on_brokers_changed(Instant now) {
  paused_until_.reset();
  if (stranded_since_ && now - *stranded_since_ >= policy_.patience_ns) stranded_since_.reset();
  if (current_ != nullptr) reconsider(now);
}

void Router::reconsider(Instant now) {
  const Balancer::Verdict verdict = context_.balancer.verdict_on(current_->broker());
  const bool had_left = std::exchange(departed_, verdict.departed);
  const bool was_sick = std::exchange(repelled_, trial_ != Trial::running && verdict.repels);
  if (departed_ || repelled_) {
    move_at_ = now;
  } else if (had_left || was_sick) {
    move_at_ = context_.draw_age(now);
    if (was_sick && voluntary_) retire(next_);
  }
}

// --- the next connection

// False: the session is woken when its turn has come.
bool Router::may_dial() {
  TlsHandshakes& handshakes = context_.handshakes;
  if (!handshake_.tls) return true;
  needs_place_ = !handshakes.has_room() || !(place_ ? place_->is_first() : handshakes.queue.empty());
  if (needs_place_ && !place_) place_.emplace(handshakes.queue, wakeup_);
  return !needs_place_;
}

bool Router::dial(std::vector<wire::Producer> excluded, Balancer::Wish wish, Instant now) {
  if (!shunned_.denial().empty()) return false;
  std::ranges::copy(shunned_.brokers(now), std::back_inserter(excluded));
  excluded.insert(excluded.end(), unreachable_.begin(), unreachable_.end());
  wish.excluded = excluded;
  auto choice = context_.balancer.choose(Port::tcp, wish, now);
  if (choice) next_ = std::make_unique<Upstream>(context_, wakeup_, std::move(choice->broker), handshake_, now);
  return choice.has_value();
}

// Takes the refusal of a step of the handshake that the client itself is waiting for.
bool Router::is_first_refusal() {
  const Upstream::Reply& reply = next_->greeting();
  if ((required_ || gave_up_) && !greeting_ && reply.error && !nsq::is_rejection(reply.text)) {
    greeting_ = reply;
    for (Publish& publish : queue_) publish.outcome = {.text = reply.text};
    return true;
  }
  if (auth_reply_ || !next_->auth_reply().error || next_->how() == Upstream::End::failed) return false;
  auth_reply_ = next_->auth_reply();
  return true;
}

void Router::watch_next(Instant now) {
  next_->receive(now);
  if (!next_->ended() && next_->replies.empty()) return;
  if (is_first_refusal()) return halt();
  const std::string cause = next_->ended() ? next_->cause() : "it sent an unexpected frame";
  const bool drains = nsq::is_departure(next_->greeting().text) || nsq::is_departure(next_->auth_reply().text);
  if (!voluntary_ && !drains && (next_->how() == Upstream::End::failed || next_->how() == Upstream::End::auth_failed))
    refusal_ = next_->refusal();
  if (next_->how() == Upstream::End::failed) {
    context_.balancer.on_failure(Port::tcp, next_->broker(), cause, now);
    if (next_->broker().node_id == home_) context_.balancer.on_home_not_dialled(next_->broker(), now);
  } else if (!handshake_.auth_required) {
    handshake_ = {};
    required_ = false;
  } else {
    shunned_.add(*next_, now);
    context_.host.log.log(io::Level::warn, "producer_not_moved",
                          fmt::format(R"(node_id={} cause="{}")", next_->broker().node_id, cause));
  }
  unreachable_.push_back(next_->broker());
  for (Publish& publish : queue_) {
    if (publish.state != State::waiting || among(publish.tried, next_->broker())) continue;
    publish.tried.push_back(next_->broker());
    publish.setbacks.add(Setback::unreachable);
  }
  retire(next_);
}

void Router::adopt_next(Instant now) {
  if (outstanding_ > 0) return;
  RQ_SOMETIMES(voluntary_, "proxy.tcp_rotation");
  if (voluntary_) ++context_.counters.rotations;
  retire(current_);
  current_ = std::move(next_);
  handshake_.auth_required = context_.auth_required = current_->auth_required();
  if (handshake_.tls) context_.agreement.renew(wish_, current_->greeting().text);
  if (!handshake_.auth.empty() && !auth_reply_) auth_reply_ = current_->auth_reply();
  handshake_.auth_ns = kRepeatedAuthNs;
  shunned_ = {};
  refusal_.clear();
  if ((!*handshake_.auth_required || auth_reply_) && !std::exchange(admitted_, true)) context_.access.admitted(handshake_.tls);
  if (!greeting_) {
    greeting_ = current_->greeting();
    stranded_since_.reset();
  }
  unreachable_.clear();
  written_seen_ = 0;
  required_ = gave_up_ = false;
  if (trial_ == Trial::connecting) trial_ = Trial::running;
  move_at_ = aged_at_ = context_.draw_age(now);
  reconsider(now);
}

void Router::retire(std::unique_ptr<Upstream>& upstream) {
  if (upstream == nullptr) return;
  end_move();
  if (trial_ == (upstream == current_ ? Trial::running : Trial::connecting)) trial_ = Trial::none;
  if (upstream == current_) {
    move_at_ = Instant::never();
    departed_ = repelled_ = poisoned_ = false;
    patience_ = {};
  }
  upstream->close();
  closing_.push_back(std::move(upstream));
}

std::unique_ptr<Upstream> Router::release_connection() {
  RQ_CHECK(queue_.empty());
  if (!connected() || current_->mid_frame()) return nullptr;
  trial_ = Trial::none;
  return std::move(current_);
}

// --- reasons to look for one

// A move by age must not make the balance worse, or producers that share one of two Brokers would all change sides together.
void Router::move_voluntarily(Instant now) {
  if (!shunned_.denial().empty()) return close_like_a_tunnel(now);
  if (repelled_ && !departed_ && stays_at_home(now)) {
    move_at_ = now + kRoundNs;
    return;
  }
  if (!may_dial()) return;
  voluntary_ = true;
  const wire::Producer& broker = current_->broker();
  const bool urgent = departed_ || repelled_;
  const bool last_chance = departed_ && shunned_.are_of_another_kind(now);
  const Balancer::Need need = last_chance ? Balancer::Need::any : departed_ ? Balancer::Need::promising : Balancer::Need::healthy;
  if (dial(urgent ? std::vector{broker} : context_.balancer.no_better_than(broker), {need}, now)) {
    context_.balancer.leaving().take(leaving_.emplace(broker));
    return;
  }
  unreachable_.clear();
  if (last_chance) find_no_broker_of_its_kind();
  move_at_ = urgent ? now + kRoundNs : context_.draw_age(now);
}

// Nobody waits for this connection, so it respects the backoff and uses none of the patience that a later publish has.
void Router::reconnect(Instant now) {
  if (queue_.empty() && !may_dial()) return;
  move_at_ = Instant::never();
  if (!queue_.empty()) return;
  voluntary_ = false;
  const bool last_chance = shunned_.are_of_another_kind(now);
  if (dial({}, {last_chance ? Balancer::Need::any : Balancer::Need::promising}, now)) {
    move_at_ = now;  // If this Broker fails, the next one follows at once.
    return;
  }
  unreachable_.clear();
  refusal_.clear();
  if (last_chance) find_no_broker_of_its_kind();
}

// The client's next connection must not be promised the same again.
void Router::find_no_broker_of_its_kind() {
  spent_ = true;
  if (handshake_.tls && handshake_.auth_required) context_.agreement.forget(*handshake_.auth_required);
}

void Router::close_like_a_tunnel(Instant now) {
  const Balancer::Verdict verdict = context_.balancer.verdict_on(current_->broker());
  const bool must_leave = verdict.departed || verdict.ends_tunnels;
  if (!must_leave && now < aged_at_) {
    move_at_ = aged_at_;
    return;
  }
  close_by_ = std::min(close_by_, now + (must_leave ? Tunnel::kDepartedNs : Tunnel::kOverdueNs));
  spent_ = spent_ || now >= close_by_ || (queue_.empty() && now - progress_at_ >= Tunnel::kQuietNs);
  move_at_ = now + kRoundNs;
}

// True: `publish` waits for a connection to the Broker that it is to try.
bool Router::begin_trial(const Publish& publish, Instant now) {
  if (next_ != nullptr || !publish.tried.empty() || !publish.kept || !shunned_.denial().empty()) return false;
  if (context_.balancer.homes().of(publish.topic()) != 0) return false;
  auto broker = context_.balancer.take_trial(publish.bytes, current_ != nullptr ? &current_->broker() : nullptr, now);
  if (!broker) return false;
  next_ = std::make_unique<Upstream>(context_, wakeup_, std::move(*broker), handshake_, now);
  voluntary_ = false;
  trial_ = Trial::connecting;
  return true;
}

void Router::end_move() {
  if (leaving_) context_.balancer.leaving().give(*leaving_);
  leaving_.reset();
}

bool Router::accepts(const Publish& publish) const { return connected() && !among(publish.tried, current_->broker()); }

// Looks for a Broker for `publish`, or for the required connection if that is null. False: there is none.
bool Router::search(Publish* publish, Instant now) {
  if (!may_dial()) return true;
  voluntary_ = false;
  if (publish == nullptr) return dial({}, {Balancer::Need::any}, now) || wait_for_broker(nullptr, has_time(now), now);
  if (publish->tried.size() >= policy_.brokers_max || now - publish->since > policy_.attempt_by_ns) return false;
  const std::string_view topic = publish->topic();
  RetryFacts facts = facts_of(*publish);
  if (const std::uint64_t home = context_.balancer.homes().of(topic)) {
    if (dial_home(home, publish->tried, now)) return true;
    facts.needs_home = needs_home(*publish, now);
  }
  // When all Brokers are overloaded, trying each of them for every publish would open connections without bound.
  const Balancer::Wish picky{.need = Balancer::Need::promising, .topic = topic, .needs_room = !topic.empty()};
  facts.has_broker = !facts.needs_home && dial(publish->tried, publish->setbacks.lasting() ? picky : Balancer::Wish(), now);
  facts.has_time = has_time(now);
  const Retry retry = decide_retry(facts);
  if (retry == Retry::next_broker) return true;
  if (retry != Retry::refuse) return wait_for_broker(publish, retry == Retry::next_round, now);
  unreachable_.clear();
  return false;
}

// A client may leave before the search gives up, so each client counts at its first failed round, and now and then after it. A
// proxy that knows no usable Broker reports that by itself.
void Router::note_exhausted_search(Instant now) {
  constexpr std::int64_t kAgainNs = 5 * kSecond;
  const std::string cause = std::exchange(refusal_, {});
  if (cause.empty() || connected() || context_.balancer.usable() == 0 || now < note_again_at_) return;
  note_again_at_ = now + kAgainNs;
  admitted_ = false;
  context_.access.refused({.peer = {}, .cause = cause, .tls = handshake_.tls}, now);
}

// Ends a round in which no Broker was available. The time for further rounds is the connection's, so once it has run out, later
// publishes fail at once.
bool Router::wait_for_broker(Publish* publish, bool patient, Instant now) {
  if (!shunned_.denial().empty() || shunned_.are_of_another_kind(now)) {
    if (publish != nullptr && publish->outcome.text.empty()) publish->outcome.text = shunned_.denial();
    if (shunned_.denial().empty()) find_no_broker_of_its_kind();
    spent_ = true;
    unreachable_.clear();
    return false;
  }
  note_exhausted_search(now);
  if (!stranded_since_) stranded_since_ = now;
  if (patient && outstanding_ > 0) return true;
  unreachable_.clear();
  if (!patient) return false;
  RQ_SOMETIMES(publish != nullptr, "proxy.publish_waits_for_a_broker");
  for (Publish& waiting : queue_) {
    waiting.tried.clear();
    waiting.setbacks.add(Setback::unreachable);
  }
  paused_until_ = now + kRoundNs;
  return true;
}

}  // namespace rq::proxy
