#include "core/ctl/change/cutoff.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/base/hex.h"
#include "core/ctl/common/holding.h"
#include "core/ctl/common/task.h"

namespace rq::ctl {

std::int64_t agreed_time_ms(std::int64_t began_ms, std::span<const Skew> witnesses) {
  RQ_CHECK(!witnesses.empty());
  return began_ms + std::ranges::min(witnesses, {}, &Skew::least_ms).least_ms;
}

// A clock that is ahead now may not have been while the Broker stored newer messages, so it earns nothing.
std::int64_t cutoff_ms(std::int64_t agreed_ms, Skew broker, std::span<const Skew> witnesses) {
  RQ_CHECK(!witnesses.empty());
  const std::int64_t slowest = std::ranges::min(witnesses, {}, &Skew::most_ms).most_ms;
  return std::max<std::int64_t>(1, agreed_ms + std::min<std::int64_t>(0, broker.least_ms - slowest));
}

Question TailSearch::request() const {
  RQ_CHECK(!done());
  constexpr std::uint64_t kPageMax = 1'000;
  return {.target = target_of("/v1/peek", {{"topic", topics_.back()},
                                           {"scope", "log"},
                                           {"since_ms", end_ ? "" : std::to_string(cutoff_ms_)},
                                           {"from", end_ ? std::to_string(from_) : ""},
                                           {"limit", std::to_string(end_ ? std::min(*end_ - from_, kPageMax) : 1)},
                                           {"body_bytes", "0"}}),
          .limit_ns = Task::kReadNs};
}

void TailSearch::take(const kube::Json& page) {
  const auto& rows = kube::list_at(page, {"messages"});
  const std::uint64_t next = count_at(page, "next");
  if (!end_) {
    end_ = !rows.empty() ? count_at(rows.front(), "position") : next > 0 ? next : count_at(page, "end");
    from_ = *end_ - 1;
    if (*end_ <= 1) next_topic();
    return;
  }
  for (const kube::Json& row : rows) {
    if (kube::number_at(row, {"timestamp_ns"}).value_or(INT64_MAX) / kMillisecond >= cutoff_ms_) continue;
    found_ = true;
    id_ = std::max(id_, parse_hex16(kube::text_at(row, {"id"})).value_or(0));
  }
  if (next > from_ && next < *end_) {
    from_ = next;
  } else if (found_ || reach_ >= *end_ - 1) {
    next_topic();
  } else {
    reach_ = std::min(reach_ * 2, *end_ - 1);
    from_ = *end_ - reach_;
  }
}

void TailSearch::next_topic() {
  topics_.pop_back();
  end_.reset();
  reach_ = 1;
  found_ = false;
}

}  // namespace rq::ctl
