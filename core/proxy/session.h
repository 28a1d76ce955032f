// One client of the standard proxy. The session follows the framing of a producer, so that its Router can change Brokers
// between two commands while the client's connection stays open.
//
//   magic -> commands <-> greeting (the client's IDENTIFY waits for a Broker's reply, or with TLS for an Agreement)
//                         greeting -> securing (the client's TLS handshake, after which the Router dials) -> commands
//            commands <-> authenticating (its AUTH waits for a Broker's reply)
//            commands -> handover (owed responses leave first) -> tunnel
//
//  I1 The session interprets only the first IDENTIFY and AUTH, NOP and well-formed publishes. Anything else turns the connection
//     into a tunnel, so the client gets the Broker's own response to it. Inside the proxy's own TLS it ends the connection.
//  I2 No OK follows an E_AMBIGUOUS. Nothing follows any error to a client that fails all its outstanding publishes at an error,
//     because it would match the response to a later publish.
//  I3 Memory is bounded by the retry budget, kBacklogBytesMax and one receive chunk.
//  I4 An error frame is the only response to one command. Without such a command the connection just closes, because go-nsq
//     panics at an error that it did not ask for.
//  I5 A SUB is refused unless the queue has only one Broker, because its consumer would get only that Broker's messages.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/proxy/client_connection.h"
#include "core/proxy/router.h"
#include "core/proxy/tunnel.h"

namespace rq::proxy {

class Session {
 public:
  static constexpr std::size_t kPipelineMax = 128;  // twice what a Broker works on, so that it never waits for the proxy
  static constexpr std::uint64_t kBacklogBytesMax = 256 * 1024;  // not yet written to a Broker; beyond it the client is not read
  static constexpr std::int32_t kIdentifyBytesMax = nsq::kFollowedBodyBytesMax;  // also of an AUTH
  static constexpr std::int64_t kGreetingNs = 3'500 * kMillisecond;              // nsqjs gives up after 5 s and never reconnects
  static constexpr RoutePolicy kPolicy{.identify_ns = 3 * kSecond,
                                       .write_ns = 60 * kSecond,
                                       .reply_ns = 60 * kSecond,
                                       .patience_ns = 8 * kSecond,
                                       .resend_partial = true,
                                       .halt_on_failure = true};

  Session(TcpContext& context, Wakeup& wakeup, io::StreamId stream, Instant now);

  void run(Instant now);
  Instant next_deadline() const;
  void on_brokers_changed(Instant now);
  void finish() { finishing_ = true; }  // takes no further command, and closes after the responses that are owed
  void cut();
  bool can_be_destroyed() const;
  bool admitted() const { return tunnel_ != nullptr || router_.admitted(); }

 private:
  static constexpr std::string_view kNoBroker = "E_NO_BROKER no publish-ready broker";
  static constexpr std::string_view kNoConsumers =
      "E_INVALID cannot SUB through the proxy; give this consumer the address of discovery";
  enum class Phase : std::uint8_t { magic, commands, greeting, securing, authenticating, handover };

  // session.cc
  void follow(Instant now);
  bool wants_input() const;
  void watch_client(Instant now);
  Instant command_deadline() const;
  bool deliver();
  void deliver(Outcome outcome);
  void hand_over(Instant now);
  void stop(std::string last_words = {});

  // session_commands.cc
  void take_commands(Instant now);
  void await_commands(Instant now);
  void on_line(Instant now);
  void on_size(Instant now);
  void take_body(Instant now);
  void on_end_of_input();
  void leave_to_broker(Slice command, Instant now);
  void begin_handover(std::vector<Slice> consumed);

  // session_handshake.cc
  bool in_handshake() const { return phase_ > Phase::commands && phase_ < Phase::handover; }
  void on_identify(Instant now);
  void on_auth(Instant now);
  bool shake_hands(Instant now);  // True: a step has ended.
  bool greet(Instant now);
  bool offer_tls(Instant now);
  void begin_tls(std::string_view reply);
  bool secure(Instant now);
  bool authenticate(Instant now);
  void resume(std::string_view response, Instant now);
  void turn_away(Instant now);
  void turn_away_late(Instant now);
  void fail_tls(Instant now);

  TcpContext& context_;
  Wakeup& wakeup_;
  ClientConnection client_;
  Router router_;
  std::unique_ptr<Tunnel> tunnel_;

  Phase phase_ = Phase::magic;
  std::vector<Slice> handover_;  // input that a tunnel would have to pass on first
  nsq::Identify wish_;           // the client's IDENTIFY
  std::optional<Agreement::Wait> wait_;
  std::optional<TlsHandshakes::Running> securing_;
  bool fails_all_ = false;   // its fails_all_on_error
  bool streaming_ = false;   // the parser is inside the body of a publish
  bool batched_ = false;     // that publish is an MPUB
  bool asking_ = false;      // It has dialled for all that wait for the Agreement.
  bool subscribes_ = false;  // The command that it hands over is a SUB.
  bool finishing_ = false;
  bool in_doubt_ = false;              // an E_AMBIGUOUS was sent
  bool mute_ = false;                  // nothing more is sent, and the connection ends
  std::vector<std::string> withheld_;  // rejections that become a close, unless another response has to follow them
  std::string last_words_;             // the error that follows the owed responses
  Instant first_command_by_, greet_by_ = Instant::never();
  std::optional<Instant> command_since_, unread_since_;
};

}  // namespace rq::proxy
