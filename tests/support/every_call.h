// Runs a procedure on a simulated disk, and repeats it with each of its disk calls failing in turn, and with a power loss after
// each call. A Procedure builds a world of its own, and has these members:
//
//   sim::World& world(), sim::SimDisk& disk()
//   void start(), bool ended(), void kill()
//   std::string report()                        what it has told its user, once it has ended
//   bool may_ignore(const Interruption&)        whether this failure may stay out of the report
//   std::string losses(const Interruption&)     starts again on a sound disk, and says what is missing
//
// If RQ_CALL_RECORDS names a folder, each test writes its calls, reports and trace hashes to a file there.
#pragma once

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <fstream>
#include <optional>
#include <string>
#include <vector>

#include "io/sim/machine_disk.h"

namespace rq::every_call {

struct DiskCall {
  std::string name;
  std::vector<std::string> paths;  // Only a barrier has several.
  bool is(std::initializer_list<std::string_view> names) const { return std::ranges::count(names, name) > 0; }
  std::string text() const { return fmt::format("{} {}", name, fmt::join(paths, " ")); }
};

// What happened to one run.
struct Interruption {
  std::size_t at = SIZE_MAX;  // the number of the call
  io::Error error{};          // Without one, the process is killed after the call.
  bool power_loss = false;    // after the process has ended
  bool reported = false;      // The report names the failed call.
  DiskCall call{};
  bool is_shortage() const { return error.code == io::Errc::no_space || error.code == io::Errc::no_handles; }
  bool is_read() const { return call.is({"stat", "open", "read"}); }
};

// Records the calls on a disk, and fails one of them as a device would.
class Recorder {
 public:
  Recorder(sim::World& world, sim::SimDisk& disk, const Interruption& plan)
      : world_(world), disk_(static_cast<sim::MachineDisk&>(disk)), plan_(plan) {
    disk_.tracer = [this](const sim::MachineDisk::TracedCall& call) { return on_call(call); };
  }
  Recorder(const Recorder&) = delete;
  ~Recorder() { disk_.tracer = nullptr; }

  std::vector<DiskCall> calls;

 private:
  io::Error on_call(const sim::MachineDisk::TracedCall& traced) {
    const bool same_barrier = std::exchange(event_, world_.events()) == world_.events() && traced.name == "barrier";
    if (!same_barrier) calls.push_back({std::string(traced.name), {}});
    DiskCall& call = calls.back();
    call.paths.emplace_back(traced.path);
    // After a failed write, the port fails every append and barrier of that handle.
    if (traced.file && traced.file == broken_) {
      if (call.is({"append", "barrier"})) return plan_.error;
      if (call.is({"close", "truncate"})) broken_ = nullptr;
    }
    if (calls.size() - 1 != plan_.at || !plan_.error) return {};
    if (call.is({"append", "rewrite", "barrier"})) broken_ = traced.file;
    if (call.is({"barrier"}) && traced.file) traced.file->data.fail_sync(disk_.last_sequence());
    return plan_.error;
  }

