// The defaults that depend on the other settings, on the data and on the volume.
#include <gtest/gtest.h>

#include "core/config/new_installation.h"
#include "core/config/volume_fit.h"

namespace rq::broker {
namespace {

Config with_variables(const Environment& variables) { return load_config({}, variables).value(); }

TEST(Defaults, OnlyABrokerWithRemoteClientsListensBeyondLoopback) {
  const std::pair<Environment, const char*> rows[] = {
      {{}, "127.0.0.1"},
      {{{"RUSTQUEUE_BROADCAST_ADDRESS", "localhost"}}, "127.0.0.1"},
      {{{"RUSTQUEUE_BROADCAST_ADDRESS", "127.0.0.2"}}, "127.0.0.2"},
      {{{"RUSTQUEUE_BROADCAST_ADDRESS", "::1"}}, "[::1]"},
      {{{"RUSTQUEUE_BROADCAST_ADDRESS", "queue-1.example"}}, ""},
      {{{"RUSTQUEUE_BROADCAST_ADDRESS", "127.example"}}, ""},
      {{{"RUSTQUEUE_LISTEN_EVERYWHERE", "true"}}, ""},
      {{{"RUSTQUEUE_LISTEN_EVERYWHERE", "false"}}, "127.0.0.1"},
  };
  for (const auto& [variables, host] : rows) {
    EXPECT_EQ(with_variables(variables).network.tcp_address, host + std::string(":4150"));
    EXPECT_EQ(with_variables(variables).network.http_address, host + std::string(":4151"));
  }
  EXPECT_EQ(load_config({}, {{"RUSTQUEUE_LISTEN_EVERYWHERE", "yes"}}).error(),
            "RUSTQUEUE_LISTEN_EVERYWHERE: must be true or false");
}

TEST(Defaults, AGivenAddressWinsOverTheImage) {
  const Config config = with_variables({{"RUSTQUEUE_LISTEN_EVERYWHERE", "true"}, {"RUSTQUEUE_HTTP_ADDRESS", "127.0.0.1:4151"}});
  EXPECT_EQ(config.network.http_address, "127.0.0.1:4151");
  EXPECT_EQ(config.network.tcp_address, ":4150");
}

TEST(Defaults, RequiredCertificatesRequireTls) {
  for (const std::string policy : {"none", "request", "require", "require-verify"}) {
    const Config config =
        with_variables({{"RUSTQUEUE_SECURITY_TLS_CLIENT_AUTH", policy}, {"RUSTQUEUE_SECURITY_TLS_REQUIRED", "false"}});
    EXPECT_EQ(config.security.tls.required, policy.starts_with("require")) << policy;
  }
}

TEST(Defaults, PullingIsOnExceptForOlderDataUnlessItIsSet) {
  const auto pulls = [](const Environment& variables, bool has_older_data) {
    Config config = with_variables(variables);
    choose_installation_defaults(config, has_older_data);
    return config.queue.http_consumers;
  };
  EXPECT_TRUE(pulls({}, false));
  EXPECT_FALSE(pulls({}, true));
  EXPECT_TRUE(pulls({{"POD_NAME", "q-3"}}, false));
  EXPECT_FALSE(pulls({{"RUSTQUEUE_QUEUE_HTTP_CONSUMERS", "false"}}, false));
  EXPECT_TRUE(pulls({{"RUSTQUEUE_QUEUE_HTTP_CONSUMERS", "true"}}, true));
}

TEST(Defaults, ATenthOfTheVolumeStaysFreeUpToTenGiB) {
  const auto free_gib = [](const Environment& variables, std::uint64_t volume_gib) {
    Config config = with_variables(variables);
    fit_to_volume(config, volume_gib << 30);
    return config.storage.min_free_bytes >> 30;
  };
  EXPECT_EQ(free_gib({}, 10), 1u);
  EXPECT_EQ(free_gib({}, 1'000), 10u);
  EXPECT_EQ(free_gib({{"RUSTQUEUE_MIN_FREE_BYTES", "5GiB"}}, 10), 5u);
}

}  // namespace
}  // namespace rq::broker
