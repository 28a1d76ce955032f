// The settings that the topics file gives one Topic, as each owner applies them.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <boost/json/parse.hpp>

#include "core/base/utc.h"
#include "core/ctl/inspect/backlog.h"
#include "core/wire/tables.h"

namespace rq::ctl {

std::string Backlog::declared_table(const Topic& topic) {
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
  for (const wire::MergedChannel& channel : topic.channels) {
    if (!channel.declared) continue;
    channels.push_back(printable(channel.name));
    if (channel.max_deliveries)
      channels.back() +=
          fmt::format(" (deliveries: {})", *channel.max_deliveries == 0 ? "no limit" : grouped(*channel.max_deliveries));
  }
  std::string text = "\n" + table.text();
  if (!channels.empty()) text += fmt::format("\nDeclared Channels: {}\n", fmt::join(channels, ", "));
  if (topic.declared && topic.declared->max_lease_seconds)
    text += fmt::format("\nLongest lease: {}\n", diagnosis::age_text(*topic.declared->max_lease_seconds));
  return text;
}

kube::Json Backlog::declared_json(const Topic& topic) {
  boost::json::object out;
  for (std::size_t i = 0; i < topic.owners.size(); ++i)
    if (const auto& figures = topic.shares[i]->declared)
      out[std::string(topic.owners[i])] = boost::json::parse(wire::json_of(*figures));
  return out;
}

}  // namespace rq::ctl
