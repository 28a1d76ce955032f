// Runs --salvage on the data directory of a Machine.
#pragma once

#include <optional>
#include <string>

#include "core/storage/salvage/salvage.h"
#include "tests/storage/directory.h"

namespace rq::storage::testing {

struct SalvageShard final : io::Shard {
  explicit SalvageShard(io::Host& host) : salvage(host, kPaths.root()) {}
  void expire(Now) override {}
  void settle(Now) override { salvage.settle(); }
  Instant next_deadline() const override { return Instant::never(); }
  Salvage salvage;
};

inline sim::Process& start_salvage(Machine& machine) {
  sim::Process& process = machine.world.make_process(machine.next_name("salvage"), machine.disk, [](io::Host& host, io::Turn&) {
    auto* shard = new SalvageShard(host);
    shard->salvage.start();
    return std::unique_ptr<io::Shard, void (*)(io::Shard*)>(shard, [](io::Shard* s) { delete static_cast<SalvageShard*>(s); });
  });
  process.start();
  return process;
}

struct Salvaged {
  std::string report;
  bool ok = false;
};

// In a process of its own; with `kill_after_ns` it is killed then, and the report is empty.
inline Salvaged salvage(Machine& machine, std::optional<std::int64_t> kill_after_ns = std::nullopt) {
  sim::Process& process = start_salvage(machine);
  Salvaged out;
  if (kill_after_ns) {
    machine.world.run_for(*kill_after_ns);
  } else {
    Salvage& run = static_cast<SalvageShard*>(process.shard())->salvage;
    RQ_CHECK(machine.world.run_until([&] { return run.done(); }, 1'000 * kSecond));
    out = {run.report(), run.ok()};
  }
  process.kill();
  return out;
}

}  // namespace rq::storage::testing
