// The workers that pull over HTTP, as consumers of the Engine. Requests go in, and replies come out.
//
//  I1 A lease is a consumer that gets the messages of one receive, and goes when the last of them ends. So ownership, timeouts,
//     budgets, drains and dead letters work as they do over NSQ.
//  I2 A Channel in use has one watcher, which comes before its first lease and stays for kLingerNs after its last request.
//  I3 Each request gets exactly one reply, unless it is withdrawn. A receive that is withdrawn uses no attempt.
//  I4 A receipt counts only for its own message, in its own Channel, and once. Any other changes nothing.
//  I5 One watch is answered for each waiting message, the oldest first. If messages still wait after kWakeNs, all are, because
//     the proxies that were woken may have no idle worker any more.
//  I6 A lease keeps its receipts through any number of clean stops.
//  I7 Once a whole response is with the network, the end of one of its jobs changes nothing for the others.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/broker/node/admission.h"
#include "core/broker/node/client_row.h"
#include "core/broker/pull/endings.h"
#include "core/broker/pull/worker_record.h"
#include "core/config/config.h"
#include "core/http/server.h"
#include "core/pull/recent_workers.h"
#include "core/pull/request.h"
#include "core/pull/response.h"

namespace rq::broker {

class Pulls {
 public:
  static constexpr std::int64_t kLingerNs = 30 * kSecond, kWakeNs = 5 * kMillisecond;
  static constexpr std::int64_t kOverdueNs = 30 * kSecond;  // beyond its wait, for a request that needs a read or a new Channel
  static constexpr std::int64_t kListedNs = 25 * kSecond;   // A worker stays in the statistics for longer than any wait.

  using Ticket = http::ExchangeId;  // Tickets rise in the order of their requests.
  struct Worker {
    std::string address, user_agent;

    WorkerRecord::Name name() const;
  };
  struct Message {
    queue::Delivery delivery;
    std::int64_t lease_ms;
  };
  struct Reply {
    enum class Kind : std::uint8_t {
      messages,  // of one lease, with `waiting` more behind them. Call sent() or put_back().
      waiting,   // no message for a receive, or the end of a watch
      results,   // one for each receipt, in their order. Every change is durable.
      refused,   // `outcome` says why.
      retry,     // The request could not be completed, and `outcome.detail` says why.
      cut,       // The whole lease has ended while its messages were being sent.
    };
    Kind kind;
    Ticket ticket;
    std::uint64_t waiting = 0;
    bool lacks_topic = false;
    bool is_batch = false;       // The request had `max` or `receipts`.
    bool permits_ahead = false;  // The worker may hold jobs of this Channel that it can't start yet.
    std::vector<Message> messages{};
    std::vector<pull::Result> results{};
    std::optional<std::int64_t> shortened_ms{};  // the delay of a requeue that asked for a longer one
    queue::Outcome outcome{};
  };

  Pulls(const Config& config, queue::Engine& engine, const Gates& gates, BrokerCounters& counters)
      : config_(config), engine_(engine), gates_(gates), counters_(counters) {}
  Pulls(const Pulls&) = delete;

  // --- requests
  // A receive or a watch. A proxy names its other workers in `roll_call`.
  void wait(Ticket ticket, const pull::Request& request, Worker worker, std::string_view roll_call, Now now);
  void use_receipts(Ticket ticket, const pull::Request& request, std::string_view error, Now now);  // any other verb
  void withdraw(Ticket ticket, Now now);  // a receive or a watch whose client has gone
  std::vector<Reply> take_replies() { return std::exchange(replies_, {}); }

  // --- messages on their way to the worker
  void put_back(queue::ConsumerId lease, Now now);      // The worker cannot use them, so the attempt does not count.
  void keep_sending(queue::ConsumerId lease, Now now);  // The lease starts again, so a slow link does not use it up.
  void queued(queue::ConsumerId lease);  // The network has the whole response, so the worker may have it before sent().
  void sent(queue::ConsumerId lease);
  void abandon(queue::ConsumerId lease, Now now);  // The worker has left before it had the whole response.

