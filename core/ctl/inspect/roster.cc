#include "core/ctl/inspect/roster.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

namespace rq::ctl {

void Roster::start(Now now) {
  for (const Broker& broker : session_.brokers) {
    rows_.push_back({.name = broker.name});
    session_.calls.ask(broker.name, {.target = "/v1/health", .limit_ns = kReadNs}, now);
  }
  unanswered_ = rows_.size();
  if (unanswered_ > 0) return;
  session_.terminal.complain(no_brokers_text(command_));
  finish();
}

void Roster::on_answer(Answer answer, Now now) {
  Broker& row = *std::ranges::find(rows_, answer.broker, &Broker::name);
  if (row.state.empty()) {
    const std::string_view reason = kube::text_at(answer.document, {"reason"});
    row.ready = answer.failure.empty();
    row.state = row.ready ? "ready" : reason.empty() ? answer.failure : std::string(reason);
    if (kube::text_at(answer.document, {"storage"}) == "stalled") row.state = "storage_stalled";
    if (answer.status == 0) silent_.push_back(row.name);
    // Any filter keeps the response short.
    if (answer.status != 0 && reason != "recovering")
      return session_.calls.ask(row.name, {.target = "/v1/stats?topic=-", .limit_ns = kReadNs}, now);
  } else {
    row.free_bytes = kube::number_at(answer.document, {"disk_available_bytes"});
  }
  if (--unanswered_ == 0) finish();
}

void Roster::finish() {
  std::ranges::sort(rows_, {}, [](const Broker& row) { return std::pair(row.name.size(), row.name); });
  std::ranges::sort(silent_);
  session_.terminal.print(brokers_text(rows_, command_.format));
  if (silent_.empty()) return session_.end(0);
  session_.end(1, fmt::format("no response from {}", fmt::join(silent_, ", ")));
}

}  // namespace rq::ctl
