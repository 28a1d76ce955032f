// A simulated Broker whose Channel t/c has limits, and an HTTP worker on it.
#pragma once

#include <map>

#include "sim/kit/pull_replies.h"
#include "tests/declared/declared_broker.h"

namespace rq::sim {

class KeyedBroker : public DeclaredBroker {
 public:
  explicit KeyedBroker(const std::string& limits = ", max_running_per_key = 1", std::uint64_t level = 4,
                       const BrokerHarness::Tweak& tweak = {})
      : DeclaredBroker(file(limits), level, [&](broker::Config& config) {
          config.queue.http_consumers = true;
          config.security.open_bodies = true;
          if (tweak) tweak(config);
        }) {}

  static std::string file(const std::string& limits) {
    return "[[topics]]\nname = 't'\nhome = 1\nkeep_finished_seconds = 600\nchannels = [{ name = 'c'" + limits + " }]\n";
  }
  // Returns the first ID.
  std::string add(const std::string& parameters, std::string_view lines) {
    const HttpReply reply = h.http("POST", "/mpub?topic=t" + parameters, lines);
    EXPECT_EQ(reply.status, 200) << reply.body;
    return reply.header("x-rustqueue-message-id");
  }
  std::vector<PulledJob> receive(const std::string& more = "") {
    const HttpReply reply = h.http("POST", "/v1/receive?topic=t&channel=c&max=9&wait=100" + more);
    return reply.status == 200 ? read_jobs(reply, 9).jobs : std::vector<PulledJob>();
  }
  // The bodies of all jobs that may start now.
  std::string start() {
    std::string bodies;
    for (auto jobs = receive(); !jobs.empty(); jobs = receive()) {
      for (PulledJob& job : jobs) {
        bodies += (bodies.empty() ? "" : " ") + job.body;
        running[job.body] = std::move(job);
      }
    }
    return bodies;
  }
  void end(const std::string& body, const std::string& verb = "finish?", std::string_view error = "") {
    EXPECT_EQ(h.http("POST", "/v1/" + verb + "&topic=t&channel=c&receipt=" + running.at(body).receipt, error).status, 200);
  }
  // For how many seconds no job starts. Then these do.
  std::int64_t seconds_until(const std::string& bodies) {
    const std::int64_t from_ms = wall_ms();
    std::string started;
    while ((started = start()).empty() && wall_ms() < from_ms + 200'000) h.run_for(400);
    EXPECT_EQ(started, bodies);
    return (wall_ms() - from_ms) / 1'000;
  }
  wire::ChannelCounts channel() { return topic("t").channels.at(0); }

  std::map<std::string, PulledJob> running;
};

inline std::string repeated(std::string_view line, int count) {
  std::string text;
  for (; count > 0; --count) text.append(line) += '\n';
  return text;
}

}  // namespace rq::sim