  // --- the turn
  void route(const queue::Events& events, Now now);
  void expire(Now now);
  void settle(Now now);  // It notices new Topics, and a freeze or a stop.
  Instant next_deadline() const;

  // --- the stop
  void begin_stop(std::int64_t grace_ns, Now now);
  std::optional<Instant> newest_delivery();               // of the leases that are still open since begin_stop()
  std::vector<storage::SavedLease> release_all(Now now);  // for Engine::stop()

  std::size_t waiting() const { return waits_.size(); }
  std::size_t jobs() const;  // that workers hold
  void clients(std::vector<ClientRow>& out, Now now) const;
  void add_workers(std::vector<queue::TopicStats>& topics, Now now) const;
  std::optional<ClientRow> client(queue::ConsumerId lease) const;
  void check_invariants() const;

 private:
  struct Kept {
    WorkerRecord record;
    std::optional<Instant> unused_since;  // while no Channel points to it
  };
  struct Channel {
    std::uint64_t number = 0;
    std::string topic, name;
    std::uint32_t key = Endings::key_of(topic, name);
    queue::ConsumerId watcher = queue::ConsumerId::none;
    bool subscribing = false;
    std::set<Ticket> watches{}, receives{};
    std::set<Ticket> overdue{};            // of either kind; they end as soon as the Engine says what is waiting
    std::set<queue::ConsumerId> leases{};  // also those that wait for their message
    std::uint64_t supply = 0, woken = 0;   // the latest Supply, and the watches that were answered for those messages
    Instant wake_all_at = Instant::never(), used_at{};
    // The watcher's row in the statistics has the counts of all leases.
    Worker latest_worker{};
    pull::RecentWorkers workers{};
    Kept* kept = nullptr;
    std::int64_t began_unix = 0;
    std::uint64_t delivered = 0, finished = 0, requeued = 0;
    std::optional<WallTime> finished_at{};
  };
  struct Wait {
    Channel* channel;
    Worker worker;
    std::int64_t lease_ms;
    std::optional<std::uint32_t> max;
    Instant deadline;
    queue::ConsumerId lease = queue::ConsumerId::none;  // of a receive, once the Channel has its watcher
  };
  // One message of a lease.
  struct Job {
    queue::MessageId id = 0;
    queue::Token token = 0;
    std::int64_t lease_ms = 0;
    Instant end{};
    WallTime expires{INT64_MAX};  // by its Topic's TTL
    Instant renewed_at{};         // or delivered
    bool at_limit = false;        // The last extension was cut short.
    bool over = false;
    Ticket answer = Ticket::none;   // the finish, requeue or reject that is not durable yet
    std::vector<Ticket> repeats{};  // later requests, which get their 410 once it is

    bool is_open() const { return !over && answer == Ticket::none; }
    std::int64_t remaining_ms(Now now) const;
    pull::Ending ending(Now now) const;  // if the Engine has taken it back
  };
  // The part of a receipt that all jobs of a lease share. The number is the lease's consumer in the start that made it.
  struct LeaseName {
    std::uint64_t start_id = 0, number = 0;
    auto operator<=>(const LeaseName&) const = default;
  };
  struct Lease {
    Channel* channel;
    Ticket receive;  // none once the whole response is sent
    LeaseName name;
    std::int64_t began_unix;
    Worker worker{};
    std::int64_t lease_ms = 0;
    Instant delivered_at{};
    std::vector<Job> jobs{};  // by id; empty while it waits
    std::size_t jobs_left = 0;
    std::uint64_t unsent_bytes = 0;
    bool is_queued = false;
    bool has_arrived = false;  // The worker has used one of its receipts.

    bool is_sending() const { return !jobs.empty() && receive != Ticket::none; }
    Job* find(queue::MessageId id);  // null if it is over
  };
  // A request with receipts, until all its changes are durable.
  struct Answer {
    Reply reply;
    std::size_t pending = 0;
  };

