// Takes the publishes of one client to the Brokers and returns their outcomes in order. The standard proxy and the Gateway share
// it, and differ only in their RoutePolicy.
//
//   waiting -> sent -> answered; a rejection makes it wait again
//
//  I1 retry.h decides whether a publish goes to another Broker. It never does if the first one may have stored it.
//  I2 A publish that may have arrived whole and has no response is ambiguous. After that nothing more is forwarded.
//  I3 Only the current Broker connection has publishes outstanding, and they are in the client's order. A move prepares the next
//     connection, waits for those responses, and then continues there.
//  I4 A publish holds its share of the budget until it leaves the queue.
//  I5 A client that has got nothing but refusals of a full Topic or an absent home for kFloodNs waits kFloodPauseNs after each
//     further one. A refusal needs no fsync, so a producer that retries at once would otherwise take more CPU than it did before.
//  I6 A connection that makes the balancer's trial sends one publish there, and stays only if that Broker is well afterwards.
//  I7 Each Broker gets the client's AUTH, and the client only the first reply. A connection that no other Broker takes stays
//     where it is. It is spent once that Broker has gone, or after a denial when a tunnel would close.
//  I8 A client with a secret gets a Broker connection again even while it is quiet, so that the Brokers see the secret in use.
//  I9 A publish never waits for a home that is away. Responses are ordered, so that would stall the client's other Topics.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/nsq/identify.h"
#include "core/proxy/retry.h"
#include "core/proxy/shunned.h"

namespace rq::proxy {

struct RoutePolicy {
  static constexpr std::int64_t kUnlimited = INT64_MAX;

  std::int64_t identify_ns = 0;             // for the Broker's reply
  std::int64_t write_ns = 0, reply_ns = 0;  // without progress on the oldest outstanding publish
  std::int64_t total_ns = kUnlimited;       // from the client's command to its outcome
  std::int64_t attempt_by_ns = kUnlimited;  // no Broker is tried later than this after the command
  std::size_t brokers_max = SIZE_MAX;       // tried for one publish
  std::int64_t patience_ns = 0;             // for a Broker to appear while all are draining or unreachable
  bool resend_partial = false;              // retry a publish whose connection failed after its first byte and before its last
  bool halt_on_failure = false;             // forward nothing more after a Broker's fatal error
};

struct Outcome {
  enum class Kind : std::uint8_t {
    stored,
    not_stored,
    fenced,  // not stored, and no other Broker would take it
    failed,  // the Broker ends the connection after this error
    ambiguous,
  };
  Kind kind = Kind::not_stored;
  std::string text;                           // of the error frame; empty for not_stored if no Broker rejected the publish
  nsq::Subcode subcode = nsq::Subcode::none;  // of that rejection
};

class Router {
 public:
  static constexpr std::int64_t kRoundNs = 500 * kMillisecond;  // between attempts while no Broker is usable
  static constexpr std::int64_t kRepeatedAuthNs = 10 * kSecond;
  static constexpr std::int64_t kFloodNs = kSecond, kFloodPauseNs = 10 * kMillisecond;
  static constexpr std::int64_t kStayAtHomeNs = 10 * kSecond;  // after a publish that needed this Broker

  Router(TcpContext& context, Wakeup& wakeup, io::StreamId client, const RoutePolicy& policy);
  ~Router();

  // Sets the IDENTIFY for every later Broker connection. With `auth_required`, the client has its reply already.
  void identify(nsq::Identify wish, std::optional<bool> auth_required = {});
  bool identified() const { return !handshake_.bytes.empty(); }  // It ends if a Broker that is asked for that reply declines TLS.
  bool follows_auth() const { return connected() && current_->followed(); }
  void authenticate(Slice command, Instant now);  // once, if it follows_auth() and the queue is empty
  const std::optional<Upstream::Reply>& auth_reply() const { return auth_reply_; }

  // --- publishes. `head` is the command line with the body size.
  void add(Slice head, Slice body, std::uint64_t charge, Instant now);  // the caller took `charge` from the budget
  // A publish that is forwarded while it arrives. It is charged piece by piece; if the budget is full, it cannot be retried.
  void begin(Slice head, std::uint32_t body_bytes, Instant now);
  void expect(std::uint64_t bytes);  // at least so many are still to be appended, which an MPUB reveals on its way
  void append(Slice piece, Instant now);
  void abandon();  // the rest of its body will not come
  bool receiving() const { return !queue_.empty() && queue_.back().missing > 0; }
  std::size_t size() const { return queue_.size(); }
  std::uint64_t backlog_bytes() const;  // that have to leave before more input is useful

  // Calls `use(Outcome&&)` for each finished publish at the front of the queue. Returns whether there was one.
  template <class Use>
  bool take_outcomes(Use&& use);

  // --- the connection itself
  void require_connection() { required_ = true; }  // also without a publish
  bool connected() const { return current_ != nullptr && !poisoned_; }
  bool gave_up() const { return gave_up_; }    // on the required connection
  bool admitted() const { return admitted_; }  // A Broker has taken its whole handshake, and none has turned it away since.
  bool spent() const { return spent_; }        // The client's connection should close between two publishes.
  // The first Broker's reply to IDENTIFY, or the error with which it refused the client's settings.
  const std::optional<Upstream::Reply>& greeting() const { return greeting_; }
  std::unique_ptr<Upstream> release_connection();  // with an empty queue; null while none is between two frames
  Instant move_at() const { return move_at_; }

  // --- the turn
  void receive(Instant now);
  void forward(Instant now);
  void flush();
  Instant next_deadline() const;
  void on_brokers_changed(Instant now);

