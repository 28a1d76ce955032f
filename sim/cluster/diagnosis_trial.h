// Asks whether the diagnosis sees what the clients see. Correct clients use every Broker, proxy and discovery, one fault is held
// for three minutes, and the real `rustqueuectl doctor` runs during the fault and after it.
//
//  D1 If a client could not connect, publish or receive its due messages for two minutes, `doctor` names that Broker, proxy or
//     Channel. Only the injector's record excuses it, for a fault on the client's own way.
//  D2 Six minutes after the fault has ended, every client is served, and only findings about losses, dead letters and retained
//     volumes remain.
//  D3 A fault that is a client's own causes no critical finding.
//  D4 If a Channel's messages have waited for two minutes because of its consumer, however few they are, `doctor` names the
//     Channel, and its advice fits the cause.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "core/kube/json.h"
#include "io/sim/world.h"
#include "sim/cluster/canary.h"
#include "sim/cluster/excuses.h"
#include "sim/cluster/held_fault.h"

namespace rq::sim::cluster {

class DiagnosisTrial {
 public:
  static constexpr std::int64_t kHeldNs = 180 * kSecond;

  DiagnosisTrial(World& world, Held fault) : world_(world), fault_(fault), disk_(world.make_disk("canaries")) {}
  DiagnosisTrial(const DiagnosisTrial&) = delete;

  std::string run();  // Returns the broken rule, or nothing.

 protected:
  ~DiagnosisTrial();  // The clients leave.

  struct Server {
    std::string name;                   // as `doctor` calls it
    std::function<std::string()> host;  // at which clients find it now
  };
  // Each is called before run(). A Broker gets a producer for each of the credentials, and a consumer with the first.
  void watch_broker(const Server& broker, const std::vector<const Credentials*>& credentials,
                    std::function<std::string()> discovery);
  void watch_proxy(const Server& proxy, const std::vector<const Credentials*>& credentials);

  void watch_new_topic(const Server& broker, const Credentials& credentials);  // during the fault; it needs new files

  // A side Topic on one Broker, whose Channel has lost its consumer. `doctor` has to name it, with `advice`.
  void abandon_side_topic(const Server& broker, const Credentials& credentials, std::int64_t pause_ns, std::string advice);
  void consume_side_topic(const Server& broker, const Credentials& credentials);
  static constexpr const char* kSideTopic = "canary-side";

  // The clients' own faults, which end with the fault that is held.
  void leak(const Server& server, const Credentials& credentials);  // It returns once a connection has been refused.
  void try_in_vain(const Server& server, const Credentials& credentials);
  void cut_clients_from(const std::string& name, const std::string& process);

  virtual void begin_fault() = 0;  // It may run the world until the fault has taken effect.
  virtual void end_fault() = 0;
  virtual bool wait(const std::function<bool()>& condition,
                    std::int64_t limit_ns) = 0;  // False: time ran out, or the seed failed.
  virtual kube::Json doctor() = 0;               // its output with `-o json`

  World& world_;
  const Held fault_;

 private:
  struct Watcher {
    Process* process;
    Canary::Kind kind;
    std::string server;
    bool at_proxy = false;
    Instant served_at() const { return static_cast<const Canary*>(process->shard())->served_at(); }
  };

  Process& start(Canary::Role role);
  void watch(const std::string& server, bool at_proxy, Canary::Role role);
  void pass(Instant until);
  std::string unserved_since(Instant since) const;
  bool is_named(const Watcher& watcher, const kube::Json& diagnosis, Instant since) const;
  std::string judge_outage(const kube::Json& diagnosis, Instant since) const;
  std::string judge_side_topic(const kube::Json& diagnosis) const;
  static std::string judge_calm(const kube::Json& diagnosis, bool only_critical);

  SimDisk& disk_;
  std::vector<Watcher> watchers_;
  std::vector<Process*> culprits_;
  Excuses excuses_{world_.recorder(), "cut off"};
  std::uint64_t processes_ = 0;
  std::string side_advice_;
};

}  // namespace rq::sim::cluster
