#include "core/ctl/inspect/consumers.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/value.hpp>
#include <tuple>

#include "core/base/utc.h"
#include "core/base/utf8.h"
#include "core/ctl/common/holding.h"
#include "core/ctl/common/json_text.h"
#include "core/ctl/common/table.h"

namespace rq::ctl {

void Consumers::start(Now now) {
  const std::string target = target_of(
      "/stats", {{"format", "json"}, {"include_mem", "false"}, {"topic", command_.argument}, {"channel", command_.channel}});
  unanswered_ = session_.brokers.size();
  for (const Broker& broker : session_.brokers) session_.calls.ask(broker.name, {.target = target}, now);
}

void Consumers::on_answer(Answer answer, Now now) {
  add_rows(answer.broker, take_nsq_stats(answer));
  if (!answer.failure.empty()) {
    session_.report(answer);
    failed_.push_back(answer.broker);
  }
  if (--unanswered_ == 0) finish(now);
}

void Consumers::add_rows(const std::string& broker, wire::NsqStats stats) {
  http_workers_.add(broker, stats);
  found_ = found_ || !stats.topics.empty();
  for (wire::StatsTopic& topic : stats.topics)
    for (wire::StatsChannel& channel : topic.channels)
      for (wire::StatsClient& client : channel.clients) rows_.push_back({std::move(client), topic.name, channel.name, broker});
}

std::string Consumers::table(Now now) const {
  Table table(command_.format, {{"TOPIC"},
                                {"CHANNEL"},
                                {"BROKER"},
                                {"CLIENT"},
                                {"ADDRESS"},
                                {"IN FLIGHT", true},
                                {"RDY", true},
                                {"HELD FOR", true},
                                {"FINISHED", true},
                                {"REQUEUED", true},
                                {"LAST FINISH"},
                                {"RATE", true, true}});
  const std::int64_t now_s = now.wall.ns / kSecond;
  const auto age = [&](std::int64_t since_s) {
    return Table::age(static_cast<std::uint64_t>(now_s - std::clamp<std::int64_t>(since_s, 0, now_s)));
  };
  const auto held_for = [&](const Row& row) {
    return row.is_lease() ? age(row.connect_ts) : row.unanswered_seconds == 0 ? "" : Table::age(row.unanswered_seconds);
  };
  const auto last_finish = [&](const Row& row) -> std::string {
    if (!row.last_finish_ts) return row.finish_count == 0 && !row.is_lease() ? "never" : "";
    if (command_.format != Format::table) return rfc3339_seconds(*row.last_finish_ts);
    return age(*row.last_finish_ts) + " ago";
  };
  for (const Row& row : rows_) {
    if (row.is_http() && command_.format == Format::table) continue;
    table.add({row.topic, row.channel, row.broker, escaped_controls(row.hostname.empty() ? row.client_id : row.hostname),
               row.remote_address, table.number(row.in_flight_count), table.number(row.ready_count), held_for(row),
               table.number(row.finish_count), table.number(row.requeue_count), last_finish(row),
               row.rate_per_hour == 0 ? "" : diagnosis::rate_text(row.rate_per_hour)});
  }
  return table.text();
}

std::string Consumers::for_people(Now now) const {
  const std::size_t connections = rows_.size() - static_cast<std::size_t>(std::ranges::count_if(rows_, &Row::is_http));
  const std::size_t workers = http_workers_.size();
  std::string out;
  std::vector<std::string> counts;
  if (connections > 0 || !http_workers_.has_rows()) {
    out += table(now) + "\n";
    counts.push_back(count_of(connections, "consumer connection"));
  }
  if (http_workers_.has_rows()) {
    out += http_workers_.table(now.wall.ns / kSecond);
    counts.push_back((http_workers_.is_exact() ? "" : "at least ") + count_of(workers, "HTTP worker"));
  }
  return out + fmt::format("{}{}\n", failed_.empty() ? "" : "at least ", fmt::join(counts, " and "));
}

std::string Consumers::json() const {
  boost::json::array clients;
  for (const Row& row : rows_)
    clients.push_back({{"topic", row.topic},
                       {"channel", row.channel},
                       {"broker", row.broker},
                       {"client_id", row.client_id},
                       {"hostname", row.hostname},
                       {"remote_address", row.remote_address},
                       {"user_agent", row.user_agent},
                       {"protocol", row.protocol},
                       {"in_flight", row.in_flight_count},
                       {"ready_count", row.ready_count},
                       {"unanswered_seconds", row.unanswered_seconds},
                       {"rate_per_hour", row.rate_per_hour == 0 ? kube::Json() : kube::Json(row.rate_per_hour)},
                       {"finish_count", row.finish_count},
                       {"requeue_count", row.requeue_count},
                       {"connect_ts", row.connect_ts},
                       {"last_finish_ts", row.last_finish_ts ? kube::Json(*row.last_finish_ts) : kube::Json()}});
  boost::json::object out;
  out["clients"] = std::move(clients);
  out["http_workers"] = http_workers_.json();
  out["missing_brokers"] = boost::json::array(failed_.begin(), failed_.end());
  return pretty(out);
}

void Consumers::finish(Now now) {
  if (failed_.size() == session_.brokers.size()) return session_.end(1, session_.calls.all_failed_text());
  if (!found_ && !command_.argument.empty()) return session_.end(1, missing_target_text(command_, failed_.empty()));
  std::ranges::sort(failed_);
  std::ranges::sort(rows_, [](const Row& a, const Row& b) {
    return std::tie(b.unanswered_seconds, a.topic, a.channel, a.broker, a.remote_address) <
           std::tie(a.unanswered_seconds, b.topic, b.channel, b.broker, b.remote_address);
  });
  session_.terminal.print(command_.format == Format::json    ? json()
                          : command_.format == Format::table ? for_people(now)
                                                             : table(now));
  session_.end(failed_.empty() ? 0 : 1);
}

}  // namespace rq::ctl
