// The response to GET /v1/find: what one Broker knows of a message, without its body.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace rq::wire {

struct Fate {
  std::string channel{};  // empty while the Topic has none
  // waiting, in_flight, deferred, finished, discarded, finished_or_discarded, skipped (it was never meant for this Channel),
  // dead_letter, redriven, letter_removed, or finished_or_letter (the Channel has dead letters or redriven copies whose original
  // ids are unknown)
  std::string state{};
  std::uint64_t attempts = 0;
  std::optional<std::int64_t> due_at_ms{};  // In flight, it times out then.
  std::string holder{}, cause{}, letter_id{}, redriven_id{};
  std::string redriven_state{};           // of that copy
  std::vector<std::string> letter_ids{};  // all dead letters that remain of it; `letter_id` is the newest
  // A cancel has ended the job in this Channel. It is absent while the job is not over, and once it is no longer stored.
  std::optional<bool> cancelled{};
};

struct Whereabouts {
  std::string id{};  // the original one, if that of a dead letter was asked for
  // stored, gone (it may have been stored), absent (this Topic did not have it), or elsewhere (the id names another Broker)
  std::string status{};
  std::optional<std::int64_t> published_at_ms{};
  std::optional<std::int64_t> stored_since_ms{};  // of the Topic's oldest message
  bool has_topic = false;
  std::vector<Fate> channels{};
  std::vector<std::string> letter_topics{};  // those of the Topic's Channels that exist

  std::string topic{};  // that has it, if the request named none

  bool found() const;
};

std::string whereabouts_json(const Whereabouts& message);
std::optional<Whereabouts> read_whereabouts(std::string_view json);

// What the answers of all Brokers come to: found, no_longer_stored, broker_down, no_topic or not_found.
std::string_view verdict_of(std::span<const Whereabouts> answers, bool all_answered);

}  // namespace rq::wire
