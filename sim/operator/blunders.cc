#include "sim/operator/blunders.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/operator/cache.h"
#include "core/operator/objects/names.h"
#include "sim/operator/events.h"

namespace rq::sim::ops {

namespace {

namespace json = boost::json;

void add_secret(Site& site, const char* name, json::object tokens) {
  const json::object secret{{"metadata", json::object{{"name", name}}}, {"stringData", std::move(tokens)}};
  const Outcome made = site.k8s().store().create({&kind_named("Secret"), "default", ""}, secret, site.as_user());
  RQ_CHECK(made.status == 201);
}

// It has the probe's name and no owner, mostly its labels too, and goes after a while.
bool supplant_probe(Site& site, Random& draws) {
  Store& store = site.k8s().store();
  std::vector<Object> probes = store.all(kind_named("Pod"));
  std::erase_if(probes, [](const Object& pod) {
    return kube::text_at(*pod, {"metadata", "labels", op::kComponentLabel}) != op::kProbe;
  });
  if (probes.empty()) return false;
  const kube::Json& probe = *probes[draws.below(probes.size())];
  const Place place{&kind_named("Pod"), "default", std::string(kube::name_of(probe))};
  json::object metadata{{"name", place.name}};
  if (draws.chance(768)) metadata["labels"] = probe.at("metadata").at("labels");
  store.remove(place, json::object{{"gracePeriodSeconds", 0}}, site.as_user());
  const Outcome made = store.create({place.kind, "default", ""},
                                    json::object{{"metadata", std::move(metadata)}, {"spec", probe.at("spec")}}, site.as_user());
  RQ_CHECK(made.status == 201);
  site.world().at(static_cast<std::int64_t>(1 + draws.below(30)) * kSecond,
                  [&site, place, uid = std::string(kube::uid_of(made.body))] {
                    site.k8s().store().remove(place, kube::deletion({.uid = uid}), site.as_user());
                  });
  return true;
}

bool unlabel_child(Site& site, Random& draws) {
  const auto children = op::children_of(kQueueName);
  const auto& [resource, name] = children[1 + draws.below(children.size() - 1)];  // not the StatefulSet
  Store& store = site.k8s().store();
  const std::uint64_t before = store.version();
  const json::object labels{{std::string(op::kManagedByLabel), nullptr}};
  store.merge({find_kind(resource.group, resource.version, resource.plural), "default", name},
              json::object{{"metadata", json::object{{"labels", labels}}}}, site.as_user());
  return store.version() != before;
}

}  // namespace

void prepare_blunders(Site& site) {
  site.k8s().images().add("rq:level1", {.capabilities = json::object{{"maximum_writer_feature_level", 1}}});
  site.k8s().images().add("rq:format6", {.capabilities = json::object{{"data_format", 6}}});
  add_secret(site, "good", {{"admin-token", "a1"}, {"registry-token", "r1"}, {"console-token", "c1"}});
  add_secret(site, "twins", {{"admin-token", "a2"}, {"registry-token", "r2"}, {"console-token", "a2\n"}});
  add_secret(site, "blank", {{"admin-token", "a3"}, {"registry-token", " "}, {"console-token", "c3"}});
  add_secret(site, "short", {{"admin-token", "a4"}, {"registry-token", "r4"}});
}

bool blunder(Site& site, Random& draws) {
  constexpr std::string_view kBadSecrets[] = {"twins", "blank", "short", "absent"};
  switch (draws.below(10)) {
    case 0:
      return site.patch(fmt::format(R"({{"registrySecretName":"{}"}})", kBadSecrets[draws.below(4)]));
    case 1:
      return site.patch(R"({"registrySecretName":"good"})");
    case 2:
    case 3:
      return site.patch(R"({"registrySecretName":null})");
    case 4:
      return site.patch(draws.chance(512) ? R"({"image":"rq:level1"})" : R"({"image":"rq:format6"})");
    case 5:
      return draws.chance(256) ? site.patch(R"({"storageSize":"10Gi"})") : ask_for_size(site);
    case 6:
      return site.patch(fmt::format(R"({{"maxMessageBytes":{}}})", (1 + draws.below(2)) << 20));
    case 7:
      return unlabel_child(site, draws);
    default:
      return supplant_probe(site, draws);
  }
}

}  // namespace rq::sim::ops
