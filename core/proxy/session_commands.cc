// The commands that a session follows. Its own errors use the Broker's texts, which clients match on.
#include <fmt/format.h>

#include <utility>

#include "core/base/host_port.h"
#include "core/nsq/names.h"
#include "core/nsq/numbers.h"
#include "core/proxy/session.h"

namespace rq::proxy {
namespace {

bool is_well_formed_publish(const nsq::Command& command) {
  if (command.param_count == 0 || !nsq::valid_name(command.params[0])) return false;
  if (command.name == "DPUB") return command.param_count > 1 && nsq::parse_number(command.params[1]).has_value();
  return command.name == "PUB" || command.name == "MPUB";
}

void log_subscription(io::Host& host, io::StreamId stream, const nsq::Command& command) {
  if (command.param_count < 2 || !nsq::valid_name(command.params[0]) || !nsq::valid_name(command.params[1])) return;
  host.log.log(
      io::Level::warn, "consumer_via_proxy",
      fmt::format(R"(peer={} topic={} channel={} reason="the proxy leads to only one Broker; give it the address of discovery")",
                  host.net.info(stream).address, command.params[0], command.params[1]));
}

}  // namespace

void Session::take_commands(Instant now) {
  using Step = nsq::CommandParser::Step;
  if (phase_ == Phase::magic && client_.taking()) {
    if (!client_.has_magic()) return client_.socket.input_ended() ? stop() : void();
    phase_ = Phase::commands;
    if (client_.magic() != nsq::kMagic) return begin_handover({});
    if (!context_.auth_required) await_commands(now);
  }
  while (phase_ == Phase::commands && client_.taking()) {
    if (streaming_) take_body(now);
    if (!client_.taking() || (!streaming_ && (finishing_ || router_.size() >= kPipelineMax))) return;
    switch (client_.parser.next()) {
      case Step::line:
        on_line(now);
        break;
      case Step::size:
        on_size(now);
        break;
      case Step::body:
        client_.parser.command().name == "AUTH" ? on_auth(now) : on_identify(now);
        break;
      case Step::skipped:
        streaming_ = false;
        command_since_.reset();
        break;
      case Step::line_too_long:
        return stop("E_INVALID command line too long");
      case Step::bad_batch:
        return stop(client_.parser.batch().error());
      case Step::count:
      case Step::room:
      case Step::need_more:
        if (client_.socket.input_ended()) on_end_of_input();
        return;
    }
  }
}

// Heartbeats take the place of the deadline for the first command.
void Session::await_commands(Instant now) {
  if (std::exchange(first_command_by_, Instant::never()) != Instant::never()) client_.start_heartbeats(0, now);
}

void Session::on_line(Instant now) {
  const nsq::Command& command = client_.parser.command();
  const bool publish = is_well_formed_publish(command);
  if (command.name == "IDENTIFY" && !router_.identified()) return client_.parser.expect_size();
  const bool first_auth = command.name == "AUTH" && command.param_count == 0 && !router_.auth_reply();
  if (first_auth && router_.identified()) return client_.parser.expect_size();
  subscribes_ = command.name == "SUB";
  if (subscribes_) log_subscription(context_.host, client_.socket.stream(), command);
  if (!publish && command.name != "NOP")
    return leave_to_broker(Slice::copy_of(bytes_of(std::string(client_.parser.line()) + '\n')), now);
  await_commands(now);
  publish ? client_.parser.expect_size() : command_since_.reset();
}

void Session::on_size(Instant now) {
  const std::string_view name = client_.parser.command().name;
  const std::int32_t size = client_.parser.size();
  const bool control = name == "IDENTIFY" || name == "AUTH";
  if (size <= 0 || (control && size > kIdentifyBytesMax)) return leave_to_broker(client_.head(), now);
  if (control) return client_.parser.take_body();
  const std::uint64_t most = context_.limits.message_bytes_max;
  batched_ = name == "MPUB";
  if (batched_) client_.parser.frame_batch({.message_bytes_max = most > 0 ? most : INT32_MAX});
  if (most > 0 && !batched_ && static_cast<std::uint64_t>(size) > most)
    return stop(fmt::format("E_BAD_MESSAGE {} message too big {} > {}", name, size, most));
  if (!router_.identified()) {
    nsq::Identify wish;  // what a Broker shows for a client that has not introduced itself
    wish.client_id = wish.hostname = host_of(context_.host.net.info(client_.socket.stream()).address);
    router_.identify(std::move(wish));
  }
  router_.begin(client_.head(), static_cast<std::uint32_t>(size), now);
  client_.parser.skip_body();
  streaming_ = true;
}

void Session::take_body(Instant now) {
  nsq::CommandParser& parser = client_.parser;
  for (Slice piece = parser.take_skipped(); !piece.empty(); piece = parser.take_skipped()) {
    if (batched_) router_.expect(piece.size() + parser.batch().bytes_min() - parser.batch().taken());
    router_.append(std::move(piece), now);
  }
}

// The client has finished writing. It still gets the responses that it is owed.
void Session::on_end_of_input() {
  const std::string_view name = client_.parser.awaited();
  if (name.empty()) return stop();
  if (streaming_ && batched_) return stop(client_.parser.batch().error());
  const std::string_view part = client_.parser.awaiting_size() ? " size" : "";
  const bool control = name == "IDENTIFY" || name == "AUTH" || (name == "MPUB" && !part.empty());
  stop(control ? fmt::format("E_BAD_BODY {} failed to read body{}", name, part)
               : fmt::format("E_BAD_MESSAGE {} failed to read message body{}", name, part));
}

// A connection whose TLS ends here cannot become a tunnel. Apart from the three commands below, whatever a producer could send
// now is a fatal error, and the Broker words it.
void Session::leave_to_broker(Slice command, Instant now) {
  if (!client_.socket.has_tls()) return begin_handover({std::move(command)});
  const std::string_view name = client_.parser.command().name;
  if (subscribes_) return stop(std::string(kNoConsumers));
  if (name == "IDENTIFY") return stop("E_INVALID cannot IDENTIFY in current state");
  if (name == "AUTH")
    return stop(router_.auth_reply() ? "E_INVALID AUTH already set"
                                     : fmt::format("E_BAD_BODY AUTH takes only a secret of 1 to {} bytes", kIdentifyBytesMax));
  router_.add(std::move(command), {}, 0, now);
  stop();
}

// `consumed`: what the parser has taken of the command that the session does not follow.
void Session::begin_handover(std::vector<Slice> consumed) {
  phase_ = Phase::handover;
  handover_ = std::move(consumed);
}

}  // namespace rq::proxy
