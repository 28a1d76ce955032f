#include "core/broker/http/audit_log.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/audit_event.h"
#include "core/base/host_port.h"
#include "core/base/json_writer.h"
#include "core/nsq/names.h"

namespace rq::broker {
namespace {

// Of a list, the line shows the first id and their number.
std::string ids_field(std::string_view list) {
  AuditLog::Entry first;
  first.add("id", list.substr(0, list.find(',')));
  const auto commas = std::ranges::count(list, ',');
  return commas == 0 ? " " + first.request : fmt::format(" {} ids={}", first.request, commas + 1);
}

std::string cancelled_field(std::optional<std::uint64_t> cancelled) {
  return cancelled ? fmt::format(" cancelled={}", *cancelled) : std::string();
}

}  // namespace

void AuditLog::Entry::add(std::string_view key, std::string_view value) {
  const std::string shown = nsq::valid_name(value) ? std::string(value) : json_quoted(value.substr(0, nsq::kNameBytesMax));
  request += fmt::format("{}{}={}", request.empty() ? "" : " ", key, shown);
}

bool AuditLog::covers(Route route) {
  return is_management(route) || is_for_failed_jobs(route) || (token_class(route) == TokenClass::admin && route != Route::users);
}

std::unique_ptr<AuditLog::Entry> AuditLog::entry_of(const Routed& routed, std::string peer) {
  auto entry = std::make_unique<Entry>();
  entry->peer = std::move(peer);
  entry->reads = reads_messages(routed.route) || routed.route == Route::failed_list;
  if (routed.route == Route::topic_cancel) entry->cancelled = 0;
  entry->polls = entry->reads || entry->cancelled;
  entry->add("route", routed.target.path);
  const auto query = http::Query::parse(routed.target.query);
  if (!query || is_management(routed.route)) return entry;  // The Console's routes take their target from the body.
  for (const std::string_view key : {"topic", "channel"})
    if (const std::string* value = query->find(key)) entry->add(key, *value);
  if (const std::string* list = query->find("id")) (entry->cancelled ? entry->ids : entry->request) += ids_field(*list);
  // Elsewhere this argument could disguise a real change.
  if (const std::string* value = query->find("dry_run"); value != nullptr && routed.route == Route::channel_rewind)
    entry->add("dry_run", *value);
  return entry;
}

void AuditLog::record(const Entry& entry, int status, Instant now) {
  if (entry.polls) {
    std::string summary = fmt::format("{} status={} peer={} {}", entry.request, status, host_of(entry.peer), entry.caller);
    const auto poll = polls_.find(summary);
    if (poll == polls_.end()) {
      if (polls_.size() < kPollsMax) polls_.emplace(std::move(summary), Poll{now + kWindowNs});
    } else if (entry.cancelled && poll->second.lines < kCancelLines) {
      ++poll->second.lines;
    } else {
      ++poll->second.repeats;
      if (entry.cancelled) poll->second.cancelled = poll->second.cancelled.value_or(0) + *entry.cancelled;
      return;
    }
  }
  const std::string fields = fmt::format("{}{} status={} peer={} {}", entry.request, entry.ids, status, entry.peer, entry.caller);
  if (status == 401 || status == 403) return log_.log(io::Level::warn, "admin_denied", fields);
  if (status >= 400) return log_.log(io::Level::info, "admin_failed", fields);
  if (entry.reads) return log_.log(io::Level::info, "bodies_read", fields);
  if (entry.cancelled) return log_.log(io::Level::info, "admin_cancel", fields + cancelled_field(entry.cancelled));
  log_.log(io::Level::info, kChangeEvent, fields);
}

void AuditLog::summarise(Instant now) {
  for (auto& [fields, poll] : polls_) {
    if (now < poll.until || poll.repeats == 0) continue;
    const std::string line = fmt::format("{} repeats={}{}", fields, poll.repeats, cancelled_field(poll.cancelled));
    poll.cancelled ? log_.log(io::Level::info, "admin_cancels", line) : log_.log(io::Level::info, "admin_polls", line);
    poll = {poll.until + kWindowNs, 0};
  }
  std::erase_if(polls_, [&](const auto& each) { return each.second.until <= now; });
}

}  // namespace rq::broker
