#include "core/operator/controller.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/check.h"
#include "core/base/json_writer.h"
#include "core/operator/pass/secrets.h"

namespace rq::op {
namespace {

constexpr std::int64_t kWithoutLeadNs = 2 * kSecond;
constexpr std::int64_t kSecretNs = 200 * kMillisecond;  // until a Secret is known that was not watched before

}  // namespace

Controller::Controller(io::Host& host, kube::Client& client, Cache& cache, TokenSource& tokens, users::FileParser users_parser,
                       declared::FileParser topics_parser, const io::Zones* zones, std::string queue)
    : host_(host),
      client_(client),
      cache_(cache),
      token_source_(tokens),
      users_parser_(users_parser),
      zones_(zones),
      interview_(host),
      queue_(std::move(queue)),
      topic_sources_(topics_parser) {}

void Controller::wake(Now) { woken_ = true; }

Instant Controller::next_deadline() const {
  if (stage_ != Stage::resting) return interview_.next_deadline();
  if (!cache_.known()) return interview_.next_deadline();  // what is missing comes by itself
  const Instant pass = woken_ ? std::min(next_at_, ended_at_ + kLeastPauseNs) : next_at_;
  return std::min(interview_.next_deadline(), pass);
}

void Controller::stop() {
  if (request_ != kube::RequestId::none) client_.cancel(std::exchange(request_, kube::RequestId::none));
  interview_.stop();
  history_.clear();
  down_.clear();
  stage_ = Stage::resting;
  next_at_ = Instant::never();
  woken_ = fresh_ = ready_ = false;
  object_ = nullptr;  // the next pass begins with one of its own
  phase_.clear();     // who leads tells it
}

void Controller::settle(Now now, bool leads) {
  if (!leads) {
    stop();
    next_at_ = now.mono + kWithoutLeadNs;
  } else if (stage_ == Stage::resting && !gone_ && cache_.known()) {
    const Instant due = woken_ ? std::min(next_at_, ended_at_ + kLeastPauseNs) : next_at_;
    if (now.mono >= due) begin(now);
  }
  if (stage_ == Stage::asking && !interview_.busy()) {
    answers_ = interview_.take_answers();
    history_.recall(asked_pods_, answers_, now.mono);
    plan(now);
  }
  if (stage_ == Stage::stepping && request_ == kube::RequestId::none && !interview_.busy()) step(now);
  interview_.settle(now);
}

// ---- looking

void Controller::begin(Now now) {
  woken_ = failing_ = false;
  set_.reset();
  pods_.reset();
  claims_.reset();
  config_.reset();
  sources_.reset();
  looked_up_.clear();
  absent_brokers_.refusal.reset();
  absent_proxies_.refusal.reset();
  answers_.clear();
  if (const auto known = cache_.queues().find(queue_); known != cache_.queues().end()) uid_ = kube::uid_of(known->second);
  stage_ = Stage::reading;
  start(Asked::queue, {.verb = kube::Verb::get, .resource = kRustQueues, .name = queue_}, now);
}

void Controller::start(Asked asked, kube::Request request, Now now) {
  RQ_CHECK(request_ == kube::RequestId::none);
  asked_ = asked;
  request.name_space = client_.config().name_space;
  request_ = client_.start(std::move(request), now);
}

bool Controller::take(kube::Event& event, Now now) {
  if (request_ == kube::RequestId::none || event.id != request_) return false;
  request_ = kube::RequestId::none;
  on_answer(event, now);
  return true;
}

void Controller::on_answer(kube::Event& event, Now now) {
  const bool done = event.what == kube::Event::What::done;
  switch (asked_) {
    case Asked::queue:
      return on_queue(event, now);
    case Asked::stateful_set:
      if (!done && event.failure.kind != kube::Failure::Kind::not_found) return give_up(now);
      set_ = done ? std::move(event.object) : Json();  // null: there is no StatefulSet yet
      return read_more(now);
    case Asked::pods:
      if (!done) return give_up(now);
      pods_.emplace();
      for (const Json& pod : event.items) pods_->push_back(pod_of(pod));
      std::ranges::sort(*pods_, {}, &Pod::ordinal);
      return read_more(now);
    case Asked::claims:
      if (!done) return give_up(now);
      claims_ = std::move(event.items);
      return read_more(now);
    case Asked::config:
      if (!done && event.failure.kind != kube::Failure::Kind::not_found) return give_up(now);
      config_ = done ? std::move(event.object) : Json();
      return read_more(now);
    case Asked::topic_sources:
      if (!done) return give_up(now);
      sources_ = std::move(event.items);
      std::ranges::sort(*sources_, {}, [](const Json& source) { return kube::name_of(source); });
      return read_more(now);
    case Asked::unseen:
      return on_unseen(event, now);
    case Asked::broker_refusals:
      absent_brokers_.refusal = refusal_of(event.items);  // empty where the operator may not read Events
      return ask(now);
    case Asked::proxy_refusals:
      absent_proxies_.refusal = refusal_of(event.items);
      return ask(now);
    case Asked::step:
      return on_step(event, now);
    case Asked::status:
    case Asked::event:
      return on_told(event, now);
  }
}

void Controller::on_queue(kube::Event& event, Now now) {
  if (event.what == kube::Event::What::done) {
    object_ = std::move(event.object);
    cache_.learn(kRustQueues, object_);
    return read_more(now);
  }
  if (event.failure.kind == kube::Failure::Kind::not_found) {
    gone_ = true;
    if (!uid_.empty()) cache_.forget(kRustQueues, queue_, uid_);
  }
  give_up(now);
}

void Controller::give_up(Now now) {
  plan_ = {};
  end(now);
}

void Controller::read_more(Now now) {
  bool known = true;
  for (const std::string& secret : named_secrets(object_)) known &= cache_.know_secret(secret, now);
  if (!known) {
    plan_ = {.steps = {}, .status = {}, .events = {}, .again_ns = kSecretNs};
    return end(now);
  }
  if (fresh_ && !set_)
    return start(Asked::stateful_set, {.verb = kube::Verb::get, .resource = kStatefulSets, .name = queue_}, now);
  if (fresh_ && !pods_)
    return start(Asked::pods, {.verb = kube::Verb::list, .resource = kPods, .labels = selector_of(queue_, kBroker)}, now);
  if (fresh_ && !claims_) return start(Asked::claims, {.verb = kube::Verb::list, .resource = kClaims}, now);
  // A watch that lags could bring back an older text of a source, or miss a source that a predecessor has applied.
  if (fresh_ && !config_ && look(now).sourced != nullptr)
    return start(Asked::config, {.verb = kube::Verb::get, .resource = kube::kConfigMaps, .name = config_name(queue_)}, now);
  if (config_ && !sources_)
    return start(Asked::topic_sources,
                 {.verb = kube::Verb::list, .resource = kube::kConfigMaps, .labels = fmt::format("{}={}", kTopicsLabel, queue_)},
                 now);
  ask(now);
}

// True: it asks, and goes on with the answer.
bool Controller::ask_for_refusals(const Observation& seen, Now now) {
  const auto count = [&](const kube::Resource& resource, const std::string& name, kube::Path path) {
    const Json* object = seen.object(resource, name);
    return object == nullptr ? 0 : kube::number_at(*object, path).value_or(0);
  };
  const std::string proxy = proxy_name(queue_);
  const bool no_broker = static_cast<std::int64_t>(seen.brokers.size()) < count(kStatefulSets, queue_, {"spec", "replicas"});
  const bool no_proxy = count(kDaemonSets, proxy, {"status", "updatedNumberScheduled"}) <
                        count(kDaemonSets, proxy, {"status", "desiredNumberScheduled"});
  return ask_for_refusal(Asked::broker_refusals, absent_brokers_, no_broker, "StatefulSet", queue_, now) ||
         ask_for_refusal(Asked::proxy_refusals, absent_proxies_, no_proxy, "DaemonSet", proxy, now);
}

bool Controller::ask_for_refusal(Asked asked, Absence& absence, bool absent, std::string_view kind, const std::string& name,
                                 Now now) {
  if (!absent) absence.since.reset();
  if (absent && !absence.since) absence.since = now.mono;
  if (!absent || absence.refusal || now.mono - *absence.since < kMissingNs) return false;
  start(asked,
        {.verb = kube::Verb::list,
         .resource = kEvents,
         .fields = fmt::format("involvedObject.kind={},involvedObject.name={},reason=FailedCreate", kind, name)},
        now);
  return true;
}

// Another Secret in the specification is for Brokers that start from now on. False: one of them is not known yet.
bool Controller::find_tokens(const Observation& seen, Now now) {
  tokens_.clear();
  bool known = true;
  for (const Pod& pod : seen.brokers) {
    known &= cache_.know_secret(pod.secret, now);
    const Json* secret = seen.object(kSecrets, pod.secret);
    if (secret == nullptr) secret = seen.object(kSecrets, secret_name(object_));
    if (secret == nullptr) continue;
    if (auto tokens = read_tokens(*secret)) tokens_[pod.name] = std::move(*tokens);
  }
  return known;
}

void Controller::ask(Now now) {
  const Observation seen = look(now);
  if (ask_for_refusals(seen, now)) return;
  if (!find_tokens(seen, now)) {
    plan_ = {.steps = {}, .status = {}, .events = {}, .again_ns = kSecretNs};
    return end(now);
  }
  stage_ = Stage::asking;
  asked_pods_ = seen.brokers;
  const bool hands_over = kube::flag_at(object_, {"spec", "followOwners"}) &&
                          kube::text_at(object_, {"status", "currentOperation", "kind"}) == "ScaleDown";
  interview_.ask(seen.brokers, tokens_, hands_over, kube::text_at(object_, {"spec", "brokerConfig", "queue.dead_letter_suffix"}));
}

Observation Controller::look(Now now) {
  Observation out = cache_.look_at(object_);
  out.wall = now.wall;
  out.answers = answers_;
  while (new_tokens_.size() < 3) new_tokens_.push_back(token_source_.draw());
  out.new_tokens = new_tokens_;
  out.fresh = fresh_;
  out.users_parser = users_parser_;
  out.zones = zones_;
  out.refusal = absent_brokers_.refusal.value_or("");
  out.proxy_refusal = absent_proxies_.refusal.value_or("");
  out.admitted = &admitted_;
  for (const auto& [key, object] : looked_up_) {
    out.looked_up.insert(key);
    if (!object.is_null()) out.objects.emplace(key, &object);
  }
  if (claims_) {
    out.claims.clear();
    out.unlabelled_claims.clear();
    for (const Json& claim : *claims_) add_claim(out, claim);
  }
  if (set_) out.looked_up.insert({kStatefulSets.plural, queue_});
  if (set_) out.objects.erase({kStatefulSets.plural, queue_});
  if (set_ && !set_->is_null()) out.objects[{kStatefulSets.plural, queue_}] = &*set_;
  if (pods_) out.brokers = *pods_;
  if (sources_) {
    const ObjectKey key{kube::kConfigMaps.plural, config_name(queue_)};
    out.looked_up.insert(key);
    out.objects.erase(key);
    if (!config_->is_null()) out.objects[key] = &*config_;
    out.topic_sources.clear();
    for (const Json& source : *sources_) out.topic_sources.push_back(&source);
  }
  out.sourced = topic_sources_.merge(out);
  return out;
}

}  // namespace rq::op
