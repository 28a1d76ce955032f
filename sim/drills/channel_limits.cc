// A Channel's rate and max_running, as its workers see them.
#include <fmt/format.h>

#include "sim/drills/broker_scene.h"
#include "sim/drills/crew.h"
#include "sim/drills/proxy_scene.h"

namespace rq::sim::drills {
namespace {

constexpr Number kLimitReloadMs = 2'000 + kAtOnce;  // A change applies once it has been read twice.
constexpr Number kLimitSlackUs = 100'000;
constexpr Number kLimitJitterUs = 5'000;  // between a hand-over and the step in which a worker sees it

void declare_limits(BrokerProcess& broker, Text limits) {
  broker.config.queue.topics_file = "topics.toml";
  broker.config.queue.http_consumers = true;
  broker.config.queue.max_delivery_attempts = 0;
  broker.config.shutdown.grace_seconds = 1;
  broker.process().disk().put("topics.toml", fmt::format("[[topics]]\nname = 't'\nhome = {}\nchannels = [{{ name = 'c', {} }}]\n",
                                                         broker.config.node.id, limits));
}

void hire_mixed(Scene& s, Crew& crew, Number slots) {
  const Number workers = s.draw(2, 8), over_nsq = s.draw(0, workers);
  crew.hire(over_nsq, workers - over_nsq, slots);
}

// Every period that begins and ends with a start is checked.
void expect_within_rate(Scene& s, const Crew::Record& record, Number runs, Number per_ms = 1'000) {
  const std::vector<Number>& at = record.starts_us;
  Number excess = 0;
  for (std::size_t last = 0; last < at.size(); ++last)
    for (std::size_t first = 0; first <= last; ++first) {
      const Number allowed = (at[last] - at[first] + kLimitSlackUs + kLimitJitterUs) * runs / (per_ms * 1'000) + 1;
      excess = std::max(excess, static_cast<Number>(last - first) + 1 - allowed);
    }
  s.equal(excess, 0, fmt::format("at {} in {} ms, starts beyond the rate", runs, per_ms));
}

void expect_rate_is_used(Scene& s, const Crew::Record& record, Number per_second, Number ms) {
  s.between(std::ssize(record.starts_us), 9 * per_second * ms / 10'000, INT64_MAX,
            "for idle workers, 90 % of the rate in starts");
}

// The workers go on while the Broker stops.
Crew::Record stop_and_start(BrokerScene& s, Crew& crew) {
  s.process.request_stop();
  const Crew::Record record = crew.work(10'000, [&] { return s.process.ended().has_value(); });
  s.expect(s.process.ended() && s.process.ended()->status == 0, "a clean stop");
  crew.work(10);
  s.end(Ending::kill);
  s.start();
  crew.connect();
  return record;
}

}  // namespace

void a_rate_holds_for_all_workers(BrokerScene& s) {
  const auto draw_rate = [&] {
    const Number drawn = s.one_of({4, 20, 100, 300});
    declare_limits(s.process,
                   fmt::format("rate = '{}'", s.coin() ? fmt::format("{}/s", drawn) : fmt::format("{}/m", 60 * drawn)));
    return drawn;
  };
  Number rate = draw_rate();
  s.vary_storage();
  s.start();
  s.publish(1);
  Crew crew(s, "broker", "broker");
  crew.job_ms_max = 3;
  hire_mixed(s, crew, 16);
  for (int round = 0; round < 3; ++round) {
    s.publish(7 * rate);
    const Crew::Record steady = crew.work(2'500);
    expect_within_rate(s, steady, rate);
    expect_rate_is_used(s, steady, rate, 2'500);
    s.has(s.channel().limited_by, "rate", "a Channel that is limited by");
    const Number event = s.draw(0, 2);
    if (event == 0) {
      expect_within_rate(s, stop_and_start(s, crew), rate);
    } else if (event == 1) {
      const Number before = std::exchange(rate, draw_rate());
      expect_within_rate(s, crew.work(kLimitReloadMs), std::max(before, rate));
    } else {  // Reads that take different times must not bunch the deliveries up.
      const std::int64_t usual_ns = std::exchange(s.disk.faults.latency_ns_max, 200 * kMillisecond);
      expect_within_rate(s, crew.work(1'500), rate);
      s.disk.faults.latency_ns_max = usual_ns;
      expect_within_rate(s, crew.work(1'000), rate);
    }
  }
  crew.go_home();
}

// Some jobs outlast a stop, so their restored leases must count.
void max_running_holds_for_all_workers(BrokerScene& s) {
  const auto draw_count = [&] {
    const Number drawn = s.one_of({1, 2, 3, 7});
    declare_limits(s.process, fmt::format("max_running = {}{}", drawn, s.coin() ? ", rate = '500/s'" : ""));
    return drawn;
  };
  Number most = draw_count();
  s.vary_storage();
  s.start();
  s.publish(400);
  Crew crew(s, "broker", "broker");
  crew.job_ms_min = 200;
  crew.job_ms_max = s.one_of({300, 2'500});
  crew.hire(s.draw(0, 3), s.draw(8, 10), s.draw(1, 4));
  for (int round = 0; round < 3; ++round) {
    const Number seen = crew.work(2 * crew.job_ms_max + 500).running_max;
    s.at_most(seen, most, "jobs beyond max_running: running at once");
    s.equal(seen, most, "for idle workers, slots in use");
    s.has(s.channel().limited_by, "max_running", "a Channel that is limited by");
    if (s.coin()) {
      s.at_most(stop_and_start(s, crew).running_max, most, "jobs beyond max_running: running during a stop");
    } else {
      const Number before = std::exchange(most, draw_count());
      s.at_most(crew.work(kLimitReloadMs).running_max, std::max(before, most), "jobs beyond max_running: running at a reload");
    }
  }
  crew.go_home();
}

// A receive that waited for the limit at the Broker would look like a hang to the proxy.
void a_proxy_waits_for_a_limit(ProxyScene& s) {
  const Number kind = s.draw(0, 2), rate = s.one_of({20, 300});
  s.add_brokers(s.draw(1, 3));
  BrokerProcess& home = s.nodes[0].process;
  for (ProxyScene::Node& node : s.nodes) node.process.config.queue.http_consumers = true;
  declare_limits(home, kind == 0 ? fmt::format("rate = '{}/s'", rate) : kind == 1 ? "rate = '30/m'" : "max_running = 2");
  s.start();
  Client& producer = s.connect(s.nodes[0].name);
  producer.mpub("t", std::vector<std::string>(kind == 0 ? static_cast<std::size_t>(6 * rate) : 20, "job"));
  s.answers(producer, "OK");
  Crew crew(s, s.nodes[0].name, "proxy");
  crew.job_ms_min = crew.job_ms_max = kind == 2 ? 2'000 : 1;
  crew.hire(0, s.draw(3, 8), kind == 0 ? 16 : 1);
  const Crew::Record record = crew.work(5'000);
  s.equal(s.metric("proxy", "proxy_receive_timeouts_total"), 0, "receives that the Broker has kept waiting");
  if (kind == 0) {
    expect_within_rate(s, record, rate);
    expect_rate_is_used(s, record, rate, 5'000);
  } else {
    s.equal(std::ssize(record.starts_us), kind == 1 ? 3 : 6, "starts in five seconds");
  }
  crew.go_home();
}

}  // namespace rq::sim::drills
