// The EndpointSlices of each Service with a selector: the addresses of its Pods, 100 in a slice.
#include <fmt/format.h>

#include <algorithm>

#include "sim/kube/controllers/pods.h"
#include "sim/kube/controllers/workloads.h"

namespace rq::sim {
namespace {

namespace json = boost::json;
using kube::Json;

constexpr std::size_t kSliceSize = 100;
constexpr std::string_view kService = "kubernetes.io/service-name", kMaker = "endpointslice.kubernetes.io/managed-by";

// A port of the Service as number: named ones are looked up in a Pod.
Json port_of(const Json& port, const std::vector<Object>& pods) {
  const Json* target = kube::find(port, {"targetPort"});
  Json number = *target;
  if (target->is_string()) {
    number = nullptr;
    for (const Object& pod : pods)
      for (const Json& container : kube::list_at(*pod, {"spec", "containers"}))
        for (const Json& own : kube::list_at(container, {"ports"}))
          if (own.get_object().contains("name") && own.get_object().at("name") == *target)
            number = own.get_object().at("containerPort");
  }
  return {{"name", view(kube::text_at(port, {"name"}))}, {"port", number}, {"protocol", *kube::find(port, {"protocol"})}};
}

Json endpoint_of(const Json& pod, const Json& service) {
  const bool serving = is_ready(pod), going = is_going(pod);
  const bool ready = kube::flag_at(service, {"spec", "publishNotReadyAddresses"}) || (serving && !going);
  json::object out{{"addresses", json::array{*kube::find(pod, {"status", "podIP"})}},
                   {"conditions", {{"ready", ready}, {"serving", serving}, {"terminating", going}}},
                   {"nodeName", *kube::find(pod, {"spec", "nodeName"})},
                   {"targetRef",
                    {{"kind", "Pod"},
                     {"name", view(kube::name_of(pod))},
                     {"namespace", view(kube::text_at(pod, {"metadata", "namespace"}))},
                     {"uid", view(kube::uid_of(pod))}}}};
  const Json* host = kube::find(pod, {"spec", "hostname"});
  if (host != nullptr && kube::text_at(pod, {"spec", "subdomain"}) == kube::name_of(service)) out["hostname"] = *host;
  return out;
}

class Endpoints final : public Controller {
 public:
  explicit Endpoints(Store& store) : Controller(store, "kube-controller-manager") {}
  bool minds(std::string_view kind) const override { return kind == "Service" || kind == "Pod" || kind == "EndpointSlice"; }

 private:
  Instant look(Now) override {
    for (const Object& service : objects_.all("Service")) {
      const Json* selector = kube::find(*service, {"spec", "selector"});
      if (selector == nullptr || is_going(*service)) continue;
      const std::string_view home = kube::text_at(*service, {"metadata", "namespace"});
      std::vector<Object> pods = objects_.all("Pod", home);
      std::erase_if(pods, [&](const Object& pod) {
        return !has_labels(*pod, selector) || has_ended(*pod) || kube::text_at(*pod, {"status", "podIP"}).empty();
      });
      json::array ports;
      for (const Json& port : kube::list_at(*service, {"spec", "ports"})) ports.push_back(port_of(port, pods));
      const std::size_t slices = std::max<std::size_t>(1, (pods.size() + kSliceSize - 1) / kSliceSize);
      for (std::size_t i = 0; i < slices; ++i) {
        json::array list;
        for (std::size_t at = i * kSliceSize; at < std::min(pods.size(), (i + 1) * kSliceSize); ++at)
          list.push_back(endpoint_of(*pods[at], *service));
        write(*service, slice_name(*service, i), ports, std::move(list));
      }
      for (std::size_t i = slices; const Object old = objects_.find("EndpointSlice", home, slice_name(*service, i)); ++i)
        objects_.remove(*old);
    }
    return Instant::never();
  }

  static std::string slice_name(const Json& service, std::size_t number) {
    return fmt::format("{}-{}", kube::name_of(service), hash_text({view(kube::uid_of(service)), number}).substr(0, 5));
  }

  void write(const Json& service, const std::string& name, const json::array& ports, json::array list) {
    const std::string_view home = kube::text_at(service, {"metadata", "namespace"});
    json::object labels;  // A slice has the labels of its Service.
    if (const Json* own = kube::find(service, {"metadata", "labels"})) labels = own->get_object();
    labels[view(kService)] = view(kube::name_of(service));
    labels[view(kMaker)] = "endpointslice-controller.k8s.io";
    if (const Object live = objects_.find("EndpointSlice", home, name)) {
      if (const json::object& had = live->at("metadata").at("labels").get_object(); had != labels) {
        for (const auto& label : had) labels.emplace(label.key(), nullptr);
        objects_.merge(
            *live, {{"metadata", json::object{{"labels", std::move(labels)}}}, {"endpoints", std::move(list)}, {"ports", ports}});
        return;
      }
      if (live->get_object().at("endpoints") != Json(list) || live->get_object().at("ports") != Json(ports))
        objects_.merge(*live, {{"endpoints", std::move(list)}, {"ports", ports}});
      return;
    }
    json::object metadata{
        {"name", name}, {"labels", std::move(labels)}, {"ownerReferences", json::array{owner_reference(service)}}};
    objects_.create(
        "EndpointSlice", home,
        {{"metadata", std::move(metadata)}, {"addressType", "IPv4"}, {"endpoints", std::move(list)}, {"ports", ports}});
  }
};

}  // namespace

std::unique_ptr<Controller> endpoints(Store& store) { return std::make_unique<Endpoints>(store); }

}  // namespace rq::sim
