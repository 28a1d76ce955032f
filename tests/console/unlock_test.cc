// Who may change something: origins, sessions, tokens of previews.
#include "tests/console/management_stage.h"

namespace rq::console {
namespace {

using manage::Offer;
using manage::Session;
using manage::Sessions;

// M-01, M-02
TEST_F(Managing, WhoTypesTheNameOfTheQueueUnlocksItForHalfAnHour) {
  begin_managed(1);
  boot();
  const sim::HttpReply wrong = post("unlock", R"({"confirmation":"default/other"})", page());
  EXPECT_EQ(result(wrong), "400 E_CONFIRMATION_MISMATCH");
  EXPECT_EQ(wrong.header("set-cookie"), "");
  const std::int64_t before = process->process().host()->clock.wall().ms();
  const sim::HttpReply right = unlock();
  EXPECT_EQ(right.header("set-cookie"), "rustqueue_console_session=" + session + "; HttpOnly; SameSite=Strict; Max-Age=1800");
  EXPECT_EQ(session.size(), 48u);
  EXPECT_EQ(csrf.size(), 48u);
  const auto expires = kube::number_at(boost::json::parse(right.body), {"expires_at_ms"});
  EXPECT_NEAR(static_cast<double>(*expires - before), 1'800'000, 1'000);
}

// M-03, M-04, M-05: each request lacks one thing.
TEST_F(Managing, NobodyChangesAnythingFromElsewhereOrWhileItIsLocked) {
  begin_managed(1);
  boot_managed();
  const std::string wanted = change_json("create orders") + "}";
  const auto with = [&](std::string_view name, std::string_view value) {
    Headers headers = unlocked();
    for (auto& [key, text] : headers)
      if (key == name) text = value;
    return headers;
  };
  const auto without = [&](std::string_view name) {
    Headers headers = unlocked();
    std::erase_if(headers, [&](const auto& header) { return header.first == name; });
    return headers;
  };
  const std::string first_csrf = csrf;
  unlock();
  for (const char* route : {"preview", "apply", "lock"}) {
    const bool lock = std::string_view(route) == "lock";
    EXPECT_EQ(result(post(route, wanted, with("Origin", "http://elsewhere:4180"))), "400 E_ORIGIN");
    EXPECT_EQ(result(post(route, wanted, with("Origin", "http://console"))), "400 E_ORIGIN");
    EXPECT_EQ(result(post(route, wanted, with("Origin", "console:4180"))), "400 E_ORIGIN");
    EXPECT_EQ(result(post(route, wanted, without("Origin"))), "400 E_ORIGIN");
    EXPECT_EQ(result(post(route, wanted, without("Cookie"))), "401 E_MANAGEMENT_LOCKED");
    EXPECT_EQ(result(post(route, wanted, without("X-RustQueue-CSRF"))), "401 E_MANAGEMENT_LOCKED");
    EXPECT_EQ(result(post(route, wanted, with("X-RustQueue-CSRF", first_csrf))), "401 E_MANAGEMENT_LOCKED");
    EXPECT_EQ(result(post(route, wanted, with("Content-Type", "text/plain"))),
              lock ? "400 E_CONTENT_TYPE" : "415 E_CONTENT_TYPE");
    EXPECT_EQ(result(post(route, wanted, with("Content-Type", "application/x+json"))), "400 E_CONTENT_TYPE");
  }
  EXPECT_EQ(result(post("unlock", "{}", without("Content-Type"))), "415 E_CONTENT_TYPE");
  EXPECT_EQ(result(post("unlock", "{", page())), "400 E_BAD_BODY");
  EXPECT_EQ(result(post("unlock", "{}", page())), "422 E_BAD_BODY");
  EXPECT_EQ(result(post("preview", R"({"kind":1})", page())), "422 E_BAD_BODY");  // before anybody asks who it is
  EXPECT_EQ(get("/api/v1/management/preview").status, 405);
  EXPECT_EQ(result(post("nothing", "{}", unlocked())), "404 E_NOT_FOUND");
  EXPECT_EQ(phase("orders"), "");
  EXPECT_EQ(post("preview", wanted, unlocked()).status, 200);
}

TEST_F(Managing, UnderAForeignNameThatPointsAtTheConsoleItOnlyObserves) {
  begin_managed(1);
  boot_managed();
  const auto under = [&](const std::string& host) {
    Headers headers = unlocked();
    for (auto& [key, value] : headers) {
      if (key == "Host") value = host;
      if (key == "Origin") value = "http://" + host;
    }
    return headers;
  };
  const Headers foreign = under("elsewhere.example:4180");
  EXPECT_EQ(result(post("unlock", R"({"confirmation":"default/rustqueue"})", foreign)), "400 E_ORIGIN");
  const std::string body =
      fmt::format(R"({},"action_token":"{}"}})", change_json("create orders"), text(preview("create orders"), "action_token"));
  for (const char* route : {"preview", "apply", "lock"}) EXPECT_EQ(result(post(route, body, foreign)), "400 E_ORIGIN") << route;
  const sim::HttpReply status = get("/api/v1/management", foreign);
  EXPECT_EQ(result(status), "400 E_ORIGIN");
  EXPECT_EQ(text(status, "detail"),
            "elsewhere.example is not known as a name of this Console; if it is one, add it to "
            "RUSTQUEUE_CONSOLE_MANAGEMENT_HOSTS (console.management.hosts in the chart)");
  for (const char* path : {"/", "/api/v1/snapshot", "/healthz", "/readyz", "/metrics"})
    EXPECT_EQ(get(path, foreign).status, 200) << path;
  EXPECT_EQ(phase("orders"), "");
  EXPECT_EQ(result(post("preview", body, under("rustqueue-console.default.svc:4180"))), "200");
  EXPECT_EQ(result(post("apply", body, under("rustqueue-console:4180"))), "202");
}

// M-06, M-07
TEST_F(Managing, ASessionEndsWhenItsTimeIsOverOrSomebodyLocks) {
  begin_managed(1);
  boot_managed();
  const auto status = [&] { return boost::json::parse(get("/api/v1/management", unlocked()).body); };
  const auto expires = kube::number_at(status(), {"expires_at_ms"});
  EXPECT_EQ(kube::text_at(status(), {"csrf_token"}), csrf);
  for (int minute = 0; minute < 29; ++minute) {
    world->run_for(60 * kSecond);
    EXPECT_EQ(kube::number_at(status(), {"expires_at_ms"}), expires);
  }
  world->run_for(61 * kSecond);
  EXPECT_FALSE(kube::flag_at(status(), {"unlocked"}));
  unlock();
  const std::string token = text(preview("create orders"), "action_token");
  const sim::HttpReply locked = post("lock", "", unlocked());
  EXPECT_EQ(locked.body, R"({"enabled":true,"unlocked":false})");
  EXPECT_NE(locked.header("set-cookie").find("rustqueue_console_session=; HttpOnly;"), std::string::npos);
  EXPECT_NE(locked.header("set-cookie").find("Max-Age=0"), std::string::npos);
  EXPECT_EQ(result(apply("create orders", token)), "401 E_MANAGEMENT_LOCKED");
}

// M-08
TEST(SessionsOfManagement, AreBoundedAndTheOneThatEndsFirstMakesRoom) {
  Sessions sessions("seed", 60 * kSecond);
  const Now start{Instant{1}, WallTime{1}};
  const std::string first = sessions.open("", start).id;
  const Now later{start.mono + kSecond, WallTime{kSecond}};
  for (std::size_t i = 1; i < Sessions::kSessionsMax; ++i) sessions.open("", later);
  EXPECT_NE(sessions.find(first, "", later), nullptr);
  const Session last = sessions.open("", later);
  EXPECT_EQ(sessions.size(), Sessions::kSessionsMax);
  EXPECT_EQ(sessions.find(first, "", later), nullptr);
  const std::string token = sessions.promise(last, Offer(), later);
  const Now after{later.mono + kSecond, WallTime{2 * kSecond}};
  for (std::size_t i = 0; i < Sessions::kTokensMax; ++i) sessions.promise(last, Offer(), after);
  EXPECT_EQ(sessions.tokens(last), Sessions::kTokensMax);
  EXPECT_FALSE(sessions.take(last, token, after));
  EXPECT_EQ(sessions.find(last.id, "somebody else", after), nullptr);
}

// M-10, M-11, M-12, M-13
TEST_F(Managing, ATokenIsForOneChangeOnceWithinAMinute) {
  begin_managed(1);
  boot_managed();
  EXPECT_EQ(change("create orders"), "202");
  world->run_for(3 * kSecond);
  const auto token_for = [&](std::string_view what) { return text(preview(what), "action_token"); };

  std::string token = token_for("pause orders");
  EXPECT_EQ(result(apply("unpause orders", token)), "409 E_ACTION_TOKEN_MISMATCH");
  EXPECT_EQ(result(apply("pause orders", token)), "409 E_ACTION_TOKEN_EXPIRED");  // it is spent
  token = token_for("delete orders");
  EXPECT_EQ(result(apply("delete orders", token, "order")), "400 E_CONFIRMATION_MISMATCH");
  EXPECT_EQ(result(apply("delete orders", token, "orders")), "409 E_ACTION_TOKEN_EXPIRED");
  EXPECT_EQ(phase("orders"), "ACTIVE");
  token = token_for("pause orders");
  world->run_for(61 * kSecond);
  EXPECT_EQ(result(apply("pause orders", token)), "409 E_ACTION_TOKEN_EXPIRED");
  token = token_for("pause orders");
  EXPECT_EQ(result(apply("pause orders", token)), "202");
  EXPECT_EQ(result(apply("pause orders", token)), "409 E_ACTION_TOKEN_EXPIRED");
}

TEST_F(Managing, WhereAProxyNamesPeopleOnlyThoseWhoMayChangeSomething) {
  begin_managed(1);
  options.management->user_header = "X-User";
  options.management->users = {"alice", "bob"};
  boot();
  world->run_for(6 * kSecond);
  const auto as = [](Headers headers, const char* name) {
    headers.emplace_back("X-User", name);
    return headers;
  };
  const std::string scope = R"({"confirmation":"default/rustqueue"})";
  EXPECT_EQ(result(post("unlock", scope, page())), "403 E_NOT_ALLOWED");
  EXPECT_EQ(result(post("unlock", scope, as(page(), "eve"))), "403 E_NOT_ALLOWED");
  const kube::Json seen = boost::json::parse(get("/api/v1/management", as(page(), "eve")).body);
  EXPECT_EQ(kube::text_at(seen, {"user"}), "eve");
  EXPECT_FALSE(kube::flag_at(seen, {"may_unlock"}, true));
  const sim::HttpReply open = post("unlock", scope, as(page(), "alice"));
  ASSERT_EQ(open.status, 200);
  session = open.header("set-cookie").substr(std::string("rustqueue_console_session=").size(), 48);
  csrf = text(open, "csrf_token");
  EXPECT_EQ(result(post("preview", change_json("create orders") + "}", as(unlocked(), "bob"))), "401 E_MANAGEMENT_LOCKED");
  const sim::HttpReply offered = post("preview", change_json("create orders") + "}", as(unlocked(), "alice"));
  ASSERT_EQ(offered.status, 200) << offered.body;
  const std::string body = change_json("create orders") + R"(,"action_token":")" + text(offered, "action_token") + "\"}";
  EXPECT_EQ(post("apply", body, as(unlocked(), "alice")).status, 202);
  world->run_for(2 * kSecond);
  bool named = false;
  for (const auto& event : api->store().all(*place("events", "").kind))
    named = named || kube::text_at(*event, {"message"}).find("alice") != std::string_view::npos;
  EXPECT_TRUE(named);
}

TEST_F(Managing, WhatHeadersSayOfAPersonIsRecordedInWholeCharacters) {
  begin_managed(1);
  options.management->user_header = "X-User";
  const std::string most(255, 'a');
  person = {{"X-User", "Ren\xe9"}, {"User-Agent", most + "é"}};
  boot_managed();
  std::string line;
  world->set_log([&](std::string_view, io::Level, std::string_view event, std::string_view fields) {
    if (event == "management") line += fields;
  });
  EXPECT_EQ(change("create orders"), "202");
  world->run_for(2 * kSecond);
  world->set_log({});
  EXPECT_NE(line.find("user_agent=\"" + most + "\" user=\"Ren\uFFFD\" "), std::string::npos) << line;
  EXPECT_EQ(told("ConsoleManagementAccepted"), 1u);
  EXPECT_EQ(text(get("/api/v1/management", page()), "user"), "Ren\uFFFD");
}

}  // namespace
}  // namespace rq::console
