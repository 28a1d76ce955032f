// The settings that the topics file gives one Topic, as each owner applies them.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <boost/json/parse.hpp>

#include "core/base/utc.h"
#include "core/ctl/inspect/backlog.h"
#include "core/wire/tables.h"

namespace rq::ctl {
namespace {

std::string declared_channel_text(const wire::MergedChannel& channel) {
  std::vector<std::string> settings;
  if (channel.max_deliveries)
    settings.push_back("deliveries: " + (*channel.max_deliveries == 0 ? "no limit" : grouped(*channel.max_deliveries)));
  if (!channel.rate.empty()) settings.push_back(fmt::format("rate: {}", channel.rate));
  if (channel.max_running > 0) settings.push_back("max_running: " + grouped(channel.max_running));
  if (channel.max_running_per_key > 0) settings.push_back("max_running_per_key: " + grouped(channel.max_running_per_key));
  if (!channel.rate_per_key.empty()) settings.push_back(fmt::format("rate_per_key: {}", channel.rate_per_key));
  return printable(settings.empty() ? std::string(channel.name)
                                    : fmt::format("{} ({})", channel.name, fmt::join(settings, ", ")));
}

std::string limited_channel_text(const wire::MergedChannel& channel) {
  if (channel.limited_by == wire::kLimitedByMove)
    return printable(fmt::format("Channel {} is moving to its new home, so its Brokers deliver one at a time.", channel.name));
  return printable(fmt::format("Channel {} is limited by its {} of {}, so more workers would not help.", channel.name,
                               channel.limited_by, channel.limit_value()));
}

std::string past_ticks_text(std::string_view topic, const wire::DeclaredFigures& declared) {
  const auto time = [](std::uint64_t ms) { return rfc3339_seconds(static_cast<std::int64_t>(ms / 1'000)); };
  if (!declared.last_tick_at_ms) return {};
  std::string text = printable(fmt::format("Last tick: {}; `find {} --id {}` shows how its job has ended",
                                           time(*declared.last_tick_at_ms), topic, declared.last_tick_id));
  if (declared.last_skipped_at_ms)
    text += fmt::format("\nSkipped since its home started: {}{}, the last at {}",
                        declared.skipped_ticks >= wire::kSkippedTicksCountedMax ? "at least " : "",
                        count_of(declared.skipped_ticks, "tick"), time(*declared.last_skipped_at_ms));
  return text + "\n";
}

}  // namespace

std::string Backlog::next_tick_of(const Topic& topic, std::int64_t now_ms) {
  constexpr std::int64_t kLateSeconds = 10;  // Every tick is due for the moment that it takes to store it.
  if (!topic.declared || topic.declared->schedule.empty()) return "";
  if (!topic.declared->next_tick_at_ms) return "unknown (its home has not reported one)";
  const auto tick = static_cast<std::int64_t>(*topic.declared->next_tick_at_ms / 1'000);
  return rfc3339_seconds(tick) + (now_ms / 1'000 - tick >= kLateSeconds ? " (overdue)" : "");
}

std::string Backlog::declared_table(const Topic& topic, std::int64_t now_ms) {
  Table table(Format::table,
              {{"BROKER"}, {"ENTRY"}, {"LIMIT", true}, {"USED", true}, {"AT THE LIMIT"}, {"KEEPS FINISHED"}, {"REWINDS TO"}});
  for (std::size_t i = 0; i < topic.owners.size(); ++i) {
    const wire::DeclaredFigures figures = topic.shares[i]->declared.value_or(wire::DeclaredFigures{});
    std::vector<std::string> cells{std::string(topic.owners[i]), figures.entry, "", "", "", "", ""};
    if (figures.max_backlog_bytes > 0) {
      cells[2] = table.bytes(figures.max_backlog_bytes);
      cells[3] = fmt::format("{:.0f}%",
                             100 * static_cast<double>(figures.backlog_bytes) / static_cast<double>(figures.max_backlog_bytes));
      cells[4] = figures.drop_oldest ? fmt::format("drops the oldest ({} so far)", grouped(figures.dropped_messages))
                                     : fmt::format("refuses ({} so far)", grouped(figures.refused_publishes));
    }
    if (figures.keep_finished_seconds > 0) cells[5] = diagnosis::age_text(figures.keep_finished_seconds);
    if (figures.rewindable_since_ms) cells[6] = rfc3339_seconds(static_cast<std::int64_t>(*figures.rewindable_since_ms / 1'000));
    table.add(std::move(cells));
  }
  std::vector<std::string> channels;
  for (const wire::MergedChannel& channel : topic.channels)
    if (channel.declared) channels.push_back(declared_channel_text(channel));
  std::string text = "\n" + table.text();
  if (!channels.empty()) text += fmt::format("\nDeclared Channels: {}\n", fmt::join(channels, ", "));
  for (const wire::MergedChannel& channel : topic.channels) {
    if (!channel.limited_by.empty()) text += limited_channel_text(channel) + "\n";
    if (channel.blocked_keys > 0)
      text += printable(fmt::format("Channel {1} has {2}; see `keys blocked {0} {1}`.", topic.name, channel.name,
                                    count_of(channel.blocked_keys, "blocked key"))) +
              "\n";
  }
  const wire::DeclaredFigures& declared = *topic.declared;
  if (!declared.sources.empty())
    text += "\n" + printable(fmt::format("Declared in: {}", fmt::join(declared.sources, ", "))) + "\n";
  if (declared.max_lease_seconds) text += fmt::format("\nLongest lease: {}\n", diagnosis::age_text(*declared.max_lease_seconds));
  if (declared.home > 0) text += fmt::format("\nHome: the Broker with node ID {}\n", declared.home);
  if (declared.unique_seconds)
    text += fmt::format("\nUnique IDs: taken until their jobs are finished{}; {} of memory\n",
                        *declared.unique_seconds > 0 ? ", and for at least " + diagnosis::age_text(*declared.unique_seconds) : "",
                        diagnosis::bytes_text(declared.unique_bytes));
  if (!declared.schedule.empty())
    text += fmt::format("\nSchedule: {}{}\nNext tick: {}\n", printable(declared.schedule),
                        declared.time_zone.empty() ? " (UTC)" : "", next_tick_of(topic, now_ms));
  return text + past_ticks_text(topic.name, declared);
}

kube::Json Backlog::declared_json(const Topic& topic) {
  boost::json::object out;
  for (std::size_t i = 0; i < topic.owners.size(); ++i)
    if (const auto& figures = topic.shares[i]->declared)
      out[std::string(topic.owners[i])] = boost::json::parse(wire::json_of(*figures));
  return out;
}

}  // namespace rq::ctl
