// Under which names a page is the Console's own.
#include "core/console/own_hosts.h"

#include <gtest/gtest.h>

namespace rq::console {
namespace {

TEST(OwnHosts, AreAddressesLocalhostTheServiceAndWhatIsListedOnAnyPort) {
  const OwnHosts hosts("shop", "dev", {"Ops.example"});
  for (const std::string host : {"127.0.0.1", "10.1.2.3", "[::1]", "[fd00::1]", "localhost", "shop-console",
                                 "shop-console.dev.svc", "shop-console.dev.svc.cluster.local", "ops.EXAMPLE", "ops.example."}) {
    EXPECT_TRUE(hosts.has(host)) << host;
    EXPECT_TRUE(hosts.has(host + ":8443")) << host;
  }
}

TEST(OwnHosts, AreNotNamesThatOnlyLookLikeThem) {
  const OwnHosts hosts("shop", "dev", {"ops.example"});
  for (const std::string host :
       {"", ".", "[", "[]", "[localhost]", "127.0.0.1.example", "localhost.example", "localhost:1@a.example", "shop-console.dev",
        "shop-console.other.svc", "shop-console.dev.svc.example", "a.ops.example", "devops.example", "ops.example.."}) {
    EXPECT_FALSE(hosts.has(host)) << host;
    EXPECT_FALSE(hosts.has(host + ":4180")) << host;
  }
}

}  // namespace
}  // namespace rq::console
