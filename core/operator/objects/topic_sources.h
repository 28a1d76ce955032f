// The ConfigMaps that declare Topics for a queue, merged with spec.topics.
//
//  I1 The last valid text of each source is in a record, in the same ConfigMap as the Brokers' file. One write changes both, and
//     a restarted operator knows what its predecessor knew.
//  I2 The result follows from the observation alone. It is remembered only so that an idle pass parses and merges nothing.
//  I3 A queue that has never had such a ConfigMap has no record, and no result.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/declared/document.h"
#include "core/operator/objects/observation.h"
#include "core/operator/objects/plan.h"

namespace rq::op {

inline constexpr std::size_t kTopicsBytesMax = 960 << 10;         // for the file and the record; a ConfigMap holds 1 MiB
inline constexpr std::string_view kSpecSource = "(spec.topics)";  // No ConfigMap has this name, and it sorts before them all.

struct SourcedTopics {
  declared::Declarations declarations{};
  std::string record{};
  std::map<std::string, std::string> refusals{};  // by ConfigMap, or kSpecSource
  std::vector<std::string> changed{};             // the ConfigMaps whose valid text the stored record lacks
  std::optional<bool> had_spec_entries{};         // in the stored record; nothing without one
};

// The sentence for the status and for an Event.
std::string refusal_text(std::string_view source, std::string_view why);

class TopicSources {
 public:
  static constexpr std::int64_t kRepeatNs = 1'800 * kSecond;  // An API server drops an Event after an hour.

  explicit TopicSources(declared::FileParser parser) : parser_(parser) {}

  const SourcedTopics* merge(const Observation& seen);  // null: I3. It lasts until the next call.
  // For the ConfigMaps whose verdict in the last merge() is news. `seen` is the same observation.
  std::vector<Event> take_events(const Observation& seen, Instant now);
  std::uint64_t merges() const { return merges_; }

 private:
  struct Told {
    std::string version, refusal;
    Instant at;
  };

  declared::FileParser parser_;
  std::string inputs_;  // of the result
  std::optional<SourcedTopics> result_;
  std::map<std::string, Told> told_;  // by the ConfigMap's uid
  std::uint64_t merges_ = 0;
};

}  // namespace rq::op
