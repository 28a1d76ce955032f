// Whether a Channel flows, and what is wrong with its consumers. The findings and the Console's page of a Channel both ask here.
// These rules hold for any consumer. nsq_flow.h adds those for NSQ consumers, and http_flow.h those for HTTP workers.
//
//  I1 A Channel flows if one of its owners has had a FIN within the grace period. RDY says nothing about that, because a busy
//     worker may have RDY 0 everywhere.
//  I2 A disconnect with messages in flight is a sign of a dying consumer, and not of a hung one.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string_view>

#include "core/wire/topic_stats.h"

namespace rq::diagnosis {

inline constexpr std::uint64_t kLongGraces = 10;  // What may well be intended is reported after so many grace periods.

// A Channel on one owner.
struct Share {
  std::string_view owner;
  const wire::ChannelCounts* counts;
  bool paused;
  bool serves = true;  // Otherwise the Broker has a finding of its own, and the consumers are not to blame.
  std::uint64_t age_seconds = 0, waited_seconds = 0;  // of its oldest unfinished message, and of its oldest waiting one
  bool stalled = false;                               // Nothing can be finished there, whatever the consumers do.

  bool delivers() const { return !paused && !stalled; }
};

class NsqFlow;
class HttpFlow;

class Flow {
 public:
  enum class Fault : std::uint8_t { none, dying, crashing, expiring, timing_out, unanswered, requeuing };  // The first counts.
  struct Verdict {
    Fault fault = Fault::none;
    std::uint64_t count = 0, seconds = 0;  // the deaths, expiries, timeouts or requeues, and for how long it has been so

    explicit operator bool() const { return fault != Fault::none; }
  };

  // An HttpFlow if the Channel has consumers and all of them pull over HTTP, and otherwise an NsqFlow. It points into `shares`.
  static std::unique_ptr<const Flow> of(std::span<const Share> shares, std::uint64_t grace_seconds);
  virtual ~Flow() = default;
  // Exactly one of the two is not null.
  virtual const NsqFlow* nsq() const { return nullptr; }
  virtual const HttpFlow* http() const { return nullptr; }

  std::span<const Share> shares() const { return shares_; }
  std::uint64_t grace() const { return grace_; }

  Verdict verdict() const;
  bool flows() const { return finished_seconds_ < grace_; }
  std::uint64_t finished_seconds() const { return finished_seconds_; }  // since the latest FIN on any owner
  bool works() const { return flows() || busy_; }                       // Its consumers may also be at their first messages.
  bool lost_consumer() const { return lost_consumer_; }                 // within the grace period, which explains some timeouts

  // These judge an owner on which messages wait.
  virtual bool is_left_out(const Share& share) const = 0;  // No consumer reads it.
  virtual bool is_unread(const Share& share) const = 0;    // ... and that has cost its messages a grace period.
  bool stands_still(const Share& share) const;

 protected:
  Flow(std::span<const Share> shares, std::uint64_t grace_seconds);

  bool finishes(const wire::ChannelCounts& counts) const;

 private:
  virtual Verdict hanging() const = 0;                      // Consumers hold messages, and give no answer.
  virtual bool is_neglected(const Share& share) const = 0;  // of an owner with rates, on which nothing is finished
  Verdict dying() const;
  Verdict crashing() const;  // HTTP workers, which may be listed nowhere at this moment
  Verdict requeuing() const;

  const std::span<const Share> shares_;
  const std::uint64_t grace_;
  std::uint64_t finished_seconds_ = UINT64_MAX;
  bool busy_ = false, lost_consumer_ = false;
};

}  // namespace rq::diagnosis
