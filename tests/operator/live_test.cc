#include "core/operator/objects/live.h"

#include <gtest/gtest.h>

#include <boost/json/parse.hpp>

namespace rq::op {
namespace {

using kube::Json;

Json parsed(const char* text) { return boost::json::parse(text); }

TEST(Live, what_a_server_adds_is_no_reason_to_write) {
  const Json wanted = parsed(R"({"apiVersion":"v1","kind":"Service","metadata":{"name":"a","labels":{"x":"y"}},
      "spec":{"ports":[{"name":"tcp","port":1}],"selector":{},"flag":false,"cpu":"1000m"}})");
  const Json live = parsed(R"({"metadata":{"name":"a","uid":"u","labels":{"x":"y","z":"w"}},
      "spec":{"clusterIP":"10.0.0.1","ports":[{"name":"other","port":2},{"name":"tcp","port":1,"protocol":"TCP"}],"cpu":"1"},"status":{}})");
  EXPECT_FALSE(needs_apply(&live, wanted.as_object()));
}

TEST(Live, every_other_difference_is_one) {
  const Json wanted = parsed(R"({"spec":{"a":1,"list":["x","y"],"ports":[{"name":"tcp","port":1}]}})");
  for (const char* live : {R"({"spec":{"a":2,"list":["x","y"],"ports":[{"name":"tcp","port":1}]}})",
                           R"({"spec":{"a":1,"list":["x"],"ports":[{"name":"tcp","port":1}]}})",
                           R"({"spec":{"a":1,"list":["x","y"],"ports":[{"name":"tcp","port":2}]}})",
                           R"({"spec":{"a":1,"list":["x","y"],"ports":[]}})", R"({})"}) {
    const Json there = parsed(live);
    EXPECT_TRUE(needs_apply(&there, wanted.as_object())) << live;
  }
  EXPECT_TRUE(needs_apply(nullptr, wanted.as_object()));
}

TEST(Live, what_is_no_longer_wanted_shows_in_the_signature) {
  Object one{{"metadata", Object{{"name", "a"}}}, {"spec", Object{{"a", 1}, {"b", 2}}}};
  Object other{{"metadata", Object{{"name", "a"}}}, {"spec", Object{{"a", 1}}}};
  sign(one);
  sign(other);
  const Json live = one;
  EXPECT_FALSE(needs_apply(&live, one));
  EXPECT_TRUE(needs_apply(&live, other));
}

}  // namespace
}  // namespace rq::op
