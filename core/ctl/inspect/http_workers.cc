#include "core/ctl/inspect/http_workers.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/utf8.h"
#include "core/ctl/common/holding.h"
#include "core/ctl/common/table.h"

namespace rq::ctl {

void ChannelWorkers::add(std::string_view broker, const kube::Json& stats) {
  for (const kube::Json& topic : kube::list_at(stats, {"topics"}))
    for (const kube::Json& channel : kube::list_at(topic, {"channels"}))
      for (const kube::Json& row : kube::list_at(channel, {"clients"})) {
        if (kube::text_at(row, {"version"}) != wire::kHttpProtocol) continue;
        const std::string topic_name(kube::text_at(topic, {"topic_name"})),
            channel_name(kube::text_at(channel, {"channel_name"}));
        by_channel_[{topic_name, channel_name}].add({broker, kube::text_at(row, {"remote_address"}),
                                                     kube::text_at(row, {"user_agent"}), count_at(row, "in_flight_count"),
                                                     count_at(row, "finish_count"), count_at(row, "requeue_count"),
                                                     count_at(row, "connect_ts"), count_at(row, "last_finish_ts")});
      }
}

const wire::HttpWorkers* ChannelWorkers::find(std::string_view topic, std::string_view channel) const {
  const auto found = by_channel_.find({std::string(topic), std::string(channel)});
  return found == by_channel_.end() ? nullptr : &found->second;
}

std::size_t ChannelWorkers::size() const {
  std::size_t out = 0;
  for (const auto& [names, workers] : by_channel_) out += workers.size();
  return out;
}

std::string ChannelWorkers::table(std::int64_t now_s) const {
  const auto age = [now = static_cast<std::uint64_t>(now_s)](std::uint64_t since_s) {
    return Table::age(now - std::min(now, since_s));
  };
  Table table(Format::table, {{"TOPIC"}, {"CHANNEL"}, {"HTTP WORKER"}, {"JOBS", true}, {"HELD FOR", true}, {"USER-AGENT"}});
  std::string totals;
  for (const auto& [names, workers] : by_channel_) {
    for (const wire::HttpWorker& worker : workers.list())
      table.add({names.first, names.second, worker.host, table.number(worker.jobs),
                 worker.held_since_s ? age(*worker.held_since_s) : "", escaped_controls(worker.user_agent)});
    const wire::HttpWorkers::Totals& sum = workers.totals();
    totals += fmt::format("{}/{} over HTTP: {} finished, {} requeued{}\n", names.first, names.second, grouped(sum.finished),
                          grouped(sum.requeued), sum.finished_s == 0 ? "" : ", last finish " + age(sum.finished_s) + " ago");
  }
  return table.text() + "\n" + totals;
}

boost::json::array ChannelWorkers::json() const {
  boost::json::array out;
  for (const auto& [names, workers] : by_channel_)
    for (const wire::HttpWorker& worker : workers.list())
      out.push_back({{"topic", names.first},
                     {"channel", names.second},
                     {"address", worker.host},
                     {"user_agent", worker.user_agent},
                     {"in_flight", worker.jobs},
                     {"held_since_ts", worker.held_since_s ? kube::Json(*worker.held_since_s) : kube::Json()},
                     {"brokers", boost::json::array(worker.brokers.begin(), worker.brokers.end())}});
  return out;
}

}  // namespace rq::ctl
