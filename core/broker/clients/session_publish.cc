// PUB, MPUB and DPUB, and every body: sizes, admission, bodies that are thrown away so that a throttled connection goes on, and
// the answers of the engine.
#include <fmt/format.h>

#include <utility>

#include "core/base/check.h"
#include "core/base/probe.h"
#include "core/broker/clients/session.h"
#include "core/broker/node/refusals.h"
#include "core/nsq/names.h"
#include "core/nsq/numbers.h"
#include "core/nsq/rejections.h"
#include "core/storage/format/types.h"

namespace rq::broker {

static_assert(nsq::kMpubMessagesMax == storage::kBatchMessagesMax, "an MPUB is one record");

std::string_view Session::name_of(Kind kind) {
  switch (kind) {
    case Kind::identify:
      return "IDENTIFY";
    case Kind::auth:
      return "AUTH";
    case Kind::pub:
      return "PUB";
    case Kind::mpub:
      return "MPUB";
    case Kind::dpub:
      return "DPUB";
    case Kind::none:
      break;
  }
  return "";
}

std::string Session::reason_text(const queue::Outcome& outcome) {
  using queue::Code;
  switch (outcome.code) {
    case Code::not_in_flight:
      return "ID not in flight";
    case Code::not_owner:
      return "client does not own message";
    case Code::exiting:
      return "exiting";
    default:
      break;
  }
  if (!outcome.detail.empty()) return outcome.detail;
  switch (outcome.code) {
    case Code::topic_limit:
      return "too many topics";
    case Code::channel_limit:
      return "too many channels";
    case Code::worker_limit:
      return "too many active topics";
    case Code::topic_retiring:
      return "topic is being deleted";
    case Code::sequence_exhausted:
      return "message ids are used up";
    case Code::batch_too_large:
      return "batch too large";
    case Code::topic_not_found:
      return "topic not found";
    case Code::channel_not_found:
      return "channel not found";
    case Code::topic_tombstoned:
      return "topic is tombstoned";
    case Code::channel_tombstoned:
      return "channel is tombstoned";
    case Code::management_unavailable:
      return "management unavailable";
    case Code::storage:
      return "storage unavailable";
    default:
      return "internal error";
  }
}

void Session::run_publish_line(Kind kind, Now now) {
  const nsq::Command& command = parser_.command();
  const std::string_view name = command.name;
  if (command.param_count < (kind == Kind::dpub ? 2u : 1u)) {
    return fail(fmt::format("E_INVALID {} insufficient number of parameters", name), now);
  }
  const std::string_view topic = command.params[0];
  if (!nsq::valid_name(topic)) {
    const std::string_view prefix = kind == Kind::mpub ? "E_BAD_TOPIC " : "";
    return fail_request(publish_to(topic), fmt::format("{}E_BAD_TOPIC {} topic name {:?} is not valid", prefix, name, topic),
                        now);
  }
  std::int64_t defer_ms = 0;
  if (kind == Kind::dpub) {
    const auto defer = nsq::parse_number(command.params[1]);
    if (!defer)
      return fail_request(publish_to(topic), fmt::format("E_INVALID DPUB could not parse timeout {}", command.params[1]), now);
    const declared::Entry* entry = env_.engine.declarations().find(topic, env_.config.queue.dead_letter_suffix);
    const std::uint64_t most = entry != nullptr && entry->max_defer_seconds > 0
                                   ? static_cast<std::uint64_t>(env_.engine.defer_ms_max(topic))
                                   : env_.config.queue.max_defer_ms;
    if (*defer > most) {
      std::string text = fmt::format("E_INVALID DPUB timeout {} out of range 0-{}", *defer, most);
      return fail_request(publish_to(topic), {std::move(text), "queue.max_defer_ms,max_defer_seconds"}, now);
    }
    defer_ms = static_cast<std::int64_t>(*defer);
  }
  if (!authorized(AuthGrants::Permission::publish, topic, "", now)) return;
  defer_ms_ = defer_ms;
  kind_ = kind;
  publish_topic_ = published_topic(topic);
  parser_.expect_size();
}

void Session::run_size(Now now) {
  const std::int32_t size = parser_.size();
  const std::string_view name = name_of(kind_);
  if (kind_ == Kind::pub || kind_ == Kind::dpub) {
    const std::uint64_t most = env_.config.queue.max_message_bytes;
    if (size <= 0) return fail(fmt::format("E_BAD_MESSAGE {} invalid message body size {}", name, size), now);
    if (static_cast<std::uint64_t>(size) > most) {
      return fail({fmt::format("E_BAD_MESSAGE {} message too big {} > {}", name, size, most), kMessageBytesKey}, now);
    }
    return run_publish_size();
  }
  // nsqd looks at the sign last for IDENTIFY and AUTH, first for MPUB; with a negative size both come to the same text.
  const std::uint64_t most = kind_ == Kind::mpub ? env_.config.limits.max_body_bytes : kControlBodyBytesMax;
  if (size <= 0) return fail(fmt::format("E_BAD_BODY {} invalid body size {}", name, size), now);
  if (static_cast<std::uint64_t>(size) > most) {
    const std::string_view key = kind_ == Kind::mpub ? kBodyBytesKey : "";
    return fail({fmt::format("E_BAD_BODY {} body too big {} > {}", name, size, most), key}, now);
  }
  kind_ == Kind::mpub ? frame_batch() : run_control_size(now);
}

void Session::frame_batch() {
  const std::uint64_t body_bytes_max = env_.config.limits.max_body_bytes;
  parser_.frame_batch({.messages_max = nsq::mpub_messages_max(body_bytes_max),
                       .message_bytes_max = env_.config.queue.max_message_bytes,
                       .body_bytes_max = body_bytes_max});
}

ErrorFrame Session::bad_batch() const {
  using Defect = nsq::MpubScanner::Defect;
  const Defect defect = parser_.batch().defect();
  if (defect == Defect::message_too_big) return {parser_.batch().error(), kMessageBytesKey};
  return {parser_.batch().error(), defect == Defect::too_big ? kBodyBytesKey : ""};
}

std::uint64_t Session::body_charge() const {
  if (kind_ != Kind::mpub) return publish_charge(static_cast<std::uint64_t>(parser_.size()), 1);
  return publish_charge(parser_.batch().bytes_max(), parser_.batch().count());
}

// A connection alone with its request is always let through: the configuration guarantees that one fits.
bool Session::budget_allows(std::uint64_t charge) const {
  return budget_used_ == auth_charge_ || budget_used_ + charge <= env_.config.limits.connection_publish_inflight_bytes;
}

// Charged in pieces, each before its bytes are taken: whoever announces a large secret and sends none of it holds one unit.
void Session::run_control_size(Now now) {
  if (parser_.size() > nsq::kFollowedBodyBytesMax) proxied_ = false;  // The proxy has become a tunnel.
  const std::uint32_t room = std::min(static_cast<std::uint32_t>(parser_.size()), kControlRoomBytes);
  if (charge_control(room, now)) parser_.take_body(room);
}

void Session::run_control_room(Now now) {
  const std::uint32_t room = parser_.room_wanted();
  if (charge_control(room, now)) parser_.more_room(room);
}

// A secret stays charged while its connection lives. So connections leave room for a small publish, or a leak of them could have
// every publish refused on a Broker that still admits its clients.
bool Session::charge_control(std::uint32_t room, Now now) {
  const std::uint64_t more = control_charge(room) - charge_;
  const std::uint64_t held = env_.node_budget.used() - env_.node_budget.used_by_publishes();
  const bool leaves_room = held + more + kAdmissionUnitBytes <= env_.config.limits.node_publish_inflight_bytes;
  if ((held > 0 && !leaves_room) || !env_.node_budget.take_control(more)) {
    note_refusal(access::Blame::server, "limits.node_publish_inflight_bytes is used up");
    fail({fmt::format("E_THROTTLED {} publish budget", name_of(kind_)), kPublishBudgetKey}, now);
    return false;
  }
  charge_ += more;
  budget_used_ += more;
  return true;
}

std::optional<ErrorFrame> Session::check_gates(std::uint64_t charge) {
  const std::uint64_t surplus =
      kind_ == Kind::mpub ? charge_beyond_record(charge_, parser_.batch().bytes_max(), parser_.batch().count()) : 0;
  if (env_.gates.lacks_space(env_.counters, env_.node_budget.used() - surplus))
    return throttle("disk pressure", env_.gates.disk_key, charge);
  if (!env_.gates.accepting()) return fmt::format("E_DRAINING {} broker is draining", name_of(kind_));
  return std::nullopt;
}

void Session::run_publish_size() {
  const std::uint64_t charge = body_charge();
  if (!budget_allows(charge)) {
    RQ_SOMETIMES(true, "broker.connection_budget_full");
    held_ = Held::size;
    return;
  }
  auto refused = check_gates(charge);
  refused_for_ = refused ? access::Cause::covered : access::Cause::other;
  const bool intrudes = intrudes_on_reserve(charge, env_.node_budget.used(), env_.config.limits.node_publish_inflight_bytes);
  if (!refused && (intrudes || !env_.node_budget.take(charge))) refused = throttle("publish budget", kPublishBudgetKey, charge);
  if (refused) {
    RQ_SOMETIMES(true, "broker.publish_refused_before_its_body");
    refused_ = std::move(*refused);
    parser_.skip_body();
    return;
  }
  charge_ = charge;
  budget_used_ += charge;
  parser_.take_body();
}

// The stream ended inside a command whose size or body is missing.
std::string Session::truncated_body() {
  const std::string_view name = name_of(kind_);
  const bool size = parser_.awaiting_size();
  switch (kind_) {
    case Kind::pub:
    case Kind::dpub:
      return fmt::format("E_BAD_MESSAGE {} failed to read message body{}", name, size ? " size" : "");
    case Kind::mpub:
      return size ? "E_BAD_BODY MPUB failed to read body size" : parser_.batch().error();
    default:
      return fmt::format("E_BAD_BODY {} failed to read body{}", name, size ? " size" : "");
  }
}

void Session::run_body(Now now) {
  Slice body = parser_.take();
  if (kind_ == Kind::identify) {
    release_body();
    return finish_identify(std::move(body), now);
  }
  if (kind_ == Kind::auth) {
    if (!auth_) auth_charge_ = std::exchange(charge_, 0);
    return run_auth(std::move(body), now);
  }
  publish(std::move(body), now);
}

void Session::publish(Slice body, Now now) {
  const Kind kind = kind_;
  if (auto refused = check_gates(charge_)) {  // the gate closed while the body was read
    release_body();
    return refuse(std::move(*refused), access::Cause::covered, now);
  }
  const std::uint32_t body_bytes = body.size();
  std::vector<Slice> bodies;
  if (kind == Kind::mpub) {
    bodies = nsq::mpub_messages(body, parser_.batch().count());
  } else {
    bodies.push_back(std::move(body));
  }
  const queue::WaiterId waiter = next_waiter();
  Answer& answer = add_answer(kind, now);
  answer.charge = std::exchange(charge_, 0);
  answer.messages = static_cast<std::uint32_t>(bodies.size());
  answer.body_bytes = kind == Kind::mpub ? body_bytes - 4 * std::uint64_t{answer.messages} : body_bytes;
  answer.topic = publish_topic_;
  const queue::Outcome outcome = env_.engine.publish(topic_of_publish(), std::move(bodies), defer_ms_, waiter, now);
  complete(now);
  if (outcome.ok()) return env_.access.requests().succeeded(publish_to(topic_of_publish()));
  settle_publish(answer, outcome, true);
  // With limits.disconnect_on_retriable_publish_error, the client gets no frame.
  note_failure(publish_to(topic_of_publish()), answer.error.text.empty() ? ErrorFrame(reason_text(outcome)) : answer.error,
               cause_of(outcome.code));
  if (ends_at_publish_error()) stop_taking();
  pop_answers(now);
}

void Session::on_published(std::uint32_t sequence, const queue::Outcome& outcome, Now now) {
  const std::uint32_t index = sequence - first_sequence_;
  RQ_CHECK(index < answers_owed());
  mark_dirty();
  settle_publish(answers_[answers_head_ + index], outcome, false);
  pop_answers(now);
}

void Session::settle_publish(Answer& answer, const queue::Outcome& outcome, bool at_once) {
  RQ_CHECK(!answer.ready);
  using queue::Code;
  answer.ready = true;
  release_charge(std::exchange(answer.charge, 0));
  if (outcome.ok()) {
    answer.ok = true;
    env_.counters.publish_messages += answer.messages;
    env_.counters.publish_bytes += answer.body_bytes;
    if (answer.topic < published_.size()) published_[answer.topic].second += answer.messages;
    return;
  }
  const std::string_view name = name_of(answer.kind);
  const std::string reason = reason_text(outcome);
  const std::string_view key = key_of(outcome.limit, env_.gates);
  if (outcome.code == Code::topic_full || outcome.code == Code::not_home) {  // Proxies retry only the codes that they know.
    ErrorFrame error(fmt::format("E_THROTTLED {} {}", name, reason), key, subcode_of(outcome));
    error.home = outcome.home;
    // A proxy cannot move a connection that it only tunnels.
    if (error.home != 0 && !proxied_) error.text += "; connect to it directly, or to a proxy without compression or mutual TLS";
    reject(answer, std::move(error));
    if (answer.fatal) ++env_.counters.protocol_errors;
    return;
  }
  bool retriable = false;
  answer.fatal = true;
  switch (outcome.code) {
    case Code::topic_limit:
    case Code::worker_limit:
    case Code::manifest_lost:
    case Code::topic_retiring:
    case Code::sequence_exhausted:
    case Code::management_unavailable:
      retriable = true;
      answer.fatal = !proxied_;  // A close would leave a proxy in doubt about the publishes that it has sent since.
      break;
    case Code::topic_tombstoned:
      answer.fatal = !proxied_;
      break;
    case Code::storage:
      if (at_once) ++env_.counters.storage_errors;
      retriable = at_once;  // known before anything was written; later the outcome is in doubt
      answer.fatal = !at_once;
      break;
    default:
      break;
  }
  if (!retriable) {
    answer.error = {fmt::format("E_{0}_FAILED {0} failed {1}", name, reason), key, subcode_of(outcome)};
  } else {
    reject(answer, {fmt::format("E_PUB_RETRY {} not stored: {}", name, reason), key});
  }
  if (answer.fatal) ++env_.counters.protocol_errors;
}

ErrorFrame Session::throttle(std::string_view why, std::string_view key, std::uint64_t charge) {
  ++env_.counters.publish_throttled_requests;
  env_.counters.publish_throttled_bytes += charge;
  return {fmt::format("E_THROTTLED {} {}", name_of(kind_), why), key};
}

void Session::refuse(ErrorFrame error, access::Cause cause, Now now) {
  note_failure(publish_to(topic_of_publish()), error, cause);
  complete(now);
  Answer answer;
  reject(answer, std::move(error));
  if (ends_at_publish_error()) stop_taking();
  answer_ready(std::move(answer.error), answer.fatal, now);
}

// A proxy that reads the responses ends its client's connection itself, and needs an answer to every publish until then.
bool Session::ends_at_publish_error() const {
  const bool wanted = fails_all_ || env_.config.limits.close_after_publish_error;
  return wanted && !proxied_;
}

// A proxy needs the frame to know that nothing was stored, so it is asked to disconnect its client instead.
void Session::reject(Answer& answer, ErrorFrame error) const {
  answer.fatal |= ends_at_publish_error();
  if (!env_.config.limits.disconnect_on_retriable_publish_error) {
    answer.error = std::move(error);
  } else if (proxied_) {
    answer.error = std::move(error);
    answer.error.text += nsq::kDisconnectSuffix;
  } else {
    log_refusal(env_.host, error.key);
    answer.fatal = true;
  }
}

void Session::release_charge(std::uint64_t bytes) {
  RQ_CHECK(bytes <= budget_used_);
  budget_used_ -= bytes;
  env_.node_budget.give(bytes);
}

void Session::release_control(std::uint64_t bytes) {
  RQ_CHECK(bytes <= budget_used_);
  budget_used_ -= bytes;
  env_.node_budget.give_control(bytes);
}

void Session::release_body() {
  const std::uint64_t bytes = std::exchange(charge_, 0);
  kind_ == Kind::identify || kind_ == Kind::auth ? release_control(bytes) : release_charge(bytes);
}

}  // namespace rq::broker
