// Changes to Topics and Channels from a preview to the last Broker, and what stands in their objects by then.
#include "tests/console/management_stage.h"

namespace rq::console {
namespace {

std::size_t owners_done(const kube::Json& object) {
  return kube::list_at(object, {"spec", "operation", "completedOwners"}).size();
}

// CO-33, M-20, M-48
TEST_F(Managing, ATopicIsMadeOnOneBrokerAndEverybodyKnowsWhoDidIt) {
  begin_managed(3);
  boot_managed();
  EXPECT_EQ(ask("b1:4151", "GET", "/v1/health").status, 200);  // it has its fences
  const sim::HttpReply offered = preview("create orders");
  ASSERT_EQ(offered.status, 200) << offered.body;
  EXPECT_EQ(kube::list_at(boost::json::parse(offered.body), {"impact", "warnings"})[0], "topic_requires_channel");
  const sim::HttpReply reply = apply("create orders", text(offered, "action_token"));
  EXPECT_EQ(reply.status, 202) << reply.body;
  EXPECT_EQ(text(reply, "status"), "accepted");
  world->run_for(3 * kSecond);
  const kube::Json made = object("orders");
  EXPECT_EQ(phase("orders"), "ACTIVE");
  EXPECT_EQ(kube::number_at(made, {"spec", "revision"}), 1);
  EXPECT_EQ(kube::list_at(made, {"spec", "owners"}).size(), 1u);
  EXPECT_EQ(kube::find(made, {"spec", "operation"}), nullptr);
  std::size_t brokers_with_it = 0;
  for (int i = 1; i <= 3; ++i)
    brokers_with_it += ask(fmt::format("b{}:4151", i), "GET", "/topics").body.find("orders") != std::string::npos ? 1 : 0;
  EXPECT_EQ(brokers_with_it, 1u);
  EXPECT_EQ(told("ConsoleManagementAccepted"), 1u);
  EXPECT_EQ(told("ConsoleManagementSucceeded"), 1u);
  brokers[0]->kill();  // a process that starts again in the same Pod
  brokers[0]->boot();
  world->run_for(6 * kSecond);
  EXPECT_EQ(ask("b1:4151", "GET", "/v1/health").status, 200);
}

// M-21, M-22, M-09
TEST_F(Managing, AConsoleThatIsKilledHalfWayAsksNobodyTwice) {
  begin_managed(3);
  for (int i = 0; i < 3; ++i) world->run_for(kSecond);
  boot_managed();
  for (std::size_t i = 0; i < 3; ++i) ASSERT_EQ(publish_to(i, "orders").status, 200);
  world->run_for(8 * kSecond);
  ASSERT_EQ(kube::list_at(object("orders"), {"spec", "owners"}).size(), 3u);
  std::size_t most = 0;
  bool killed = false;
  api->store().on_change = [&](const sim::Change&) {
    world->at(0, [&] {
      const std::size_t done = owners_done(object("orders/billing"));
      EXPECT_LE(done, most + 1);  // one after another
      most = std::max(most, done);
      if (done == 1 && !std::exchange(killed, true)) process->kill();
    });
  };
  EXPECT_EQ(change("create orders/billing"), "202");
  world->run_for(5 * kSecond);
  ASSERT_TRUE(killed);
  EXPECT_EQ(phase("orders/billing"), "PREPARING");
  process->boot();
  world->run_for(8 * kSecond);
  EXPECT_EQ(phase("orders/billing"), "ACTIVE");
  EXPECT_EQ(most, 3u);
  EXPECT_EQ(result(preview("pause orders")), "401 E_MANAGEMENT_LOCKED");  // everybody has to unlock again
}

// M-28, M-29, M-31
TEST_F(Managing, ADeletedNameStaysAwayUntilItsTimeIsOverOrSomebodyMakesItAgain) {
  begin_managed(2);
  options.management->tombstone_ns = 60 * kSecond;
  boot_managed();
  ASSERT_EQ(publish_to(0, "orders").status, 200);
  make_channel(0, "orders", "billing");
  world->run_for(8 * kSecond);
  const sim::HttpReply offered = preview("delete orders");
  EXPECT_EQ(text(offered, "confirmation_required"), "orders") << offered.body;
  EXPECT_EQ(result(apply("delete orders", text(offered, "action_token"), "orders")), "202");
  EXPECT_TRUE(kube::number_at(object("orders"), {"spec", "tombstoneUntilMs"}));  // before any Broker is asked
  world->run_for(6 * kSecond);
  EXPECT_EQ(phase("orders"), "TOMBSTONED");
  EXPECT_EQ(phase("orders/billing"), "TOMBSTONED");
  for (std::size_t i = 0; i < 2; ++i) EXPECT_EQ(publish_to(i, "orders").status, 409);
  EXPECT_EQ(change("create orders"), "202");
  world->run_for(6 * kSecond);
  EXPECT_EQ(phase("orders"), "ACTIVE");
  EXPECT_EQ(kube::text_at(kube::list_at(object("orders"), {"spec", "owners"})[0], {}), "rustqueue-0");  // as before
  for (std::size_t i = 0; i < 2; ++i) EXPECT_EQ(publish_to(i, "orders").status, 200);

  EXPECT_EQ(change("create payments"), "202");
  world->run_for(6 * kSecond);
  EXPECT_EQ(change("delete payments"), "202");
  world->run_for(70 * kSecond);
  EXPECT_EQ(phase("payments"), "TOMBSTONED");
  const auto revision = kube::number_at(object("payments"), {"spec", "revision"});
  EXPECT_EQ(publish_to(1, "payments").status, 200);
  world->run_for(8 * kSecond);
  EXPECT_EQ(phase("payments"), "ACTIVE");
  EXPECT_EQ(kube::find(object("payments"), {"spec", "tombstoneUntilMs"}), nullptr);
  EXPECT_GT(kube::number_at(object("payments"), {"spec", "revision"}), revision);
}

// M-30, M-35
TEST_F(Managing, APolicyThatMayDiscardMessagesHasToBeConfirmed) {
  begin_managed(1);
  boot_managed();
  const std::string hour = R"("delivery_mode":"TTL_DISCARD","message_ttl_seconds":3600)",
                    minute = R"("delivery_mode":"TTL_DISCARD","message_ttl_seconds":60)",
                    reliable = R"("delivery_mode":"RELIABLE")";
  ASSERT_EQ(change("create orders"), "202");
  world->run_for(4 * kSecond);
  const auto needs = [&](const std::string& policy) {
    const sim::HttpReply offered = preview("configure orders", policy);
    EXPECT_EQ(offered.status, 200) << offered.body;
    const bool warns = offered.body.find("ttl_policy_may_discard_existing_messages") != std::string::npos;
    EXPECT_EQ(warns, !text(offered, "confirmation_required").empty());
    return warns;
  };
  EXPECT_TRUE(needs(hour));
  ASSERT_EQ(change("configure orders", hour), "202");
  world->run_for(4 * kSecond);
  EXPECT_EQ(kube::number_at(object("orders"), {"spec", "messageTtlSeconds"}), 3'600);
  EXPECT_TRUE(needs(minute));
  EXPECT_FALSE(needs(R"("delivery_mode":"TTL_DISCARD","message_ttl_seconds":7200)"));
  EXPECT_FALSE(needs(reliable));
  ASSERT_EQ(change("delete orders"), "202");
  world->run_for(5 * kSecond);
  ASSERT_EQ(change("create orders"), "202");
  world->run_for(5 * kSecond);
  EXPECT_EQ(kube::text_at(object("orders"), {"spec", "deliveryMode"}), "RELIABLE");
  EXPECT_EQ(kube::find(object("orders"), {"spec", "messageTtlSeconds"}), nullptr);
  EXPECT_NE(ask("b1:4151", "GET", "/v1/stats").body.find(R"("delivery_mode":"RELIABLE")"), std::string::npos);
}

// M-25, M-27
TEST_F(Managing, WhatABrokerRefusedCanBeTriedAgainUnderTheSameName) {
  begin_managed(1);
  boot_managed();
  ASSERT_EQ(change("create orders"), "202");
  world->run_for(4 * kSecond);
  EXPECT_EQ(result(preview("retry orders")), "409 E_RETRY_NOT_FAILED");
  // Somebody else deletes it between the acceptance and the Broker.
  const std::string token = text(preview("pause orders"), "action_token");
  ASSERT_EQ(ask("b1:4151", "POST", "/topic/delete?topic=orders").status, 200);
  ASSERT_EQ(result(apply("pause orders", token)), "202");
  world->run_for(5 * kSecond);
  EXPECT_EQ(phase("orders"), "FAILED");
  EXPECT_TRUE(kube::text_at(object("orders"), {"spec", "lastError"}).find("E_BROKER_REJECTED") != std::string_view::npos)
      << object("orders");
  EXPECT_EQ(told("ConsoleManagementFailed"), 1u);
  const std::string id(kube::text_at(object("orders"), {"spec", "operation", "id"}));
  EXPECT_EQ(result(preview("pause orders")), "409 E_OPERATION_IN_PROGRESS");
  ASSERT_EQ(publish_to(0, "orders").status, 200);
  world->run_for(4 * kSecond);
  std::string again;
  api->on_ask = [&](std::string_view, std::string_view method, const sim::ApiRequest&, const kube::Json& body) {
    if (method == "PATCH" && kube::number_at(body, {"spec", "operation", "attempt"}) == 2)
      again = kube::text_at(body, {"spec", "operation", "id"});
  };
  EXPECT_EQ(change("retry orders"), "202");
  world->run_for(5 * kSecond);
  EXPECT_EQ(again, id);
  EXPECT_EQ(phase("orders"), "ACTIVE");
  EXPECT_TRUE(kube::flag_at(object("orders"), {"spec", "paused"}));
}

// M-14, M-15, M-16, M-33
TEST_F(Managing, WhatChangedSinceThePreviewIsNotTouched) {
  begin_managed(2);
  boot_managed();
  ASSERT_EQ(change("create orders"), "202");
  world->run_for(4 * kSecond);
  std::string token = text(preview("pause orders"), "action_token");
  const sim::Place at = place_of({"orders", {}});
  ASSERT_EQ(api->store().merge(at, boost::json::parse(R"({"metadata":{"annotations":{"by":"hand"}}})"), {}).status, 200);
  EXPECT_EQ(result(apply("pause orders", token)), "409 E_RESOURCE_CHANGED");

  token = text(preview("create payments"), "action_token");
  ASSERT_EQ(publish_to(0, "payments").status, 200);
  world->run_for(5 * kSecond);
  EXPECT_EQ(result(apply("create payments", token)), "409 E_RESOURCE_CHANGED");

  token = text(preview("delete orders"), "action_token");
  for (std::size_t i = 0; i < 2; ++i) ASSERT_EQ(publish_to(i, "orders").status, 200);
  world->run_for(5 * kSecond);
  EXPECT_EQ(result(apply("delete orders", token, "orders")), "409 E_RESOURCE_CHANGED");
  EXPECT_EQ(change("pause orders"), "202");
}

// CO-31, M-17, M-26
TEST_F(Managing, NothingIsChangedWhileSomebodyIsMissing) {
  begin_managed(2);
  boot_managed();
  ASSERT_EQ(change("create orders"), "202");
  world->run_for(4 * kSecond);
  registry_status = 503;
  world->run_for(4 * kSecond);
  EXPECT_EQ(result(preview("pause orders")), "503 E_MANAGEMENT_UNAVAILABLE");
  const kube::Json now = snapshot();
  EXPECT_FALSE(kube::flag_at(now, {"complete"}));
  EXPECT_FALSE(kube::flag_at(now, {"management", "registry_available"}, true));
  EXPECT_TRUE(kube::flag_at(now, {"management", "enabled"}));
  registry_status = 200;
  world->run_for(4 * kSecond);
  const std::string token = text(preview("pause orders"), "action_token");
  ASSERT_FALSE(token.empty());
  brokers[1]->kill();
  world->run_for(4 * kSecond);
  EXPECT_EQ(result(apply("pause orders", token)), "503 E_MANAGEMENT_UNAVAILABLE");
  brokers[1]->boot();
  world->run_for(8 * kSecond);
  EXPECT_EQ(change("pause orders"), "202");
}

// Switching management on replaces Broker after Broker.
TEST_F(Managing, ABrokerThatDoesNotOfferItYetIsShownAndHoldsChangesUp) {
  begin_managed(1);
  const auto managed = adapt;
  adapt = [&](broker::Config& config, sim::SimDisk& own) {
    managed(config, own);
    config.security.console_management_enabled = false;
  };
  add_broker();
  add_pod(1);
  boot_managed();
  const kube::Json now = snapshot();
  EXPECT_TRUE(kube::flag_at(now, {"complete"})) << now;
  const sim::HttpReply refused = preview("create orders");
  EXPECT_EQ(result(refused), "503 E_MANAGEMENT_UNAVAILABLE");
  EXPECT_NE(refused.body.find("rustqueue-1 was started without management"), std::string::npos) << refused.body;
}

// M-40, M-38, M-50
TEST_F(Managing, AnObjectSaysWhatIsToBeDoneWhoeverWroteIt) {
  begin_managed(1);
  boot_managed();
  ASSERT_EQ(change("create orders"), "202");
  make_channel(0, "orders", "tail%23ephemeral");
  world->run_for(5 * kSecond);
  EXPECT_EQ(phase("orders/tail#ephemeral"), "ACTIVE");
  EXPECT_EQ(result(preview("pause orders/tail#ephemeral")), "409 E_EPHEMERAL_UNMANAGED");
  ASSERT_EQ(ask("b1:4151", "POST", "/channel/delete?topic=orders&channel=tail%23ephemeral").status, 200);
  const kube::Json patch = boost::json::parse(
      R"({"spec":{"phase":"APPLYING","operation":{"id":"by-hand-0123456789","action":"PAUSE","createdAtMs":1,"updatedAtMs":1}}})");
  ASSERT_EQ(api->store().merge(place_of({"orders", {}}), patch, {}).status, 200);
  // Somebody writes to it while its Broker is asked.
  bool wrote = false;
  api->on_ask = [&](std::string_view agent, std::string_view method, const sim::ApiRequest& asked_for, const kube::Json&) {
    if (method != "PATCH" || asked_for.place.kind->resource.plural != "rustqueuetopics" || agent.empty() ||
        std::exchange(wrote, true))
      return;
    api->store().merge(asked_for.place, boost::json::parse(R"({"metadata":{"annotations":{"by":"hand"}}})"), {});
  };
  world->run_for(8 * kSecond);
  EXPECT_TRUE(wrote);
  EXPECT_EQ(phase("orders"), "ACTIVE");
  EXPECT_TRUE(kube::flag_at(object("orders"), {"spec", "paused"}));
  EXPECT_EQ(told("ConsoleManagementFailed"), 0u);
  EXPECT_EQ(phase("orders/tail#ephemeral"), "");
}

}  // namespace
}  // namespace rq::console