  sim::World& world_;
  sim::MachineDisk& disk_;
  const Interruption& plan_;
  std::uint64_t event_ = 0;
  sim::InodePtr broken_;
};

inline std::vector<io::Error> errors_of(const DiskCall& call) {
  if (call.paths.front().empty()) return {};  // A barrier without files does not reach the disk.
  std::vector<io::Error> errors = {{io::Errc::io, EIO, "injected"}};
  if (call.is({"append", "rewrite", "truncate", "rename", "make_dir"}))
    errors.push_back({io::Errc::no_space, ENOSPC, "injected"});
  if (call.is({"open", "list", "sync_dir"})) errors.push_back({io::Errc::no_handles, EMFILE, "injected"});
  if (call.is({"stat"})) errors.push_back({io::Errc::denied, EACCES, "injected"});
  return errors;
}

// Whether one line has the cause and the path, in full or below `root`. The disk traces a rename with its target and a report
// names its source, so any path will do for that call. A read through the journal names it in words.
inline bool names(const std::string& report, const DiskCall& call, const io::Error& error, std::string_view root) {
  const std::string cause = fmt::format("{} (errno {})", io::errc_name(error.code), error.os);
  for (std::size_t at = report.find(cause); at != std::string::npos; at = report.find(cause, at + 1)) {
    const std::size_t begin = report.rfind('\n', at) + 1;
    const std::string line = report.substr(begin, at - begin);
    if (call.is({"rename"})) return true;
    for (std::string path : call.paths) {
      if (path.ends_with(".journal") && line.find(" the journal") != std::string::npos) return true;
      if (path.size() > 1 && path.ends_with('/')) path.pop_back();
      if (path.starts_with(std::string(root) + "/")) path.erase(0, root.size() + 1);
      if (line.find(path + ": ") != std::string::npos || line.find(path + " ") != std::string::npos) return true;
    }
  }
  return false;
}

class Trial {
 public:
  // Returns the findings, one line for each run that has one. `root` is the data directory, and `make` returns a new Procedure.
  template <class Make>
  static std::string findings(std::string_view root, Make make) {
    Trial trial(root);
    const std::vector<DiskCall> calls = trial.run(*make(), {});
    for (const DiskCall& call : calls) trial.record_ << call.text() << "\n";
    if (calls.size() < 20) return "the procedure has made hardly any calls";
    for (std::size_t at = 0; at < calls.size(); ++at) {
      trial.run(*make(), {.at = at, .power_loss = true, .call = calls[at]});
      for (const io::Error& error : errors_of(calls[at]))
        for (const bool power_loss : {false, true}) trial.run(*make(), {at, error, power_loss, false, calls[at]});
    }
    return trial.findings_;
  }

 private:
  explicit Trial(std::string_view root) : root_(root) {
    const ::testing::TestInfo& test = *::testing::UnitTest::GetInstance()->current_test_info();
    if (const char* folder = std::getenv("RQ_CALL_RECORDS"))
      record_.open(fmt::format("{}/{}.{}", folder, test.test_suite_name(), test.name()));
  }

  // Every run has the same seed, so its calls up to the interruption are those of the first run.
  template <class Procedure>
  std::vector<DiskCall> run(Procedure& procedure, Interruption plan) {
    auto& disk = static_cast<sim::MachineDisk&>(procedure.disk());
    disk.streams.power = Random(++runs_);
    std::optional<Recorder> recorder(std::in_place, procedure.world(), disk, plan);
    const auto is_cut_off = [&] { return !plan.error && recorder->calls.size() > plan.at; };
    procedure.start();
    const bool ended = procedure.world().run_until([&] { return procedure.ended() || is_cut_off(); }, 600 * kSecond);
    const std::string report = procedure.ended() ? procedure.report() : "";
    std::vector<DiskCall> calls = recorder->calls;
    recorder.reset();
    procedure.kill();
    if (plan.power_loss) disk.power_loss();

    const std::string title = fmt::format("call {} ({}), {}{}", plan.at, plan.call.text(), io::errc_name(plan.error.code),
                                          plan.power_loss ? ", power loss" : "");
    record_ << fmt::format("{}: {} calls, hash {:016x}\n{}\n", title, calls.size(), procedure.world().trace_hash(), report);
    const auto note = [&](const std::string& finding) { findings_ += fmt::format("{}: {}\n", title, finding); };
    plan.reported = plan.error && names(report, plan.call, plan.error, root_);
    const bool may_be_quiet = plan.error && report.find("(errno ") == std::string::npos && procedure.may_ignore(plan);
    if (!ended) note("it does not end");
    if (plan.at != SIZE_MAX && calls.size() <= plan.at) note("it does not reach this call");
    if (plan.error && !plan.reported && !may_be_quiet) note("the report lacks its path or its cause: " + report);
    if (const std::string losses = procedure.losses(plan); !losses.empty()) note(losses);
    return calls;
  }

  const std::string root_;
  std::ofstream record_;
  std::string findings_;
  std::uint64_t runs_ = 0;
};

}  // namespace rq::every_call
