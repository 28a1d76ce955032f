// The user's code behind the worker, as an HTTP function or as a command. It keeps the record of its runs.
#pragma once

#include <functional>
#include <map>

#include "core/ctl/common/terminal.h"
#include "sim/kit/scripted_server.h"
#include "sim/worker/plan.h"
#include "sim/worker/record.h"

namespace rq::sim::worker {

class Function final : public ScriptedServer {
 public:
  Function(World& world, const Plan& plan, Record& record);

  void go_down(std::int64_t ns);
  void refuse_all(int status, std::int64_t ns);

  void run_command(const ctl::Terminal::Run& run);
  void end_command(std::uint64_t number);
  std::function<void(ctl::Terminal::Exit)> on_exit;

  bool all_places_busy_since(Instant at) const;

 private:
  enum class Does : std::uint8_t { answer, hang, garble, drop, die };
  struct Fate {
    Run::End end;
    std::int64_t after_ns;
    int status = 200;
    Does does = Does::answer;
  };
  struct Open {
    std::size_t job, run;
    Conversation* conversation;  // null for a command
    std::uint64_t command;
  };

  void on_bytes(Conversation& conversation, Instant now) override;
  void on_close(Conversation& conversation) override;
  void check_headers(const std::string& request);
  void begin(Open open, std::int64_t attempts);
  Fate fate_of(const Job& job);
  bool admits();
  void carry_out(std::uint64_t serial, const Fate& fate);
  bool streams(const Fate& fate) const { return plan_.streams > 0 && fate.status == 200; }
  std::string head(int status) const;
  Open finish(std::uint64_t serial, Run::End end);
  std::int64_t open_since(Instant at) const;

  World& world_;
  const Plan& plan_;
  Record& record_;
  Random random_;
  std::map<std::uint64_t, Open> open_;
  std::uint64_t serials_ = 0;
  Instant bucket_full_at_{}, outage_until_{};
  std::vector<Instant> admitted_until_;
  int outage_status_ = 0;
};

}  // namespace rq::sim::worker
