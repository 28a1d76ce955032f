#include "core/broker/http/audit_log.h"

#include <fmt/format.h>

#include <utility>

#include "core/base/audit_event.h"
#include "core/base/host_port.h"
#include "core/base/json_writer.h"
#include "core/nsq/names.h"

namespace rq::broker {

void AuditLog::Entry::add(std::string_view key, std::string_view value) {
  const std::string shown = nsq::valid_name(value) ? std::string(value) : json_quoted(value.substr(0, nsq::kNameBytesMax));
  request += fmt::format("{}{}={}", request.empty() ? "" : " ", key, shown);
}

bool AuditLog::covers(Route route) {
  return is_management(route) || (token_class(route) == TokenClass::admin && route != Route::users);
}

std::unique_ptr<AuditLog::Entry> AuditLog::entry_of(const Routed& routed, std::string peer) {
  auto entry = std::make_unique<Entry>();
  entry->peer = std::move(peer);
  entry->reads = routed.route == Route::peek || routed.route == Route::dead_letters;
  entry->polls = entry->reads;
  entry->add("route", routed.target.path);
  const auto query = http::Query::parse(routed.target.query);
  if (!query || is_management(routed.route)) return entry;  // The Console's routes take their target from the body.
  for (const std::string_view key : {"topic", "channel", "id"})
    if (const std::string* value = query->find(key)) entry->add(key, *value);
  // Elsewhere this argument could disguise a real change.
  if (const std::string* value = query->find("dry_run"); value != nullptr && routed.route == Route::channel_rewind)
    entry->add("dry_run", *value);
  return entry;
}

void AuditLog::record(const Entry& entry, int status, Instant now) {
  const auto fields = [&](std::string_view peer) {
    return fmt::format("{} status={} peer={} {}", entry.request, status, peer, entry.caller);
  };
  if (entry.polls) {
    std::string summary = fields(host_of(entry.peer));
    if (const auto poll = polls_.find(summary); poll != polls_.end()) {
      ++poll->second.repeats;
      return;
    }
    if (polls_.size() < kPollsMax) polls_.emplace(std::move(summary), Poll{now + kWindowNs});
  }
  if (status == 401 || status == 403) return log_.log(io::Level::warn, "admin_denied", fields(entry.peer));
  if (status >= 400) return log_.log(io::Level::info, "admin_failed", fields(entry.peer));
  if (entry.reads) return log_.log(io::Level::info, "bodies_read", fields(entry.peer));
  log_.log(io::Level::info, kChangeEvent, fields(entry.peer));
}

void AuditLog::summarise(Instant now) {
  for (auto& [fields, poll] : polls_) {
    if (now < poll.until || poll.repeats == 0) continue;
    log_.log(io::Level::info, "admin_polls", fmt::format("{} repeats={}", fields, poll.repeats));
    poll = {poll.until + kWindowNs};
  }
  std::erase_if(polls_, [&](const auto& each) { return each.second.until <= now; });
}

}  // namespace rq::broker
