#include "core/ctl/inspect/http_workers.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/utf8.h"
#include "core/ctl/common/json_text.h"
#include "core/ctl/common/table.h"

namespace rq::ctl {

wire::NsqStats take_nsq_stats(Answer& answer) {
  if (!answer.failure.empty()) return {};
  auto stats = wire::read_nsq_stats(bytes_of(compact(answer.document)));
  if (stats) return std::move(*stats);
  answer.failure = "invalid statistics: " + stats.error();
  return {};
}

void ChannelWorkers::add(std::string_view broker, const wire::NsqStats& stats) {
  for (const wire::StatsTopic& topic : stats.topics)
    for (const wire::StatsChannel& channel : topic.channels)
      for (const wire::StatsClient& row : channel.clients)
        if (row.is_http()) by_channel_[{topic.name, channel.name}].add(broker, row);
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

bool ChannelWorkers::is_exact() const {
  return std::ranges::all_of(by_channel_, [](const auto& each) { return each.second.is_exact(); });
}

std::string ChannelWorkers::table(std::int64_t now_s) const {
  const auto age = [now = static_cast<std::uint64_t>(now_s)](std::uint64_t since_s) {
    return Table::age(now - std::min(now, since_s));
  };
  Table table(Format::table,
              {{"TOPIC"}, {"CHANNEL"}, {"HTTP WORKER"}, {"STATE"}, {"JOBS", true}, {"HELD FOR", true}, {"USER-AGENT"}});
  std::string totals;
  for (const auto& [names, workers] : by_channel_) {
    for (const wire::HttpWorker& worker : workers.list())
      table.add({names.first, names.second, worker.host, std::string(workers.state_of(worker)), table.number(worker.jobs),
                 worker.held_since_s ? age(*worker.held_since_s) : "", escaped_controls(worker.user_agent)});
    const wire::HttpWorkers::Totals& sum = workers.totals();
    totals += fmt::format("{}/{} over HTTP: {} finished, {} requeued{}\n", names.first, names.second, grouped(sum.finished),
                          grouped(sum.requeued), sum.finished_s == 0 ? "" : ", last finish " + age(sum.finished_s) + " ago");
    if (workers.has_silent())
      totals += "A silent worker holds jobs and asks for no more. Unless those take that long, it hangs or has died.\n";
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
                     {"state", workers.state_of(worker)},
                     {"in_flight", worker.jobs},
                     {"held_since_ts", worker.held_since_s ? kube::Json(*worker.held_since_s) : kube::Json()},
                     {"brokers", boost::json::array(worker.brokers.begin(), worker.brokers.end())}});
  return out;
}

}  // namespace rq::ctl
