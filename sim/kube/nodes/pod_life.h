// One Pod on its node: volumes, image, process, probes, restarts, and the end.
//
//   mounting -> pulling -> running <-> backing_off
//                             '-> ended (by its restartPolicy)
//   and from anywhere, once it is to be deleted: SIGTERM, its grace, SIGKILL, and the object goes
//
// Of several containers only the first runs. Not modelled: init containers, startup probes, exec and TCP probes (always well),
// hooks.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/random.h"
#include "sim/kube/controllers/pods.h"
#include "sim/kube/nodes/machines.h"
#include "sim/kube/nodes/prober.h"

namespace rq::sim {

// What the Pods of one node share.
struct NodeParts {
  Machines& machines;
  std::string name;
  Prober& prober;
  Random random;
  std::map<std::string, Image, std::less<>> images{};  // that it pulled
  std::function<void()> wake{};                        // something happened to a Pod
};

class PodLife {
 public:
  explicit PodLife(NodeParts& node) : node_(node) {}
  ~PodLife() { quit(); }
  PodLife(const PodLife&) = delete;

  // Returns when to look again.
  Instant work(Objects& objects, const kube::Json& pod, Now now);
  // The machine went off. It begins anew with the next work(): with another address, and one more restart.
  void lose_power(WallTime now);

  ProgramProcess* process() const { return process_; }  // null before it has an address

 private:
  enum class Stage : std::uint8_t { mounting, pulling, running, backing_off, ended };
  struct Exit {
    std::int64_t code = 0;
    std::string message;
    WallTime began, at;
  };

  bool mount(const Objects& objects, const kube::Json& pod, Now now);
  void make_process(const kube::Json& pod);
  void refresh(const Objects& objects, const kube::Json& pod, Now now);
  void write(std::map<std::string, std::string> files);
  bool pull(const kube::Json& pod, Now now);
  void start(const Objects& objects, const kube::Json& pod, Now now);
  void begin_probes(const kube::Json& pod);
  void end_probes();
  void watch(const kube::Json& pod, Now now);
  void on_exit(const kube::Json& pod, Now now, std::int64_t code, std::string message);
  bool stop(std::int64_t grace_seconds, Now now);  // true: nothing runs any more
  void quit();

  // pod_status.cc
  void tell(Objects& objects, const kube::Json& pod, Now now);
  kube::Json container_status(const kube::Json& container) const;
  bool ready() const;

  void wait(std::string_view reason, std::string message = {}) { reason_ = reason, message_ = std::move(message); }
  void look_again(Instant at) { again_ = std::min(again_, at); }
  Instant later(Now now, std::int64_t max_ns) {
    return now.mono + static_cast<std::int64_t>(node_.random.below(static_cast<std::uint64_t>(max_ns) + 1));
  }

  NodeParts& node_;
  Stage stage_ = Stage::mounting;
  std::string reason_ = "ContainerCreating", message_;  // why it waits
  Instant again_{};

  SimDisk* disk_ = nullptr;
  std::string volume_;                        // that it has attached
  std::map<std::string, std::string> files_;  // of Secrets and ConfigMaps, as they are now
  std::optional<Instant> refresh_at_;
  std::vector<Object> sources_;  // all Secrets and ConfigMaps when the files were last compared with them
  std::string told_;             // summarises the Pod's version and state when its status was last found to be current

  Container container_;
  ProgramProcess* process_ = nullptr;
  std::optional<io::End> ended_;    // it ended by itself
  std::optional<Written> written_;  // there is no process, only this
  bool pulling_ = false;
  Instant retry_at_{};  // to pull or to start; the end of what only writes
  std::int64_t backoff_ns_ = 0;

  std::uint64_t probes_ = 0;  // the key of the readiness probe; the next one is that of the other
  bool asks_ready_ = false, asks_alive_ = false;
  std::optional<Instant> stopping_since_;

  Instant started_{};
  WallTime started_wall_{};
  std::int64_t restarts_ = 0;
  std::optional<Exit> last_;
};

}  // namespace rq::sim
