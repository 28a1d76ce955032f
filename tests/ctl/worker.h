// Three Brokers and `consume`, with runs that take virtual time.
#pragma once

#include <set>

#include "sim/plants/planted.h"
#include "tests/ctl/cluster.h"

namespace rq::ctl::test {

// In billing, a single wasted delivery makes a dead letter.
class Consuming : public ThreeBrokers {
 protected:
  explicit Consuming(std::function<void(broker::Config&)> change = {})
      : ThreeBrokers("[[topics]]\nname = 'orders'\nchannels = [{name = 'billing', max_deliveries = 1}]", std::move(change)) {
    on_run = [this](sim::ProgramProcess& process, const Terminal::Run& each) {
      const std::size_t serial = started.size();
      running[serial] = each.number;
      most_running = std::max(most_running, running.size());
      started.push_back(world.now());
      const std::int64_t ns = time_of ? time_of(each) : run_ns;
      world.at(ns, [this, &process, each, serial] {
        if (running.erase(serial) == 0) return;
        const bool fails = random.chance(failures);
        if (!fails) handled.insert(each.input);
        report(process, {each.number, fails ? "exit status 1" : ""});
      });
    };
    on_overdue = [this](sim::ProgramProcess& process, std::uint64_t number) {  // It answers SIGTERM with the status 0.
      if (std::erase_if(running, [&](const auto& entry) { return entry.second == number; }) > 0)
        world.at(kMillisecond, [&process, number] { report(process, {number}); });
    };
  }
  static void report(sim::ProgramProcess& process, Terminal::Exit exit) {
    static_cast<Ctl&>(process.program()).terminal().exited(std::move(exit));
    process.process().poke();
  }
  static void interrupt(sim::ProgramProcess& process) {
    process.program().request_stop();
    process.process().poke();
  }
  void fill(std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) publish(*brokers[i % 3], "orders", 1, std::to_string(filled++));
  }
  std::size_t letters() {
    world.run_for(kSecond);
    return lines_of(must("dead-letters list orders billing")) - 1;
  }
  // The sum of one number over the consumers of all Brokers.
  std::int64_t of_clients(std::string_view member) {
    const kube::Json list = boost::json::parse(must("clients -o json"));
    std::int64_t sum = 0;
    for (const kube::Json& client : kube::list_at(list, {"clients"})) sum += kube::number_at(client, {member}).value();
    return sum;
  }

  sim::Planted bugs;
  Random random = world.random("runs");
  std::int64_t run_ns = 10 * kMillisecond;
  std::function<std::int64_t(const Terminal::Run&)> time_of;  // instead of run_ns
  std::uint32_t failures = 0;                                 // in 1,024
  std::map<std::size_t, std::uint64_t> running;               // the numbers of the runs, by their places in `started`
  std::size_t most_running = 0, filled = 0;
  std::multiset<std::string> handled;
  std::vector<Instant> started;
};

}  // namespace rq::ctl::test
