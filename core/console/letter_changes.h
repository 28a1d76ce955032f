// Retries or discards dead letters on their Brokers, or releases a blocked key, and remembers how the latest changes went.
//
//  I1 One change runs at a time. Its Brokers work side by side, and one that fails does not stop the others.
//  I2 Nothing is stored, because every request is safe to repeat or to leave out: a dead letter's own id works once, and a tail
//     covers no later failure. After a crash, the letters that were not handled are still listed.
//  I3 A change is logged before its first request leaves, so a crash cannot hide it, and again with its results.
//  I4 With a filter, each Broker lists the matching letters up to its tail page by page, and those are changed by their ids.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/admin/broker_client.h"
#include "core/console/letter_reads.h"
#include "core/manage/sessions.h"

namespace rq::console {

struct LetterChange {
  // What one Broker has to do, and how far it has come.
  struct Part {
    std::string broker{};
    std::vector<std::uint64_t> ids{};  // the dead letters' own
    std::string tail{};                // instead, for all up to it
    std::uint64_t total = 0;           // at the time of the preview
    std::uint64_t done = 0;
    std::string error{};    // why it has stopped early
    bool in_doubt = false;  // The Broker may have done more than `done`.
    bool running = false;
    std::optional<std::uint64_t> next = 1;  // I4: the position of the next page; `ids` are those of the current one
  };
  enum class Action : std::uint8_t { retry, discard, retry_now, skip };  // The last two are for a job that blocks its key.
  static constexpr std::string_view kActions[] = {"retry", "discard", "retry_now", "skip"};

  std::string id{};
  Action kind = Action::retry;
  bool all = false;
  std::string topic{}, channel{};
  std::vector<Part> parts{};
  manage::Person person{};
  std::vector<std::uint64_t> job_ids{};  // what the page has shown for the chosen dead letters. Only the log uses them.
  std::optional<LetterQuery> filter{};   // of all

  std::string_view action() const { return kActions[std::to_underlying(kind)]; }
  bool releases_key() const { return kind == Action::retry_now || kind == Action::skip; }
  std::uint64_t sum(std::uint64_t Part::* count) const;
  bool running() const;
};
void put_change(JsonWriter& json, const LetterChange& change);

// The log fields that say who has done something to which Channel.
std::string audit_fields(const manage::Person& person, std::string_view topic, std::string_view channel);

class LetterChanges {
 public:
  static constexpr std::size_t kKeptMax = 32;
  static constexpr std::uint64_t kLettersPerRequest = 2'000;  // Short requests show progress, and stay far from their timeout.
  static constexpr std::int64_t kRequestNs = 60 * kSecond;

  explicit LetterChanges(io::Host& host);

  const LetterChange* running() const { return !changes_.empty() && changes_.back().running() ? &changes_.back() : nullptr; }
  const LetterChange* find(std::string_view id) const;
  bool stopped() const { return stopped_; }
  const LetterChange& start(LetterChange change, const BrokerAccess& access);  // not while one is running, or after stop()

  // --- the turn
  void expire(Now now) { client_.expire(now); }
  void settle(const BrokerAccess& access, Now now);
  Instant next_deadline() const { return client_.next_deadline(); }
  void stop();  // gives up the running change
  bool at_rest() const { return client_.at_rest(); }

 private:
  void send(const LetterChange::Part& part, const BrokerAccess& access);
  void on_reply(const admin::Reply& reply, const BrokerAccess& access);
  void log(std::string_view phase, std::string_view more) const;
  void log_results() const;

  io::LogSink& log_;
  admin::BrokerClient client_;
  std::deque<LetterChange> changes_;  // Only the last one can be running.
  bool stopped_ = false;
};

}  // namespace rq::console