  void halt();  // forwards nothing more; outstanding publishes still get their outcomes
  bool halted() const { return halted_; }
  void close();
  bool can_be_destroyed() const { return current_ == nullptr && next_ == nullptr && closing_.empty(); }

 private:
  enum class State : std::uint8_t { waiting, sent, answered };
  struct Publish {
    State state = State::waiting;
    std::vector<Slice> pieces;  // empty once it was sent without being kept
    bool kept = true;
    std::uint64_t bytes = 0, missing = 0, charge = 0;  // missing: what the client has still to send
    std::uint64_t offset = 0;                          // in the current connection's stream, once sent
    Instant since, sent_at;                            // sent_at: when the current connection got its latest piece
    std::vector<wire::Producer> tried;
    Setbacks setbacks;
    Outcome outcome;  // until it is answered: the rejection that its client would get

    std::string_view topic() const;  // empty once its pieces are gone
  };
  // What is known about the outstanding publishes when their connection is given up.
  enum class Loss : std::uint8_t { unknown, rejected, unread };
  enum class Trial : std::uint8_t { none, connecting, running };

  // router.cc: the queue
  const Publish* first(State state) const;
  Publish* first(State state);
  void advance(Instant now);
  void send(Publish& publish, Instant now);
  void answer(Publish& publish, Outcome::Kind kind, std::string text);
  void give_up(Publish& publish);
  RetryFacts facts_of(const Publish& publish) const;
  bool is_abandoned(const Publish& publish, Instant now) const;
  void drop_front(std::size_t count);

  // router_replies.cc: what the current Broker says, and its loss
  void take_replies(Instant now);
  bool take_error(Publish& publish, Upstream::Reply reply, Instant now);
  Retry retry(Publish& publish);
  void slow_a_flood(const Publish& refused, Instant now);
  void lose(Loss loss, std::string_view text);
  void fail_current(std::string_view cause, std::string_view ambiguity, Instant now);
  void note_progress(Instant now);
  void note_stored(const Publish& publish, Instant now);
  Instant reply_deadline() const;
  Instant suspicion_deadline() const;

  // router_moves.cc: finding the next Broker
  void reconsider(Instant now);
  bool begin_trial(const Publish& publish, Instant now);
  void watch_next(Instant now);
  bool is_first_refusal();
  void close_like_a_tunnel(Instant now);
  void find_no_broker_of_its_kind();
  void adopt_next(Instant now);
  void move_voluntarily(Instant now);
  void reconnect(Instant now);
  void end_move();
  bool may_dial();
  void note_exhausted_search(Instant now);
  bool accepts(const Publish& publish) const;
  bool search(Publish* publish, Instant now);
  bool has_time(Instant now) const { return now - stranded_since_.value_or(now) < policy_.patience_ns; }
  bool wait_for_broker(Publish* publish, bool patient, Instant now);
  bool dial(std::vector<wire::Producer> excluded, Balancer::Wish wish, Instant now);
  void retire(std::unique_ptr<Upstream>& upstream);

  // router_homes.cc: Topics that only one Broker takes
  void on_home_named(const Publish& publish, std::uint64_t home, Instant now);
  bool dial_home(std::uint64_t home, std::vector<wire::Producer> excluded, Instant now);
  void follow_home(Instant now);
  bool needs_home(const Publish& publish, Instant now);
  bool stays_at_home(Instant now);

  TcpContext& context_;
  Wakeup& wakeup_;
  const io::StreamId client_;
  const RoutePolicy& policy_;
  nsq::Identify wish_;
  Handshake handshake_;
  std::optional<Upstream::Reply> greeting_, auth_reply_;

  std::vector<Publish> queue_;
  std::size_t outstanding_ = 0;  // in state sent
  Instant progress_at_, suspected_at_;
  Balancer::Patience patience_;  // as of suspected_at_
  Balancer::Pipeline pipeline_;
  std::uint64_t written_seen_ = 0;

  std::unique_ptr<Upstream> current_, next_;
  std::vector<std::unique_ptr<Upstream>> closing_;
  std::vector<wire::Producer> unreachable_;  // in the running search
  std::optional<wire::Producer> leaving_;    // the current Broker, while a voluntary move runs
  Shunned shunned_;                          // since the last move
  Instant move_at_ = Instant::never(), aged_at_, close_by_ = Instant::never();
  std::optional<Instant> stranded_since_, flooding_since_, paused_until_;
  std::optional<WaitQueue::Place> place_;  // among those who wait to dial with TLS
  bool needs_place_ = false;               // in this turn
  bool departed_ = false;                  // the current Broker has left the list
  bool repelled_ = false;                  // it is sick, and another one is better
  bool poisoned_ = false;                  // the current connection ends in an abandoned publish
  bool voluntary_ = false;                 // next_ is for a move by age, by the list or by health
  Trial trial_ = Trial::none;
  std::uint64_t home_ = 0;            // the node ID of the last home that a publish needed, at home_used_at_
  std::uint64_t home_to_follow_ = 0;  // that a publish without a copy needed
  Instant home_used_at_;
  bool admitted_ = false;
  std::string refusal_;  // why the latest Broker of the running search did not take the connection, unless it drains
  Instant note_again_at_;
  bool required_ = false, gave_up_ = false, halted_ = false, spent_ = false;
};

template <class Use>
bool Router::take_outcomes(Use&& use) {
  std::size_t count = 0;
  for (; count < queue_.size() && queue_[count].state == State::answered && queue_[count].missing == 0; ++count)
    use(std::move(queue_[count].outcome));
  drop_front(count);
  return count > 0;
}

}  // namespace rq::proxy
