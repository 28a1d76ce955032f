#include "core/ctl/inspect/http_workers.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "core/base/utf8.h"
#include "core/ctl/common/json_text.h"
#include "core/ctl/common/table.h"
#include "core/diagnosis/words.h"

namespace rq::ctl {
namespace {

std::string_view explanation_of(wire::WorkerState state) {
  switch (state) {
    case wire::WorkerState::slow:
      return "A slow worker has held a job for more than twice as long as the Channel's longest recent one.";
    case wire::WorkerState::hung:
      return "A hung worker has held a job for far longer than usual. Its log should show what the handler waits for.";
    case wire::WorkerState::silent:
      return "A silent worker has stopped renewing its leases. It has died or is cut off, and its jobs will run again.";
    case wire::WorkerState::dead:
      return "A dead worker has let a lease expire, and has not been heard since.";
    case wire::WorkerState::crashing:
      return "A crashing worker keeps coming back and losing its jobs. Its log should say why.";
    default:
      return {};
  }
}

std::string job_times_text(const wire::JobTimes& times) {
  const auto text = [](std::uint64_t ms) {
    return ms < 1'000 ? fmt::format("{} ms", ms) : diagnosis::age_text((ms + 500) / 1'000);
  };
  if (!times.known()) return {};
  return fmt::format("; jobs usually take {}, and at most {}", text(*times.usual_ms()), text(*times.longest_ms()));
}

}  // namespace

wire::NsqStats take_nsq_stats(Answer& answer) {
  if (!answer.failure.empty()) return {};
  auto stats = wire::read_nsq_stats(bytes_of(compact(answer.document)));
  if (stats) return std::move(*stats);
  answer.failure = "invalid statistics: " + stats.error();
  return {};
}

void ChannelWorkers::add(std::string_view broker, const wire::NsqStats& stats) {
  for (const wire::StatsTopic& topic : stats.topics)
    for (const wire::StatsChannel& channel : topic.channels) by_channel_[{topic.name, channel.name}].add(broker, channel);
}

const wire::HttpWorkers* ChannelWorkers::find(std::string_view topic, std::string_view channel) const {
  const auto found = by_channel_.find({std::string(topic), std::string(channel)});
  return found == by_channel_.end() || !found->second.has_rows() ? nullptr : &found->second;
}

std::size_t ChannelWorkers::size() const {
  std::size_t out = 0;
  for (const auto& [names, workers] : by_channel_) out += workers.size();
  return out;
}

bool ChannelWorkers::has_rows() const {
  return std::ranges::any_of(by_channel_, [](const auto& each) { return !each.second.list().empty(); });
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
  std::set<std::string_view> explanations;
  for (const auto& [names, workers] : by_channel_) {
    if (!workers.has_rows()) continue;
    for (const wire::HttpWorker& worker : workers.list()) {
      table.add({names.first, names.second, worker.host, std::string(name_of(worker.state)), table.number(worker.jobs),
                 worker.held_since_s ? age(*worker.held_since_s) : "", escaped_controls(worker.user_agent)});
      explanations.insert(explanation_of(worker.state));
    }
    const wire::HttpWorkers::Totals& sum = workers.totals();
    totals += fmt::format("{}/{} over HTTP: {} finished, {} requeued{}{}\n", names.first, names.second, grouped(sum.finished),
                          grouped(sum.requeued), sum.finished_s == 0 ? "" : ", last finish " + age(sum.finished_s) + " ago",
                          job_times_text(workers.job_times()));
  }
  for (const std::string_view explanation : explanations)
    if (!explanation.empty()) totals.append(explanation).append("\n");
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
                     {"state", name_of(worker.state)},
                     {"in_flight", worker.jobs},
                     {"held_since_ts", worker.held_since_s ? kube::Json(*worker.held_since_s) : kube::Json()},
                     {"brokers", boost::json::array(worker.brokers.begin(), worker.brokers.end())}});
  return out;
}

}  // namespace rq::ctl
