// The programs of a cluster, each a process with a name in the network: Brokers with a disk of their own, discoveries, proxies.
// They die, stop and come back here, and each fault goes into the record of Availability.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/discovery/discovery.h"
#include "core/proxy/proxy.h"
#include "sim/broker/broker_process.h"
#include "sim/cluster/name_server.h"
#include "sim/cluster/stage.h"
#include "sim/cluster/wiretap.h"
#include "sim/kit/program_process.h"
#include "sim/kit/web_server.h"
#include "sim/kube/api_server.h"

namespace rq::sim::cluster {

class Members {
 public:
  static constexpr std::int64_t kSettleNs = 8 * kSecond;  // in an orderly run: after the start, and between two Brokers' changes

  explicit Members(Stage& stage);
  Members(const Members&) = delete;

  struct Broker {
    std::string name;
    SimDisk& disk;
    std::unique_ptr<BrokerProcess> process;
    bool leaving = false;  // drained or stopping
    Instant since{};       // when it last came, went, or began to leave
    Instant hangs_until{};
    bool asked_to_stop = false;
    void stop() {
      asked_to_stop = true;
      process->request_stop();
    }
    bool steady() const { return process->serving() && !leaving; }
    std::vector<std::unique_ptr<BrokerProcess>> former{};  // where it was before it moved
  };
  struct Program {
    std::string name;
    std::unique_ptr<ProgramProcess> process;
    Instant since{};
  };

  static std::string token_file(const std::string& program) { return program + ".token"; }

  void boot();
  void kill(Broker& broker, bool power);  // and a start later
  void drain(Broker& broker);             // as for maintenance: drained, stopped, started again
  void crash(Broker& broker);             // It runs, and its start is up to the caller.
  void freeze(Broker& broker, std::int64_t ns);
  void hang(Broker& broker, std::int64_t ns);  // its disk
  void fail_sync(Broker& broker);              // its next one, which ends it; and a start later
  void kill(Program& program);
  void kill_api();          // the API server; it comes back
  void cut(Random& draws);  // the way between two of them, for a while
  void cut(const std::string& from, const std::string& to);
  void list(const std::string& broker);  // at each discovery, from its next start on
  bool lists_others() const { return !further_brokers_.empty(); }
  void keep_down(Broker& broker);  // until heal()
  void keep_down(Program& program);
  void keep_drained(Broker& broker, bool freeze);
  void calm_the_network();                        // ends the cuts, the resets and the failures of requests to the API server
  void silence_names() { names_silent_ = true; }  // for the proxies
  void heal();                                    // all of them run, and every way is open
  bool all_serve() const;
  bool budgets_are_free() const;  // of all proxies

  std::vector<Broker>& brokers() { return brokers_; }
  std::vector<Program>& discoveries() { return discoveries_; }
  std::vector<Program>& proxies() { return proxies_; }
  const discovery::Discovery* discovery(std::size_t number) const;  // null while it does not run
  const proxy::Proxy* proxy(std::size_t number) const;              // null for a Gateway, too

 private:
  Availability& record() { return stage_.availability; }
  BrokerPast& past_of(const Broker& broker) { return stage_.pasts[broker.process->config.node.id - 1]; }
  void add_broker(std::uint64_t number);
  bool may_disturb(const Broker& broker);
  void add_stranger();
  void on_end(Broker& broker, const io::End& end);
  void start_later(Broker& broker);
  void settle_in(Broker& broker);
  void move(Broker& broker);  // while it does not run
  void tell_slices();         // what the Pods are now is in them after a while
  void write_slices();
  void keep_hanging(Broker& broker);
  void restart(Program& program);
  void apply_cuts();
  void mend_cuts();

  Stage& stage_;
  SimDisk& programs_disk_;
  std::unique_ptr<ApiServer> api_;  // null without Kubernetes
  std::unique_ptr<WebServer> stranger_;
  Random draws_;
  bool names_silent_ = false;
  std::vector<std::unique_ptr<NameServer>> name_servers_;  // one for each start of a proxy
  std::vector<std::unique_ptr<Wiretap>> wiretaps_;         // likewise
  discovery::Endpoints further_brokers_;
  std::vector<Broker> brokers_;
  std::vector<Program> discoveries_, proxies_;
  std::set<std::string> kept_down_;
  std::set<std::pair<std::string, std::string>> cuts_;
  Instant disturbed_at_{};
};

}  // namespace rq::sim::cluster
