// What a kubelet tells of a Pod.
#include <fmt/format.h>

#include "sim/kube/nodes/pod_life.h"

namespace rq::sim {

namespace json = boost::json;
using kube::Json;

bool PodLife::ready() const {
  return stage_ == Stage::running && !written_ && process_->running() && (!asks_ready_ || node_.prober.well(probes_));
}

Json PodLife::container_status(const Json& container) const {
  const std::string image(kube::text_at(container, {"image"}));
  const auto finished = [&](const Exit& exit) {
    json::object out{{"exitCode", exit.code},
                     {"reason", exit.code == 0 ? "Completed" : "Error"},
                     {"startedAt", time_text(exit.began)},
                     {"finishedAt", time_text(exit.at)}};
    if (!exit.message.empty()) out["message"] = exit.message;
    return json::object{{"terminated", std::move(out)}};
  };
  json::object state;
  if (stage_ == Stage::running) {
    state["running"] = {{"startedAt", time_text(started_wall_)}};
  } else if (stage_ == Stage::ended && last_) {
    state = finished(*last_);
  } else {
    json::object waiting{{"reason", reason_}};
    if (!message_.empty()) waiting["message"] = message_;
    state["waiting"] = std::move(waiting);
  }
  const bool has_image = node_.images.contains(image);
  json::object out{{"name", *kube::find(container, {"name"})},
                   {"image", image},
                   {"imageID", has_image ? Images::id_of(image) : ""},
                   {"ready", ready()},
                   {"started", stage_ == Stage::running},
                   {"restartCount", restarts_},
                   {"state", std::move(state)},
                   {"lastState", json::object()}};
  if (last_ && stage_ != Stage::ended) out["lastState"] = finished(*last_);
  return out;
}

void PodLife::tell(Objects& objects, const Json& pod, Now now) {
  std::string state = fmt::format("{} {} {} {} {} {} {} {} {}", kube::version_of(pod), static_cast<int>(stage_), ready(),
                                  restarts_, started_.ns, last_ ? last_->at.ns : 0, node_.images.size(), reason_, message_);
  if (process_ != nullptr) state += process_->process().name();
  if (state == told_) return;
  told_ = std::move(state);
  const Json* before = kube::find(pod, {"status"});
  Json status = before == nullptr ? Json(json::object()) : *before;
  json::object& all = status.get_object();
  const bool began = stage_ == Stage::running || last_;
  const bool over = stage_ == Stage::ended && !is_going(pod) && last_ && !has_sidecar(pod);
  all["phase"] = over ? (last_->code == 0 ? "Succeeded" : "Failed") : began ? "Running" : "Pending";
  set_default(all, "startTime", Json(time_text(now.wall)));
  all["hostIP"] = node_.prober.process().ip();
  if (process_ != nullptr) {
    all["podIP"] = process_->process().ip();
    all["podIPs"] = json::array{json::object{{"ip", process_->process().ip()}}};
  }
  const Json& container = main_container(pod);
  const std::string_view reason = ready() ? "" : over && last_->code == 0 ? "PodCompleted" : "ContainersNotReady";
  const std::string message =
      ready() || over ? "" : fmt::format("containers with unready status: [{}]", kube::text_at(container, {"name"}));
  set_condition(status, "PodScheduled", "True", "", "", now.wall);
  set_condition(status, "Initialized", "True", "", "", now.wall);
  set_condition(status, "ContainersReady", ready() ? "True" : "False", reason, message, now.wall);
  set_condition(status, "Ready", ready() ? "True" : "False", reason, message, now.wall);
  json::array& statuses = all["containerStatuses"].emplace_array();
  if (has_sidecar(pod))
    statuses.push_back({{"name", view(Admission::kSidecar)}, {"ready", true}, {"state", {{"running", json::object()}}}});
  statuses.push_back(container_status(container));
  if (before == nullptr || status != *before) objects.set_status(pod, std::move(status));
}

}  // namespace rq::sim
