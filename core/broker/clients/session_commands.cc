// The command lines, with nsqd's order of checks and its texts, which clients match on.
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "core/base/check.h"
#include "core/base/hex.h"
#include "core/base/text.h"
#include "core/broker/clients/session.h"
#include "core/broker/node/refusals.h"
#include "core/nsq/names.h"
#include "core/nsq/numbers.h"

namespace rq::broker {
namespace {

std::string_view keys_of(nsq::IdentifyError::Limit limit) {
  using Limit = nsq::IdentifyError::Limit;
  switch (limit) {
    case Limit::heartbeat:
      return "limits.max_heartbeat_interval_ms";
    case Limit::output_buffer_timeout:
      return "limits.min_output_buffer_timeout_ms,limits.max_output_buffer_timeout_ms";
    case Limit::output_buffer_size:
      return "limits.max_output_buffer_size";
    case Limit::msg_timeout:
      return "queue.max_message_timeout_ms";
    case Limit::none:
      break;
  }
  return {};
}

}  // namespace

nsq::IdentifyLimits identify_limits(const Config& config) {
  const auto& limits = config.limits;
  const auto ms = [](std::uint64_t value) { return static_cast<std::int64_t>(value); };
  nsq::IdentifyLimits out;
  out.heartbeat_ms = ms(limits.heartbeat_interval_ms);
  out.max_heartbeat_ms = ms(limits.max_heartbeat_interval_ms);
  out.output_buffer_timeout_ms = ms(limits.output_buffer_timeout_ms);
  out.min_output_buffer_timeout_ms = ms(limits.min_output_buffer_timeout_ms);
  out.max_output_buffer_timeout_ms = ms(limits.max_output_buffer_timeout_ms);
  out.output_buffer_size = ms(limits.output_buffer_size);
  out.max_output_buffer_size = ms(limits.max_output_buffer_size);
  out.msg_timeout_ms = ms(config.queue.message_timeout_ms);
  out.max_msg_timeout_ms = ms(config.queue.max_message_timeout_ms);
  out.max_deflate_level = ms(config.network.max_deflate_level);
  out.max_rdy_count = ms(limits.max_rdy_count);
  out.max_req_timeout_ms = ms(config.queue.max_defer_ms);
  out.snappy_enabled = config.network.snappy_enabled;
  out.deflate_enabled = config.network.deflate_enabled;
  out.tls_available = config.security.tls.present;
  out.asks_for_certificates = config.security.tls.effective_client_auth() != ClientAuth::none;
  out.auth_required = config.security.requires_auth();
  return out;
}

bool Session::is_barrier(std::string_view name) const {
  return name == "IDENTIFY" || name == "AUTH" || name == "SUB" || name == "CLS";
}

void Session::run_line(Now now) {
  const nsq::Command& command = parser_.command();
  const std::string_view name = command.name;
  if (env_.config.security.tls.required && !peer_.tls && name != "IDENTIFY") {
    note_refusal(access::Blame::client, "the client does not use TLS, which security.tls.required demands");
    fail({fmt::format("E_INVALID cannot {} in current state (TLS required)", name), "security.tls.required"}, now);
    return;
  }
  if (is_barrier(name) && answers_owed() > 0) {
    held_ = Held::line;
    return;
  }
  if (name == "FIN") {
    run_finish(now);
  } else if (name == "PUB") {
    run_publish_line(Kind::pub, now);
  } else if (name == "RDY") {
    run_ready(now);
  } else if (name == "MPUB") {
    run_publish_line(Kind::mpub, now);
  } else if (name == "DPUB") {
    run_publish_line(Kind::dpub, now);
  } else if (name == "REQ" || ((name == "REJ" || name == "RET") && settings_.reject)) {
    run_requeue(now);
  } else if (name == "TOUCH") {
    run_touch(now);
  } else if (name == "NOP") {
    complete(now);
  } else if (name == "SUB") {
    run_subscribe(now);
  } else if (name == "CLS") {
    run_close_wait(now);
  } else if (name == "IDENTIFY" || name == "AUTH") {
    run_control_line(name == "AUTH" ? Kind::auth : Kind::identify, now);
  } else {
    fail(fmt::format("E_INVALID invalid command {}", name), now);
  }
}

void Session::run_control_line(Kind kind, Now now) {
  const nsq::Command& command = parser_.command();
  if (state_ != State::init) {
    fail(fmt::format("E_INVALID cannot {} in current state", command.name), now);
    return;
  }
  if (kind == Kind::auth && command.param_count != 0) {
    fail("E_INVALID AUTH invalid number of parameters", now);
    return;
  }
  kind_ = kind;
  proxied_ = proxied_ && kind == Kind::auth && settings_.followed;
  parser_.expect_size();
}

void Session::run_subscribe(Now now) {
  const nsq::Command& command = parser_.command();
  if (state_ != State::init) return fail("E_INVALID cannot SUB in current state", now);
  if (!heartbeats_on()) return fail("E_INVALID cannot SUB with heartbeats disabled", now);
  if (command.param_count < 2) return fail("E_INVALID SUB insufficient number of parameters", now);
  const std::string_view topic = command.params[0];
  const std::string_view channel = command.params[1];
  if (!nsq::valid_name(topic)) {
    return fail_request(subscription_to(topic, channel), fmt::format("E_BAD_TOPIC SUB topic name {:?} is not valid", topic), now);
  }
  if (!nsq::valid_name(channel)) {
    return fail_request(subscription_to(topic, channel), fmt::format("E_BAD_CHANNEL SUB channel name {:?} is not valid", channel),
                        now);
  }
  if (!authorized(AuthGrants::Permission::subscribe, topic, channel, now)) return;
  if (env_.gates.stopping || env_.gates.handed_over) return fail("E_SUB_FAILED SUB failed exiting", now);
  proxied_ = false;
  topic_ = topic;
  channel_ = channel;
  queue::SubscribeOptions options;
  options.message_timeout_ms = settings_.msg_timeout_ms;
  options.sample_rate = static_cast<std::uint32_t>(settings_.sample_rate);
  options.via_proxy = via_proxy_;
  options.rate_per_hour = rate_per_hour_;
  options.user_agent = user_agent_;
  const queue::WaiterId waiter = next_waiter();
  add_answer(Kind::none, now);
  subscribing_ = true;
  env_.engine.subscribe(topic_, channel_, options, waiter, now);
}

void Session::on_subscribed(const queue::SubscribeDone& done, Now now) {
  RQ_CHECK(subscribing_ && answers_owed() == 1);
  subscribing_ = false;
  mark_dirty();
  Answer& answer = answers_[answers_head_];
  answer.ready = true;
  if (done.outcome.ok() && phase_ != Phase::commands) {
    env_.engine.unsubscribe(done.consumer, now);
  } else if (done.outcome.ok()) {
    consumer_ = done.consumer;
    state_ = State::subscribed;
    answer.ok = true;
    env_.access.requests().succeeded(subscription_to(topic_, channel_));
    update_writable();
    if (!writable_) env_.engine.set_writable(consumer_, false);
  } else {
    using queue::Code;
    answer.fatal = true;
    switch (done.outcome.code) {
      case Code::consumer_limit:
        answer.error.text = fmt::format("E_SUB_FAILED SUB failed consumers for {}:{} exceeds limit of {}", topic_, channel_,
                                        env_.config.limits.max_channel_consumers);
        break;
      case Code::topic_retiring:
        answer.error.text = "E_SUB_FAILED SUB failed to deleted topic/channel";
        break;
      default:
        answer.error.text = fmt::format("E_SUB_FAILED SUB failed {}", reason_text(done.outcome));
        break;
    }
    answer.error.key = key_of(done.outcome.limit, env_.gates);
    note_failure(subscription_to(topic_, channel_), answer.error, cause_of(done.outcome.code));
    ++env_.counters.protocol_errors;
  }
  if (phase_ == Phase::commands) complete(now);
  pop_answers(now);
}

void Session::run_ready(Now now) {
  const nsq::Command& command = parser_.command();
  if (state_ == State::closing) return complete(now);
  if (state_ != State::subscribed) return fail("E_INVALID cannot RDY in current state", now);
  std::uint64_t count = 1;
  if (command.param_count > 0) {
    const auto parsed = nsq::parse_number(command.params[0]);
    if (!parsed) return fail(fmt::format("E_INVALID RDY could not parse count {}", command.params[0]), now);
    count = *parsed;
  }
  const std::uint64_t most = env_.config.limits.max_rdy_count;
  if (count > most) {
    const auto shown = static_cast<std::int64_t>(count);
    return fail({fmt::format("E_INVALID RDY count {} out of range 0-{}", shown, most), "limits.max_rdy_count"}, now);
  }
  env_.engine.set_ready(consumer_, static_cast<std::uint32_t>(std::min<std::uint64_t>(count, 0xffffffff)));
  complete(now);
}

bool Session::consumer_command(std::uint32_t params, Now now) {
  const nsq::Command& command = parser_.command();
  if (state_ != State::subscribed && state_ != State::closing) {
    fail(fmt::format("E_INVALID cannot {} in current state", command.name), now);
    return false;
  }
  if (command.param_count < params) {
    fail(fmt::format("E_INVALID {} insufficient number of params", command.name), now);
    return false;
  }
  if (command.params[0].size() != nsq::kMessageIdBytes) {
    fail("E_INVALID invalid message ID", now);
    return false;
  }
  return true;
}

// FINs that arrived together. One that is refused is left to run_finish(), which says why. False: it took none.
bool Session::run_finishes(Now now) {
  if (consumer_ == queue::ConsumerId::none) return false;
  std::array<queue::MessageId, queue::kChannelBatchMax> ids;
  const std::size_t seen = parser_.peek_finishes(ids);
  const std::size_t count = seen == 0 ? 0 : env_.engine.finish(consumer_, std::span(ids).first(seen), now).count;
  if (count == 0) return false;
  parser_.skip_finishes(count);
  complete(now);
  return true;
}

void Session::run_finish(Now now) {
  if (!consumer_command(1, now)) return;
  const std::string_view text = parser_.command().params[0];
  const auto id = nsq::parse_message_id(text);
  const queue::Code code = id ? env_.engine.finish(consumer_, *id, now) : queue::Code::not_in_flight;
  if (code != queue::Code::ok) command_failed(text, code, now);
  complete(now);
}

void Session::run_requeue(Now now) {
  if (!consumer_command(2, now)) return;
  const nsq::Command& command = parser_.command();
  const auto delay = nsq::parse_number(command.params[1]);
  if (!delay) return fail(fmt::format("E_INVALID {} could not parse timeout {}", command.name, command.params[1]), now);
  const auto delay_ms = static_cast<std::int64_t>(std::min(*delay, env_.config.queue.max_defer_ms));
  const auto id = nsq::parse_message_id(command.params[0]);
  const std::string_view error = settings_.reject ? trimmed(command.rest, " ") : std::string_view();
  queue::Code code = queue::Code::not_in_flight;
  if (id && command.name == "RET")
    code = env_.engine.give_back(consumer_, *id, delay_ms, now);
  else if (id)
    code = env_.engine.requeue(consumer_, *id, delay_ms, now, command.name == "REJ", error);
  if (code != queue::Code::ok) command_failed(command.params[0], code, now);
  complete(now);
}

void Session::run_touch(Now now) {
  if (!consumer_command(1, now)) return;
  const std::string_view text = parser_.command().params[0];
  const auto id = nsq::parse_message_id(text);
  const queue::Code code = id ? env_.engine.touch(consumer_, *id, now) : queue::Code::not_in_flight;
  if (code != queue::Code::ok) command_failed(text, code, now);
  complete(now);
}

// FIN, REQ and TOUCH of what is not in flight here: the connection goes on.
void Session::command_failed(std::string_view id, queue::Code why, Now now) {
  const std::string_view name = parser_.command().name;
  answer_ready(fmt::format("E_{0}_FAILED {0} {1} failed {2}", name, id, reason_text({why, {}})), false, now);
}

void Session::on_command_done(const queue::CommandDone& done) {
  mark_dirty();
  if (done.outcome.ok()) {
    (done.requeue ? requeued_ : finished_) += done.count;
    return;
  }
  std::string id;
  nsq::put_message_id(id, done.id);
  const std::string_view name = done.requeue ? "REQ" : "FIN";
  respond(nsq::FrameType::error, fmt::format("E_{0}_FAILED {0} {1} failed {2}", name, id, reason_text(done.outcome)));
}

void Session::run_close_wait(Now now) {
  if (state_ != State::subscribed) return fail("E_INVALID cannot CLS in current state", now);
  env_.engine.set_ready(consumer_, 0);
  state_ = State::closing;
  respond(nsq::FrameType::response, nsq::kCloseWait);
  complete(now);
}

void Session::finish_identify(Slice body, Now now) {
  nsq::Identify wish;
  const auto turn_away = [&](ErrorFrame error) {
    note_refusal(access::Blame::client, error.text);
    fail(std::move(error), now);
  };
  if (!nsq::decode_identify(text_of(body.bytes()), wish)) return turn_away("E_BAD_BODY IDENTIFY failed to decode JSON body");
  nsq::IdentifyLimits limits = env_.identify;
  if (upgraded_) limits.tls_available = limits.snappy_enabled = limits.deflate_enabled = false;
  auto granted = nsq::negotiate(wish, settings_, limits);
  if (!granted) return turn_away({std::move(granted.error().text), keys_of(granted.error().limit)});
  settings_ = *granted;
  proxied_ = wish.via_proxy && (!settings_.tls || settings_.followed) && !settings_.snappy && !settings_.deflate;
  via_proxy_ |= wish.via_proxy;
  reads_subcodes_ = wish.reads_subcodes;
  fails_all_ |= wish.fails_all_on_error;
  client_id_ = std::move(wish.client_id);
  hostname_ = std::move(wish.hostname);
  user_agent_ = std::move(wish.user_agent);
  rate_per_hour_ = static_cast<std::uint64_t>(std::clamp<std::int64_t>(wish.rate_per_hour, 0, nsq::kRatePerHourMax));
  next_tick_ = heartbeats_on() ? now.mono + settings_.heartbeat_ms * kMillisecond : Instant::never();
  const std::string start_id = wish.asks_start_id ? hex16(env_.engine.start_id()) : "";
  respond(nsq::FrameType::response,
          wish.feature_negotiation ? nsq::identify_reply(settings_, limits, start_id) : std::string(nsq::kOk));
  complete(now);
  begin_upgrade();
}

}  // namespace rq::broker
