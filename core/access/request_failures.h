// Records the publishes and subscriptions that keep failing although their client was admitted, as with a misspelt grant or a
// limit that is too low. No health check notices those.
//
//  I1 A series belongs to one operation and name, and a denial also to its user. It counts after kFailuresMin failures that span
//     kSpanNs. A matching success ends it, and so do kMemoryNs without a failure. A watch matches only watches, because it
//     also succeeds while every receive is refused.
//  I2 Memory is bounded: kSeriesMax series with short texts, and one fixed list of candidates while those are all in use.
//  I3 A flood of names that are tried only briefly displaces no series that has lasted longer, and keeps no new one out.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "core/base/time.h"
#include "core/wire/access_state.h"

namespace rq::access {

struct Request {
  enum class Operation : std::uint8_t { publish, subscribe };

  Operation operation = Operation::publish;
  std::string_view topic, channel{};  // as the client sent them
  std::string_view user{};
  bool is_watch = false;  // It only asks whether messages wait.
};

// Why a request was refused, as far as the record cares.
enum class Cause : std::uint8_t {
  other,
  denied,   // The user lacks the grant, so the success of another user proves nothing.
  covered,  // A drain, a stop, a fault or a full disk or Topic has a finding of its own.
};

class RequestFailures {
 public:
  static constexpr std::uint64_t kFailuresMin = 3;
  static constexpr std::int64_t kSpanNs = 120 * kSecond, kMemoryNs = 300 * kSecond;
  static constexpr std::size_t kSeriesMax = 256, kReportedMax = 16;
  static constexpr std::size_t kNameBytesMax = 80, kErrorBytesMax = 240;

  void failed(const Request& request, std::string_view error, Cause cause, Instant now);
  void succeeded(const Request& request) {
    if (!idle()) end_series(request);
  }
  void expire(Instant now);

  bool idle() const { return series_.empty() && candidates_.empty(); }  // A success changes nothing.
  std::size_t size() const { return series_.size(); }
  std::vector<wire::FailingRequests> report(Instant now) const;  // those that count, with the most failures first

 private:
  static constexpr std::size_t kCandidates = 1 << 18;

  template <class Text>
  using KeyOf = std::tuple<Request::Operation, Text, Text, Text>;  // with the Topic, the Channel and the user
  using Key = KeyOf<std::string_view>;
  struct Series {
    std::uint64_t failures = 0;
    Instant began{}, latest{};
    std::string error{};
    bool only_watches = true;

    std::int64_t span_ns() const { return latest - began; }
  };
  // A name that failed while all series were in use. A later one with the same place overwrites it.
  struct Candidate {
    std::uint16_t fingerprint = 0;  // 0: the place is free
    std::uint16_t second = 0;       // of its first failure; it wraps around
  };

  static Key key_of(const Request& request, bool with_user);
  static std::uint64_t hash_of(const Key& key);
  void end_series(const Request& request);
  Series* begin_series(const Key& key, Instant now);  // null if it stays a candidate

  std::map<KeyOf<std::string>, Series, std::less<>> series_;
  std::vector<Candidate> candidates_;
  Instant crowded_at_{};  // when a name last found all series in use
};

}  // namespace rq::access
