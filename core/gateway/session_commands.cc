// The commands that the Gateway accepts, with their limits and their charges.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/gateway/session.h"
#include "core/nsq/mpub.h"
#include "core/nsq/names.h"
#include "core/nsq/numbers.h"

namespace rq::gateway {
namespace {

constexpr std::string_view kUnsupported = "E_INVALID E_INVALID unsupported command or arguments";
constexpr std::string_view kConsumerCommands[] = {"SUB", "RDY", "FIN", "REQ", "TOUCH", "CLS"};
constexpr std::int64_t kHeartbeatMsMin = 1'000, kHeartbeatMsMax = 300'000;

std::string batch_error(const nsq::MpubScanner& batch) {
  using Defect = nsq::MpubScanner::Defect;
  switch (batch.defect()) {
    case Defect::count:
      return "E_BAD_BODY invalid batch count";
    case Defect::message_size:
    case Defect::message_too_big:
    case Defect::overrun:
      return "E_BAD_MESSAGE invalid message length";
    case Defect::trailing_bytes:
      return "E_BAD_BODY batch contains trailing bytes";
    default:
      return batch.error();
  }
}

// The line, the true size and the count of an MPUB, which Brokers of every version accept.
Slice batch_head(const nsq::CommandParser& parser) {
  std::string head = std::string(parser.line()) + '\n';
  put32(head, parser.batch().taken());
  put32(head, parser.batch().count());
  return Slice::copy_of(bytes_of(head));
}

}  // namespace

void Session::take_commands(Instant now) {
  using Step = nsq::CommandParser::Step;
  if (!opened_ && client_.taking()) {
    if (!client_.has_magic()) return client_.socket.input_ended() ? stop() : void();
    if (client_.magic() != nsq::kMagic) return stop();
    opened_ = true;
    waiting_since_ = now;
    client_.start_heartbeats(0, now);
  }
  while (client_.taking() && greeting_.empty() && router_.size() < kPipelineMax) {
    switch (client_.parser.next()) {
      case Step::line:
        on_line(now);
        break;
      case Step::size:
        on_size();
        break;
      case Step::count:
        admit_body(client_.parser.batch().bytes_max());
        break;
      case Step::bad_batch:
        return stop(batch_error(client_.parser.batch()));
      case Step::body:
        on_body(now);
        break;
      case Step::line_too_long:
        return stop("E_INVALID command line exceeds limit");
      case Step::room:
      case Step::skipped:
      case Step::need_more:
        if (client_.socket.input_ended()) stop();
        return;
    }
  }
}

void Session::on_line(Instant now) {
  const nsq::Command& command = client_.parser.command();
  const std::string_view name = command.name;
  if (std::find(std::begin(kConsumerCommands), std::end(kConsumerCommands), name) != std::end(kConsumerCommands))
    return stop("E_INVALID publish Gateway accepts only IDENTIFY, PUB, MPUB, DPUB, and NOP");
  const std::uint32_t params = name == "DPUB" ? 2 : name == "PUB" || name == "MPUB" ? 1 : 0;
  const bool known = params > 0 || name == "NOP" || name == "IDENTIFY" || name == "AUTH";
  if (!known || command.param_count != params) return stop(std::string(kUnsupported));
  if (params > 0 && !nsq::valid_name(command.params[0])) return stop("E_INVALID E_BAD_TOPIC invalid topic");
  if (params > 1 && (command.params[1].empty() || !nsq::parse_number(command.params[1]))) return stop(std::string(kUnsupported));
  if (name == "NOP") {
    waiting_since_ = now;
    return;
  }
  kind_ = name == "IDENTIFY" ? Kind::identify : name == "AUTH" ? Kind::auth : name == "MPUB" ? Kind::mpub : Kind::pub;
  client_.parser.expect_size();
}

void Session::on_size() {
  const std::uint64_t size = static_cast<std::uint32_t>(client_.parser.size());
  const std::uint64_t most = kind_ == Kind::pub    ? context_.limits.message_bytes_max
                             : kind_ == Kind::mpub ? context_.limits.body_bytes_max
                                                   : proxy::ClientConnection::kControlBodyBytesMax;
  if (size == 0 || size > most)
    return stop(fmt::format("{} command body size {} is outside 1..={}", kind_ == Kind::pub ? "E_BAD_MESSAGE" : "E_BAD_BODY",
                            size, most));
  if (kind_ != Kind::mpub) return admit_body(kind_ == Kind::identify ? 3 * size + 4'096 : size);
  client_.parser.frame_batch({.message_bytes_max = context_.limits.message_bytes_max, .body_bytes_max = most});
}

void Session::admit_body(std::uint64_t charge) {
  if (!context_.budget.take(charge)) {
    ++context_.counters.over_budget;
    return stop();
  }
  body_charge_ = charge;
  client_.parser.take_body();
}

void Session::on_body(Instant now) {
  waiting_since_ = now;
  if (kind_ == Kind::auth) return stop("E_AUTH_DISABLED AUTH disabled");
  kind_ == Kind::identify ? on_identify(client_.parser.take(), now) : on_publish(client_.parser.take(), now);
}

void Session::on_identify(const Slice& body, Instant now) {
  nsq::Identify wish;
  if (std::exchange(identified_, true)) return stop("E_INVALID IDENTIFY may only be sent once");
  if (!nsq::decode_identify(text_of(body.bytes()), wish)) return stop("E_BAD_BODY IDENTIFY body is invalid");
  if (wish.tls_v1 || wish.snappy || wish.deflate)
    return stop("E_IDENTIFY_FAILED Kodo publish gateways do not negotiate TLS or compression");
  const std::int64_t heartbeat_ms = wish.heartbeat_interval;
  if (heartbeat_ms != 0 && heartbeat_ms != -1 && (heartbeat_ms < kHeartbeatMsMin || heartbeat_ms > kHeartbeatMsMax))
    return stop("E_IDENTIFY_FAILED heartbeat_interval is outside 1000..=300000");
  identify_charge_ = std::exchange(body_charge_, 0);
  fails_all_ = wish.fails_all_on_error;
  client_.start_heartbeats(heartbeat_ms, now);

  nsq::Negotiated granted;
  nsq::IdentifyLimits limits;
  if (wish.msg_timeout != 0) granted.msg_timeout_ms = std::max<std::int64_t>(1'000, wish.msg_timeout);
  granted.deflate_level = limits.max_deflate_level = 0;
  greeting_ = nsq::identify_reply(granted, limits);

  // The other settings concern only consumers. A Broker that refused one of them would fail every publish.
  router_.identify({.client_id = std::move(wish.client_id),
                    .hostname = std::move(wish.hostname),
                    .user_agent = std::move(wish.user_agent),
                    .heartbeat_interval = -1});
}

void Session::on_publish(Slice body, Instant now) {
  if (!router_.identified())
    router_.identify({.client_id = "", .hostname = "", .user_agent = "rustqueue-kodo-gateway", .heartbeat_interval = -1});
  if (body.pinned_bytes() > body_charge_) body = Slice::copy_of(body.bytes());
  Slice head = kind_ == Kind::mpub ? batch_head(client_.parser) : client_.head();
  router_.add(std::move(head), std::move(body), std::exchange(body_charge_, 0), now);
}

}  // namespace rq::gateway
