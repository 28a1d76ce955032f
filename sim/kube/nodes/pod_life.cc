#include "sim/kube/nodes/pod_life.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "sim/kube/quantity.h"
#include "sim/kube/rights.h"

namespace rq::sim {
namespace {

namespace json = boost::json;
using kube::Json;

constexpr std::int64_t kBackoffMin = 10 * kSecond, kBackoffMax = 300 * kSecond;

const Json& container_of(const Json& pod) { return main_container(pod); }

// Where the container sees the claim; what lies elsewhere on its disk is not the claim's.
std::string folder_of(const Json& pod, std::string_view volume) {
  for (const Json& mount : kube::list_at(container_of(pod), {"volumeMounts"}))
    if (kube::text_at(mount, {"name"}) == volume) return std::string(kube::text_at(mount, {"mountPath"})) + "/";
  return "/";
}

std::uint16_t port_of(const Json& container, const Json& probe) {
  const Json* port = kube::find(probe, {"httpGet", "port"});
  if (port != nullptr && port->is_string())
    for (const Json& own : kube::list_at(container, {"ports"}))
      if (kube::text_at(own, {"name"}) == kube::text_at(probe, {"httpGet", "port"})) port = kube::find(own, {"containerPort"});
  return port != nullptr && port->is_int64() ? static_cast<std::uint16_t>(port->get_int64()) : 0;
}

}  // namespace

Instant PodLife::work(Objects& objects, const Json& pod, Now now) {
  again_ = Instant::never();
  if (is_going(pod)) {
    if (stop(kube::number_at(pod, {"metadata", "deletionGracePeriodSeconds"}).value_or(30), now)) {
      quit();
      tell(objects, pod, now);
      objects.remove(pod, 0);
      return again_;
    }
  } else {
    if (stage_ == Stage::mounting) {
      if (mount(objects, pod, now)) stage_ = Stage::pulling;
      look_again(now.mono + kSecond);
    } else if (stage_ == Stage::pulling) {
      if (pull(pod, now)) start(objects, pod, now);
    } else if (stage_ == Stage::backing_off) {
      if (now.mono >= retry_at_) start(objects, pod, now);
      look_again(retry_at_);
    }
    if (stage_ == Stage::running) watch(pod, now);
    if (stage_ != Stage::mounting) refresh(objects, pod, now);
  }
  tell(objects, pod, now);
  return again_;
}

// ---- volumes

bool PodLife::mount(const Objects& objects, const Json& pod, Now now) {
  std::string missing, folder = "/";
  auto files = mounted_files(objects, pod, missing);
  if (!missing.empty()) return false;
  for (const Json& volume : kube::list_at(pod, {"spec", "volumes"})) {
    const std::string_view name = kube::text_at(volume, {"persistentVolumeClaim", "claimName"});
    if (name.empty()) continue;
    const Object claim = objects.find("PersistentVolumeClaim", kube::text_at(pod, {"metadata", "namespace"}), name);
    if (claim == nullptr || kube::text_at(*claim, {"status", "phase"}) != "Bound") return false;
    const std::string_view bound = kube::text_at(*claim, {"spec", "volumeName"});
    if (volume_.empty() && !node_.machines.volumes.attach(bound, node_.name)) return false;
    volume_ = bound;
    disk_ = &node_.machines.volumes.disk(bound);
    folder = folder_of(pod, kube::text_at(volume, {"name"}));
  }
  if (disk_ == nullptr) disk_ = &node_.machines.world.make_disk(kube::uid_of(pod));
  for (const std::string& path : disk_->files())
    if (folder != "/" && !path.starts_with(folder)) disk_->remove(path);
  files_.clear();
  write(std::move(files));
  make_process(pod);
  retry_at_ = now.mono;
  return true;
}

void PodLife::make_process(const Json& pod) {
  Machines& all = node_.machines;
  const std::string name = fmt::format("{}.{}", kube::name_of(pod), ++all.made);
  all.processes.push_back(std::make_unique<ProgramProcess>(all.world, name, *disk_, [this](io::Host& host, io::Turn& turn) {
    return node_.machines.programs.make(container_, host, turn);
  }));
  process_ = all.processes.back().get();
  process_->on_end = [this](const io::End& end) {
    ended_ = end;
    node_.wake();
  };
  all.names[process_->process().ip()] = name;
}

void PodLife::write(std::map<std::string, std::string> files) {
  for (const auto& [path, text] : files_)
    if (!files.contains(path)) disk_->remove(path);
  for (const auto& [path, text] : files)
    if (const auto old = files_.find(path); old == files_.end() || old->second != text) disk_->put(path, text);
  files_ = std::move(files);
}

// A running Pod gets the new text of a file after a while, and its disk the new size of the claim.
void PodLife::refresh(const Objects& objects, const Json& pod, Now now) {
  for (const Json& volume : kube::list_at(pod, {"spec", "volumes"})) {
    const Object claim = objects.find("PersistentVolumeClaim", kube::text_at(pod, {"metadata", "namespace"}),
                                      kube::text_at(volume, {"persistentVolumeClaim", "claimName"}));
    if (claim != nullptr)
      disk_->capacity = std::max<std::uint64_t>(1, bytes_of(kube::text_at(*claim, {"status", "capacity", "storage"})));
  }
  std::vector<Object> sources = objects.all("Secret");
  std::ranges::move(objects.all("ConfigMap"), std::back_inserter(sources));
  if (std::exchange(sources_, sources) == sources && !refresh_at_) return;
  std::string missing;
  auto files = mounted_files(objects, pod, missing);
  if (!missing.empty() || files == files_) return refresh_at_.reset();
  if (!refresh_at_) refresh_at_ = later(now, node_.machines.secret_lag_ns);
  if (now.mono < *refresh_at_) return look_again(*refresh_at_);
  refresh_at_.reset();
  write(std::move(files));
}

// ---- the image

bool PodLife::pull(const Json& pod, Now now) {
  const std::string name(kube::text_at(container_of(pod), {"image"}));
  const std::string_view policy = kube::text_at(container_of(pod), {"imagePullPolicy"});
  if (!Images::is_name(name)) {
    wait("InvalidImageName", fmt::format("Failed to apply default image tag \"{}\": couldn't parse image name", name));
    return false;
  }
  const auto own = node_.images.find(name);
  if (own != node_.images.end() && policy != "Always") return true;
  if (now.mono < retry_at_) {
    if (backoff_ns_ > 0) wait("ImagePullBackOff", fmt::format("Back-off pulling image \"{}\"", name));
    look_again(retry_at_);
    return false;
  }
  const Image* found = node_.machines.images.find(name);
  if (found == nullptr && policy == "Never") {
    wait("ErrImageNeverPull", fmt::format("Container image \"{}\" is not present with pull policy of Never", name));
    look_again(now.mono + kBackoffMin);
    return false;
  }
  if (found == nullptr) {
    wait("ErrImagePull", fmt::format("failed to pull and unpack image \"{}\": not found", name));
    backoff_ns_ = std::clamp(2 * backoff_ns_, kBackoffMin, kBackoffMax);
    retry_at_ = now.mono + backoff_ns_;
    look_again(now.mono + kSecond);
    return false;
  }
  backoff_ns_ = 0;
  if (!pulling_ && policy != "Never") {
    pulling_ = true;
    wait("ContainerCreating");
    retry_at_ = later(now, node_.machines.pull_ns);
    look_again(retry_at_);
    return false;
  }
  pulling_ = false;
  node_.images.insert_or_assign(name, *found);
  return true;
}

// ---- the process

void PodLife::start(const Objects& objects, const Json& pod, Now now) {
  std::string missing;
  container_ = read_container(objects, pod, missing);
  if (!missing.empty()) {
    stage_ = Stage::pulling;
    wait("CreateContainerConfigError", missing);
    return look_again(now.mono + 2 * kSecond);
  }
  container_.image = node_.images.find(kube::text_at(container_of(pod), {"image"}))->second;
  container_.disk = disk_;
  container_.api = node_.machines.api;
  container_.api.name_space = kube::text_at(pod, {"metadata", "namespace"});
  const std::string_view account = kube::text_at(pod, {"spec", "serviceAccountName"});
  container_.api.token = fmt::format("{}{}:{}", kAccountPrefix, container_.api.name_space, account.empty() ? "default" : account);
  if (last_) ++restarts_;
  stage_ = Stage::running;
  started_ = now.mono;
  started_wall_ = now.wall;
  ended_.reset();
  stopping_since_.reset();
  written_ = write_and_end(container_);
  if (written_) {
    retry_at_ = later(now, kSecond);
    return;
  }
  if (node_.machines.on_start) node_.machines.on_start(kube::name_of(pod), *process_);
  process_->boot();
  begin_probes(pod);
}

void PodLife::begin_probes(const Json& pod) {
  const Json& container = container_of(pod);
  probes_ = node_.machines.made += 2;
  for (const bool readiness : {true, false}) {
    const Json* said = kube::find(container, {readiness ? "readinessProbe" : "livenessProbe"});
    const bool asks = said != nullptr && kube::find(*said, {"httpGet"}) != nullptr;
    (readiness ? asks_ready_ : asks_alive_) = asks;
    if (!asks) continue;
    const auto number = [&](std::string_view name) { return kube::number_at(*said, {name}).value_or(0); };
    node_.prober.begin(readiness ? probes_ : probes_ + 1,
                       {.address = fmt::format("{}:{}", process_->process().ip(), port_of(container, *said)),
                        .path = std::string(kube::text_at(*said, {"httpGet", "path"})),
                        .first_ns = number("initialDelaySeconds") * kSecond,
                        .period_ns = number("periodSeconds") * kSecond,
                        .timeout_ns = number("timeoutSeconds") * kSecond,
                        .failures_max = number("failureThreshold"),
                        .successes_min = number("successThreshold")},
                       !readiness);
  }
}

void PodLife::end_probes() {
  if (asks_ready_) node_.prober.end(probes_);
  if (asks_alive_) node_.prober.end(probes_ + 1);
  asks_ready_ = asks_alive_ = false;
}

void PodLife::watch(const Json& pod, Now now) {
  if (written_) return now.mono < retry_at_ ? look_again(retry_at_) : on_exit(pod, now, written_->status, written_->message);
  // A program's reason is the end of its log.
  const bool shows_log = kube::text_at(main_container(pod), {"terminationMessagePolicy"}) == "FallbackToLogsOnError";
  if (ended_) return on_exit(pod, now, ended_->status, shows_log && ended_->status != 0 ? "Error: " + ended_->reason + "\n" : "");
  const bool alive = !asks_alive_ || node_.prober.well(probes_ + 1);
  if (alive && !stopping_since_) return;
  const std::int64_t grace = kube::number_at(pod, {"spec", "terminationGracePeriodSeconds"}).value_or(30);
  if (stop(grace, now)) on_exit(pod, now, 137, "");
}

void PodLife::on_exit(const Json& pod, Now now, std::int64_t code, std::string message) {
  end_probes();
  last_ = {code, std::move(message), started_wall_, now.wall};
  const std::string_view policy = kube::text_at(pod, {"spec", "restartPolicy"});
  if (policy == "Never" || (policy == "OnFailure" && code == 0)) {
    stage_ = Stage::ended;
    return;
  }
  // The first restart comes at once; who ran for long has a first one again.
  if (now.mono - started_ > 2 * kBackoffMax) backoff_ns_ = 0;
  stage_ = Stage::backing_off;
  retry_at_ = now.mono + backoff_ns_;
  wait("CrashLoopBackOff", fmt::format("back-off {}s restarting failed container", backoff_ns_ / kSecond));
  backoff_ns_ = std::clamp(2 * backoff_ns_, kBackoffMin, kBackoffMax);
  look_again(retry_at_);
}

bool PodLife::stop(std::int64_t grace_seconds, Now now) {
  if (process_ == nullptr || !process_->running()) return true;
  if (!stopping_since_) {
    stopping_since_ = now.mono;
    process_->request_stop();
  }
  const Instant limit = *stopping_since_ + grace_seconds * kSecond;
  if (now.mono < limit) {
    look_again(limit);
    return false;
  }
  process_->kill();
  return true;
}

void PodLife::quit() {
  end_probes();
  if (process_ != nullptr) {
    process_->kill();
    process_->on_end = nullptr;
  }
  if (!volume_.empty()) node_.machines.volumes.detach(volume_);
  volume_.clear();
  if (stage_ == Stage::running && !last_) last_ = {137, "", started_wall_, started_wall_};
  stage_ = Stage::ended;
}

void PodLife::lose_power(WallTime now) {
  if (process_ == nullptr || stage_ == Stage::ended) return;
  asks_ready_ = asks_alive_ = false;  // the prober is gone, too
  process_->kill();
  process_->on_end = nullptr;
  disk_->power_loss();
  if (stage_ == Stage::running) last_ = {255, "", started_wall_, now};
  stage_ = Stage::mounting;
  wait("ContainerCreating");
}

}  // namespace rq::sim
