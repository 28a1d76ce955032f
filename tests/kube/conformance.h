// The suite that holds the simulated API server to a real one: each of its tests runs against both.
#pragma once

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <boost/json/parse.hpp>
#include <cstdlib>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "tests/kube/cluster.h"

namespace rq::kube::test {

using What = Event::What;
using Kind = Failure::Kind;

inline constexpr Resource kNamespaces{"", "v1", "namespaces"}, kPods{"", "v1", "pods"},
    kStatefulSets{"apps", "v1", "statefulsets"};

inline Json json(std::string_view text) { return boost::json::parse({text.data(), text.size()}); }

class Conformance : public testing::TestWithParam<const char*> {
 protected:
  void SetUp() override {
    cluster_ = std::string_view(GetParam()) == "sim" ? make_sim_cluster() : make_real_cluster();
    ASSERT_NE(cluster_, nullptr);
    const Event made =
        ask({.verb = Verb::create, .resource = kNamespaces, .body = json(R"({"metadata":{"generateName":"suite-"}})")});
    ASSERT_EQ(made.what, What::done) << made.failure.text();
    home_ = name_of(made.object);
  }

  Event ask(Request request) { return cluster_->asker().ask(std::move(request)); }
  Request to(Verb verb, std::string_view name, std::string_view body = "", Resource resource = kConfigMaps) {
    Request out{.verb = verb, .resource = resource, .name_space = home_, .name = std::string(name)};
    if (!body.empty()) out.body = json(body);
    return out;
  }
  Json done(Request request) {
    Event event = ask(std::move(request));
    EXPECT_EQ(event.what, What::done) << event.failure.text();
    return std::move(event.object);
  }
  Kind fails(Request request) {
    const Event event = ask(std::move(request));
    EXPECT_EQ(event.what, What::failed);
    return event.failure.kind;
  }
  Json create(std::string_view body, Resource resource = kConfigMaps) { return done(to(Verb::create, "", body, resource)); }
  Json get(std::string_view name, Resource resource = kConfigMaps) { return done(to(Verb::get, name, "", resource)); }
  Json apply(std::string_view manager, std::string_view name, std::string_view body, Resource resource = kConfigMaps) {
    Request request = to(Verb::apply, name, body, resource);
    request.manager = manager;
    return done(std::move(request));
  }
  static std::string names(const auto& items) {
    std::string out;
    for (const Json& item : items) out.append(out.empty() ? "" : " ").append(name_of(item));
    return out;
  }

  static std::string members(const boost::json::array& list) {  // by their own names
    std::string out;
    for (const Json& element : list) out.append(out.empty() ? "" : " ").append(text_at(element, {"name"}));
    return out;
  }

  std::unique_ptr<Cluster> cluster_;
  std::string home_;
};

// The real one where there is one.
inline std::vector<const char*> servers() {
  return std::getenv("RQ_KUBECONFIG") == nullptr ? std::vector{"sim"} : std::vector{"sim", "real"};
}
inline std::string server_name(const testing::TestParamInfo<const char*>& param) { return param.param; }

}  // namespace rq::kube::test
