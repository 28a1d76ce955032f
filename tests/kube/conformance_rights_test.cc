// Who may do what: Roles, bindings, and what nobody may give away.
#include "tests/kube/conformance.h"

namespace rq::kube::test {
namespace {

constexpr Resource kAccounts{"", "v1", "serviceaccounts"};
constexpr Resource kRoles{"rbac.authorization.k8s.io", "v1", "roles"},
    kBindings{"rbac.authorization.k8s.io", "v1", "rolebindings"};

class RightsConformance : public Conformance {
 protected:
  void SetUp() override {
    Conformance::SetUp();
    create(R"({"metadata":{"name":"worker"}})", kAccounts);
    worker_ = cluster_->asker_as("system:serviceaccount:" + home_ + ":worker");
  }
  void grant(std::string_view name, std::string_view rules) {
    create(fmt::format(R"({{"metadata":{{"name":"{}"}},"rules":[{}]}})", name, rules), kRoles);
    create(fmt::format(
               R"({{"metadata":{{"name":"{0}"}},"roleRef":{{"apiGroup":"rbac.authorization.k8s.io","kind":"Role","name":"{0}"}},
                           "subjects":[{{"kind":"ServiceAccount","name":"worker"}}]}})",
               name),
           kBindings);
  }
  // 0: it was done.
  int worker(Request request) { return worker_->ask(std::move(request)).failure.status; }
  // Servers look at new Roles a moment later.
  bool comes_to(int status, const Request& request) {
    for (int i = 0; i < 1'000; ++i)
      if (worker(request) == status) return true;
    return false;
  }
  std::unique_ptr<Asker> worker_;
};
INSTANTIATE_TEST_SUITE_P(Servers, RightsConformance, testing::ValuesIn(servers()), server_name);

TEST_P(RightsConformance, AnAccountMayDoWhatItsRolesSayAndNothingElse) {
  create(R"({"metadata":{"name":"a"}})");
  EXPECT_EQ(worker(to(Verb::get, "a")), 403);
  grant("reader", R"({"apiGroups":[""],"resources":["configmaps"],"verbs":["get","patch"]})");
  EXPECT_TRUE(comes_to(0, to(Verb::get, "a")));
  EXPECT_EQ(worker(to(Verb::list, "")), 403);
  EXPECT_EQ(worker(to(Verb::merge, "a", R"({"data":{"k":"v"}})")), 0);
  EXPECT_EQ(worker(to(Verb::remove, "a")), 403);
  EXPECT_EQ(worker(to(Verb::get, "p", "", kPods)), 403);
  Request elsewhere = to(Verb::get, "a");
  elsewhere.name_space = "default";
  EXPECT_EQ(worker(elsewhere), 403);
}

TEST_P(RightsConformance, WhoAppliesWhatIsNotThereNeedsToCreateIt) {
  grant("writer", R"({"apiGroups":[""],"resources":["configmaps"],"verbs":["get","patch"]})");
  EXPECT_TRUE(comes_to(404, to(Verb::get, "a")));
  Request apply = to(Verb::apply, "a", R"({"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"a"}})");
  apply.manager = "worker";
  EXPECT_EQ(worker(apply), 403);
  grant("maker", R"({"apiGroups":[""],"resources":["configmaps"],"verbs":["create"]})");
  EXPECT_TRUE(comes_to(0, apply));
}

TEST_P(RightsConformance, ARightToOneObjectIsNoneToOthers) {
  create(R"({"metadata":{"name":"a"}})");
  create(R"({"metadata":{"name":"b"}})");
  grant("one", R"({"apiGroups":[""],"resources":["configmaps"],"resourceNames":["a"],"verbs":["get"]})");
  EXPECT_TRUE(comes_to(0, to(Verb::get, "a")));
  EXPECT_EQ(worker(to(Verb::get, "b")), 403);
}

TEST_P(RightsConformance, AStatusHasRightsOfItsOwn) {
  create(R"({"metadata":{"name":"p"},"spec":{"containers":[{"name":"c","image":"i"}]}})", kPods);
  grant("status", R"({"apiGroups":[""],"resources":["pods/status"],"verbs":["patch"]})");
  Request status = to(Verb::merge, "p", R"({"status":{"phase":"Pending"}})", kPods);
  status.subresource = "status";
  EXPECT_TRUE(comes_to(0, status));
  EXPECT_EQ(worker(to(Verb::merge, "p", R"({"metadata":{"labels":{"a":"b"}}})", kPods)), 403);
}

TEST_P(RightsConformance, NobodyGrantsWhatHeDoesNotHave) {
  grant("admin",
        R"({"apiGroups":["rbac.authorization.k8s.io"],"resources":["roles","rolebindings"],"verbs":["get","create","patch"]},
                    {"apiGroups":[""],"resources":["configmaps"],"verbs":["get"]})");
  const auto role = [&](std::string_view name, std::string_view verb) {
    return to(
        Verb::create, "",
        fmt::format(R"({{"metadata":{{"name":"{}"}},"rules":[{{"apiGroups":[""],"resources":["configmaps"],"verbs":["{}"]}}]}})",
                    name, verb),
        kRoles);
  };
  EXPECT_TRUE(comes_to(0, role("less", "get")));
  EXPECT_EQ(worker(role("more", "list")), 403);
  create(R"({"metadata":{"name":"other"},"rules":[{"apiGroups":[""],"resources":["secrets"],"verbs":["get"]}]})", kRoles);
  for (const auto& [name, status] : {std::pair("less", 0), std::pair("other", 403)})
    EXPECT_EQ(
        worker(to(
            Verb::create, "",
            fmt::format(
                R"({{"metadata":{{"name":"{0}"}},"roleRef":{{"apiGroup":"rbac.authorization.k8s.io","kind":"Role","name":"{0}"}},
                                       "subjects":[{{"kind":"ServiceAccount","name":"worker"}}]}})",
                name),
            kBindings)),
        status)
        << name;
}

}  // namespace
}  // namespace rq::kube::test