  // pulls.cc: the receives and watches that wait
  bool offers() const { return gates_.delivering() && !gates_.handed_over; }
  Channel& channel_of(const std::string& topic, const std::string& name, Now now);
  void tend(Channel& channel, Now now);
  void add_lease(Ticket ticket, Now now);
  void update_watched(Channel& channel, Now now);
  void on_subscribed(Channel& channel, const queue::SubscribeDone& done, Now now);
  void on_supply(Channel& channel, std::uint64_t waiting, Now now);
  void on_deadline(Ticket ticket, Now now);
  void on_closed(const queue::ConsumerClosed& closed, Now now);
  void wake_watches(Channel& channel, std::uint64_t most, std::uint64_t waiting, Now now);
  void end_all_waits(Channel& channel, Reply reply, Now now);
  void end_wait(Reply reply, Now now);
  queue::ConsumerId forget_wait(Ticket ticket, Now now);
  void forget_idle_channels(Now now);
  void drop_watcher(Channel& channel, Now now);

  // pulls_leases.cc: a lease from its delivery to its end
  void on_deliveries(const queue::Events& events, std::size_t first, std::size_t end, Now now);
  bool permits_ahead(const Channel& channel) const;
  void on_policy_changed(queue::ConsumerId consumer, Now now);
  void on_timed_out(const queue::TimedOut& timed_out, Now now);
  void end_job(Lease& lease, Job& job, pull::Ending ending);
  void end_lease(queue::ConsumerId consumer, pull::Ending ending, Now now);

  // pulls_receipts.cc: finishes, requeues, rejections and extensions
  struct Target;
  std::vector<Target> find_targets(const pull::Request& request, Answer& answer, Now now);
  queue::ConsumerId consumer_of(const pull::Receipt& receipt) const;
  void finish(std::span<const Target> targets, Answer& answer, Now now);
  queue::Code apply(const Target& target, const pull::Request& request, std::string_view error, Now now);
  queue::Code extend(queue::ConsumerId consumer, Job& job, std::int64_t lease_ms, Now now);
  void note_refusal(const Target& target, queue::Code code, Answer& answer, Now now);
  void on_command_done(const queue::CommandDone& done, Now now);
  void settle_answers(Job& job, const Reply* failure);
  void reply_if_complete(Ticket ticket);

  // pulls_workers.cc: the workers' signs of life
  void note_workers(Channel& channel, const Worker* receiver, std::string_view roll_call, Now now);
  void note_expiry(const Lease& lease, const Job& job, Now now);
  static std::optional<WallTime> overdue_renewal(const Lease& lease, Now now);  // when it was due
  static WallTime heard_at(const Lease& lease, Now now);
  static std::optional<Instant> renewal_due(const Lease& lease, const Job& job);
  void release_record(const Channel& channel, Now now);
  void forget_old_records(Now now);

  // pulls_restart.cc
  storage::SavedLease record_of(queue::ConsumerId consumer, const Lease& lease, Now now) const;
  void on_restored(const queue::RestoredLease& restored, Now now);

  const Config& config_;
  queue::Engine& engine_;
  const Gates& gates_;
  BrokerCounters& counters_;
  std::map<std::uint64_t, Channel> channels_;  // by number
  std::map<std::pair<std::string_view, std::string_view>, Channel*> by_name_;
  std::map<queue::ConsumerId, Channel*> by_watcher_;
  std::set<std::uint64_t> lacking_topic_;  // numbers of Channels
  std::map<Ticket, Wait> waits_;
  std::map<queue::ConsumerId, Lease> leases_;
  std::map<LeaseName, queue::ConsumerId> restored_;  // the leases of earlier starts
  std::map<Ticket, Answer> answers_;
  Endings endings_;
  std::map<std::pair<std::string, std::string>, Kept, std::less<>> records_;  // by Topic and Channel
  std::set<std::pair<Instant, Ticket>> deadlines_;                            // one for each Wait
  std::deque<std::pair<Instant, std::uint64_t>> wakes_;  // Channel::wake_all_at with its number; it may be outdated
  std::vector<Reply> replies_;
  std::uint64_t last_number_ = 0, topics_created_ = 0;
  Instant sweep_at_{}, sweep_records_at_{};
  std::optional<Instant> stop_ends_at_;
  std::vector<std::pair<Instant, queue::ConsumerId>> by_delivery_;  // the leases at the start of the stop
};

}  // namespace rq::broker
