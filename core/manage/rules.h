// What may be changed right now, on which Brokers, and what a person has to know and confirm before. Pure.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "core/manage/change_request.h"
#include "core/manage/records.h"
#include "core/manage/seen.h"

namespace rq::manage {

// What a preview was made for: a change is made only to that.
struct Offer {
  ChangeRequest request;
  std::vector<std::string> owners;
  std::string uid, version;  // of the object that says most about the target; empty: there was none
  std::string confirmation;  // has to be typed; empty: nothing has
  bool operator==(const Offer&) const = default;
};

struct Impact {
  std::uint64_t stored = 0, depth = 0, in_flight = 0, deferred = 0, connections = 0;
  std::vector<std::string_view> warnings;
};

struct Preview {
  Offer offer;
  Impact impact;
};

// `seen` is complete. `promised`: Brokers that a preview named before.
std::expected<Preview, Refusal> look_ahead(const ChangeRequest& request, const Records& records, const Seen& seen,
                                           const std::vector<std::string>& promised = {});
// Right before the change: everything is still as the preview said.
std::expected<void, Refusal> look_again(const Offer& offer, const Records& records, const Seen& seen);

// Whether the request is an empty, or the retry of one.
bool empties(const ChangeRequest& request, const Records& records);

// The object with the operation begun, as it is to be written. `offer` was made of the same records.
struct Beginning {
  std::string id;
  std::int64_t now_ms = 0, tombstone_ms = 0;
};
Resource begin(const Offer& offer, const Records::Row& row, const Seen& seen, Beginning with);

}  // namespace rq::manage
