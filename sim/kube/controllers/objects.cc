#include "sim/kube/controllers/objects.h"

#include "core/base/check.h"

namespace rq::sim {

using kube::Json;

Place place_of(const Json& object) {
  return {&kind_named(kube::text_at(object, {"kind"})), std::string(kube::text_at(object, {"metadata", "namespace"})),
          std::string(kube::name_of(object))};
}

std::vector<Object> Objects::all(std::string_view kind, std::string_view name_space) const {
  return store_.all(kind_named(kind), name_space);
}

Object Objects::find(std::string_view kind, std::string_view name_space, std::string_view name) const {
  return store_.find({&kind_named(kind), std::string(name_space), std::string(name)});
}

Outcome Objects::create(std::string_view kind, std::string_view name_space, Json object) {
  return store_.create({&kind_named(kind), std::string(name_space), ""}, std::move(object), write());
}

void Objects::merge(const Json& from, const Json& patch, std::string_view subresource) {
  const Place place = place_of(from);
  const Object live = store_.find(place);
  if (live == nullptr || kube::uid_of(*live) != kube::uid_of(from)) return;
  const Outcome outcome = store_.merge(place, patch, write(subresource));
  RQ_CHECK(outcome.status < 300);
}

void Objects::set_status(const Json& from, Json status) {
  const Place place = place_of(from);
  const Object live = store_.find(place);
  if (live == nullptr || kube::uid_of(*live) != kube::uid_of(from)) return;
  if (const Json* was = kube::find(*live, {"status"}); was != nullptr && *was == status) return;
  Json next = *live;
  next.get_object()["status"] = std::move(status);
  const Outcome outcome = store_.replace(place, std::move(next), write("status"));
  RQ_CHECK(outcome.status < 300);
}

void Objects::remove(const Json& from, std::int64_t grace_seconds) {
  Json options{{"preconditions", {{"uid", view(kube::uid_of(from))}}}};
  if (grace_seconds >= 0) options.get_object()["gracePeriodSeconds"] = grace_seconds;
  store_.remove(place_of(from), options, write());
}

}  // namespace rq::sim
