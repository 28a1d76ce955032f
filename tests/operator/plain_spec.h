// Most tests are about something other than the defaults, and want Brokers that need neither discovery nor a journal.
#pragma once

#include "core/kube/json.h"

namespace rq::op {

// A test that wants the default of one of these fields sets it to null.
inline kube::Json plain_spec(kube::Json spec) {
  boost::json::object& fields = spec.as_object();
  fields.emplace("storageClassName", "local-path");
  fields.emplace("storageFeatureLevel", 1);
  fields.emplace("followOwners", false);
  return spec;
}

}  // namespace rq::op
