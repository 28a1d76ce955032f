// The definitions of the custom resources that a cluster has, beside those of this release.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>

#include "core/kube/client.h"
#include "core/operator/objects/observation.h"
#include "core/operator/schema/schema.h"

namespace rq::op {

inline constexpr kube::Resource kDefinitions{"apiextensions.k8s.io", "v1", "customresourcedefinitions"};
inline constexpr std::array kCustomKinds{&kRustQueue, &kRustQueueTopic, &kRustQueueChannel};
std::string definition_name(const CustomKind& kind);  // "rustqueues.rustqueue.io"

// The first field or default of the kind that an installed definition lacks, such as "spec.podSecurity"; empty: none. One of a
// later release lacks nothing.
std::string gap_in(const kube::Json& installed, const CustomKind& kind);

// Reads them for the conditions of all RustQueues: seldom, since they change with a release only.
class DefinitionCheck {
 public:
  static constexpr std::int64_t kPauseNs = 600 * kSecond;
  static constexpr std::int64_t kSoonNs = 30 * kSecond;  // while somebody may be mending them

  DefinitionCheck(kube::Client& client, bool may_read);

  bool take(kube::Event& event, Now now);  // false: it belongs to somebody else
  void settle(Now now, bool leads);
  Instant next_deadline() const;
  const Definitions& found() const { return found_; }

 private:
  void end(Definitions found, std::int64_t pause_ns, Now now);

  kube::Client& client_;
  Definitions found_;
  kube::RequestId request_ = kube::RequestId::none;
  std::size_t asked_ = 0;  // of kCustomKinds
  Instant next_at_{};
};

}  // namespace rq::op
