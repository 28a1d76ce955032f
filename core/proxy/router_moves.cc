// Finding the next Broker: for a publish that has none, by age, for a trial, and when the current one leaves or is sick.
#include <algorithm>
#include <utility>

#include "core/base/probe.h"
#include "core/nsq/rejections.h"
#include "core/proxy/router.h"

namespace rq::proxy {
namespace {

bool among(const std::vector<wire::Producer>& brokers, const wire::Producer& broker) {
  return std::find(brokers.begin(), brokers.end(), broker) != brokers.end();
}

// Brokers write their reply to IDENTIFY without blanks.
bool turns_on(std::string_view greeting, std::string_view key) {
  return greeting.find("\"" + std::string(key) + "\":true") != std::string_view::npos;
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

bool Router::dial(std::vector<wire::Producer> excluded, Balancer::Need need, Instant now, std::string_view room_for) {
  excluded.insert(excluded.end(), unreachable_.begin(), unreachable_.end());
  auto choice = context_.balancer.choose(Port::tcp, {need, excluded, room_for, !room_for.empty()}, now);
  if (choice) next_ = std::make_unique<Upstream>(context_, wakeup_, std::move(choice->broker), handshake_, now);
  return choice.has_value();
}

// Why the session cannot continue on a connection that is ready; null if it can. The first Broker may require AUTH: the client
// sees that reply and acts on it.
const char* Router::objection(const Upstream& upstream) const {
  const std::string& reply = upstream.greeting().text;
  if (!upstream.replies.empty()) return "it sent an unexpected frame";
  if (turns_on(reply, "tls_v1") || turns_on(reply, "snappy") || turns_on(reply, "deflate"))
    return "it turns on TLS or compression";
  if (greeting_ && turns_on(reply, "auth_required") && !turns_on(greeting_->text, "auth_required")) return "it requires AUTH";
  return nullptr;
}

void Router::watch_next(Instant now) {
  next_->receive(now);
  const char* cause = next_->ended() ? next_->cause().c_str() : next_->ready() ? objection(*next_) : nullptr;
  if (cause == nullptr) return;
  const Upstream::Reply& reply = next_->greeting();
  if ((required_ || gave_up_) && !greeting_ && reply.error && !nsq::is_rejection(reply.text)) {
    greeting_ = reply;
    return halt();
  }
  context_.balancer.on_failure(Port::tcp, next_->broker(), cause, now);
  unreachable_.push_back(next_->broker());
  for (Publish& publish : queue_) {
    if (publish.state == State::waiting && !among(publish.tried, next_->broker())) publish.tried.push_back(next_->broker());
  }
  retire(next_);
}

void Router::adopt_next(Instant now) {
  if (outstanding_ > 0) return;
  RQ_SOMETIMES(voluntary_, "proxy.tcp_rotation");
  if (voluntary_) ++context_.counters.rotations;
  retire(current_);
  current_ = std::move(next_);
  context_.auth_required = turns_on(current_->greeting().text, "auth_required");
  if (!greeting_) {
    greeting_ = current_->greeting();
    stranded_since_.reset();
  }
  unreachable_.clear();
  written_seen_ = 0;
  required_ = false;
  if (trial_ == Trial::connecting) trial_ = Trial::running;
  move_at_ = context_.draw_age(now);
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
  voluntary_ = true;
  const wire::Producer& broker = current_->broker();
  const bool urgent = departed_ || repelled_;
  const Balancer::Need need = departed_ ? Balancer::Need::promising : Balancer::Need::healthy;
  if (dial(urgent ? std::vector{broker} : context_.balancer.no_better_than(broker), need, now)) {
    context_.balancer.leaving().take(leaving_.emplace(broker));
    return;
  }
  unreachable_.clear();
  move_at_ = urgent ? now + kRoundNs : context_.draw_age(now);
}

// True: `publish` waits for a connection to the Broker that it is to try.
bool Router::begin_trial(const Publish& publish, Instant now) {
  if (next_ != nullptr || !publish.tried.empty() || !publish.kept) return false;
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
  voluntary_ = false;
  if (publish == nullptr) return dial({}, Balancer::Need::any, now) || wait_for_broker(nullptr, now);
  if (publish->tried.size() >= policy_.brokers_max || now - publish->since > policy_.attempt_by_ns) return false;
  // When all Brokers are overloaded, trying each of them for every publish would open connections without bound.
  const std::string& rejection = publish->outcome.text;
  const bool overload = !rejection.empty() && !nsq::is_departure(rejection);
  if (!overload) return dial(publish->tried, Balancer::Need::any, now) || wait_for_broker(publish, now);
  if (dial(publish->tried, Balancer::Need::promising, now, publish->topic())) return true;
  unreachable_.clear();
  return false;
}

// The list lags a few seconds behind the Brokers. In a rollout it can still lack the Broker that has just returned when the next
// one starts to drain, so an exhausted search is repeated for a while. Once that has failed, later publishes fail at once.
bool Router::wait_for_broker(const Publish* publish, Instant now) {
  if (!stranded_since_) stranded_since_ = now;
  const bool patient = now - *stranded_since_ < policy_.patience_ns;
  if (patient && outstanding_ > 0) return true;
  unreachable_.clear();
  if (!patient) return false;
  RQ_SOMETIMES(publish != nullptr, "proxy.publish_waits_for_a_broker");
  for (Publish& waiting : queue_) waiting.tried.clear();
  paused_until_ = now + kRoundNs;
  return true;
}

}  // namespace rq::proxy
