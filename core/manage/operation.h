// How an operation goes on, one Broker after another, and what its object says by then. Pure.
//
//  I1 A Broker that is recorded as done is never asked again.
//  I2 Nothing is made or deleted before every Broker knows which names are fenced.
//  I3 An owner that has left fails an operation only when all others are done. One of them may have begun it, and that Broker
//     blocks the Topic until it is asked again.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/admin/broker_client.h"
#include "core/manage/resource.h"
#include "core/manage/seen.h"

namespace rq::manage {

struct Step {
  enum class What : std::uint8_t {
    wait,    // `text`: why; empty: only for the next round
    ask,     // `broker`
    finish,  // every owner has done it
    fail,    // `text`: why
  };
  What what = What::wait;
  std::string text{};
  const SeenBroker* broker = nullptr;
};

// The Brokers that became owners after the pending operation began. It has to reach them as well.
std::vector<std::string> late_owners(const Resource& resource, const Seen& seen);

// `resource` is pending. `fences`: what stands in objects right now.
Step next_step(const Resource& resource, const Seen& seen, std::uint64_t fences);

std::string manage_body(const Resource& resource, const SeenBroker& broker, std::uint64_t registry_revision);

struct Verdict {
  enum class What : std::uint8_t { done, later, refused } what = What::later;
  std::string text{};          // for people; empty: nothing worth a word
  std::uint64_t revision = 0;  // of the registry, when done
};
Verdict judge(const admin::Reply& reply);

Resource with_done(Resource resource, std::string_view broker, std::int64_t now_ms);
Resource with_error(Resource resource, std::string_view error, std::int64_t now_ms);  // it waits
Resource with_failure(Resource resource, std::string_view error, std::int64_t now_ms);
Resource with_end(Resource resource);
Resource with_topic_gone(Resource channel, std::int64_t tombstone_ms);

}  // namespace rq::manage
