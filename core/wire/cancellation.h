// The response to POST /topic/cancel: one result for each id of the request, in its order.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/wire/whereabouts.h"

namespace rq::wire {

inline constexpr std::string_view kCancelPath = "/topic/cancel";
inline constexpr std::string_view kNoneKnown = "E_MESSAGE_NOT_FOUND";  // The status is 404, and every result is `unknown`.

struct CancelResult {
  // A Broker gives the first of these that applies to some Channel, so what may still be delivered comes first.
  static constexpr std::string_view kDeadLetter = "dead_letter", kFinishedOrLetter = "finished_or_letter",
                                    kCancelled = "cancelled", kDiscarded = "discarded",
                                    kFinishedOrDiscarded = "finished_or_discarded", kFinished = "finished", kSkipped = "skipped",
                                    kUnknown = "unknown";
  // Whoever asks several Brokers adds these. An unresolved message may be cancelled or not, and a refused one is not.
  static constexpr std::string_view kUnresolved = "unresolved", kRefused = "refused";

  std::string id{}, result{};
  std::string detail{};
  std::vector<Fate> channels{};  // as they were before the cancel
};

struct Cancellation {
  std::string message{}, detail{};  // of an error
  std::uint64_t node_id = 0;        // of the Broker that answers; 0 from the proxy
  std::vector<CancelResult> results{};

  bool any(std::string_view result) const;
  bool all(std::string_view result) const;
};

std::string cancel_result_json(const CancelResult& result);
std::string cancellation_json(const Cancellation& cancellation);
std::optional<Cancellation> read_cancellation(std::string_view json);  // Any error of a Broker is one without results.

}  // namespace rq::wire
