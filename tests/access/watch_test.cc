// The rule by which a series of refusals is an outage, a warning or nothing, and the notice before a certificate expires.
#include "core/access/watch.h"

#include <gtest/gtest.h>

#include "core/io/turn.h"
#include "sim/kit/client.h"

namespace rq::access {
namespace {

class Refusals : public testing::Test {
 protected:
  Refusals() {
    client_.connect("nowhere:1");  // It starts the process.
    watch.emplace(*client_.process().host(), Watch::Settings{.limit_key = "", .certificate_key = "", .checks_credentials = true});
  }

  void refuse(Blame blame, std::initializer_list<const char*> peers, bool tls = false) {
    for (const char* peer : peers) watch->refused({peer, "cause", blame, tls}, now);
  }
  std::string verdict(bool has_clients) const {
    const wire::AccessState state = watch->state(has_clients);
    return state.refused_in_a_row > 0 ? "outage" : state.partly_refused > 0 ? "warning" : "";
  }
  io::Host& host() { return *client_.process().host(); }

  sim::World world_{1};
  sim::Client client_{world_, world_.make_disk("disk"), "program"};
  std::optional<Watch> watch;
  Instant now;
};

TEST_F(Refusals, ARenewedGrantEndsOnlyASeriesThatTheAuthServerCaused) {
  refuse(Blame::server, {"", "", ""});
  watch->grant_renewed();
  EXPECT_EQ(verdict(true), "outage");
  watch->refused({.peer = "", .cause = "cause", .auth_server_failed = true}, now);
  watch->grant_renewed();
  EXPECT_EQ(verdict(true), "");
}

TEST_F(Refusals, TwoAreNoSeries) {
  refuse(Blame::server, {"", ""});
  EXPECT_EQ(verdict(false), "");
  refuse(Blame::server, {""});
  EXPECT_EQ(verdict(true), "outage");
}

TEST_F(Refusals, FailedHandshakesAreAnOutageBesideOtherClientsOnlyForThreeHosts) {
  refuse(Blame::either_side, {"a:1", "a:2", "b:1"});
  EXPECT_EQ(verdict(true), "warning");
  EXPECT_EQ(verdict(false), "outage");
  EXPECT_EQ(watch->state(true).refusal, "cause (the latest came from b)");
  refuse(Blame::either_side, {"c:1"});
  EXPECT_EQ(verdict(true), "outage");
}

TEST_F(Refusals, DenialsAreAWarningBesideOtherClientsForAnyNumberOfHosts) {
  refuse(Blame::client, {"a:1", "b:1", "c:1", "d:1"});
  EXPECT_EQ(verdict(true), "warning");
  EXPECT_EQ(verdict(false), "outage");
}

TEST_F(Refusals, DenialsAreNeverTheOutageOfAProxy) {
  watch.emplace(host(), Watch::Settings{.limit_key = "", .certificate_key = ""});
  refuse(Blame::client, {"a:1", "b:1", "c:1"});
  EXPECT_EQ(verdict(false), "warning");
}

TEST_F(Refusals, ALaterDenialDoesNotHideAnOutage) {
  refuse(Blame::server, {"", "", ""});
  refuse(Blame::client, {"a:1", "a:1", "a:1"});
  EXPECT_EQ(verdict(true), "outage");
  EXPECT_EQ(watch->state(true).refusal, "cause");
}

TEST_F(Refusals, AClientWithoutTlsEndsASeriesUntilThoseWithTlsHaveFailedForAMinute) {
  for (int seconds = 0; seconds < 60; seconds += 10, now = now + 10 * kSecond) {
    refuse(Blame::server, {"", "", ""}, true);
    watch->admitted(false);
    EXPECT_EQ(verdict(true), "");
  }
  refuse(Blame::server, {""}, true);
  watch->admitted(false);
  EXPECT_EQ(verdict(true), "outage");
  watch->admitted(true);
  EXPECT_EQ(verdict(true), "");
}

TEST_F(Refusals, AnOldSeriesGivesItsAge) {
  refuse(Blame::server, {"", "", ""});
  watch->tick(io::Listener(host()), 0, {now + 45 * kSecond, {}});
  EXPECT_EQ(watch->state(true).refusal, "cause; the last refusal was 45 s ago");
}

TEST_F(Refusals, HttpPublishesWithoutATokenAreAWarningUntilOneHasIt) {
  for (int i = 0; i < 3; ++i) watch->checked_http_publish("a:1", false, now);
  watch->admitted(true);
  EXPECT_EQ(verdict(false), "warning");
  refuse(Blame::server, {"", "", ""});
  watch->checked_http_publish("", true, now);
  EXPECT_EQ(verdict(false), "outage");
  watch->admitted(true);
  EXPECT_EQ(verdict(false), "");
}

TEST(Expiry, TheNoticeIsFourteenDaysOrAQuarterOfTheLifetime) {
  constexpr std::int64_t kDay = 86'400;
  const auto is_named = [](std::optional<std::int64_t> lifetime, std::int64_t left) {
    return wire::AccessState{.certificate_expires_at = 1'000 * kDay, .certificate_lifetime_seconds = lifetime}
        .certificate_expires_soon(1'000 * kDay - left);
  };
  EXPECT_FALSE(is_named(365 * kDay, 14 * kDay + 1));
  EXPECT_TRUE(is_named(365 * kDay, 14 * kDay));
  EXPECT_FALSE(is_named(kDay, kDay / 3));
  EXPECT_TRUE(is_named(kDay, kDay / 4));
  EXPECT_FALSE(is_named(kDay, 0)) << "it has expired";
}

}  // namespace
}  // namespace rq::access
