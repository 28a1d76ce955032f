// The users file as people save it, and what its grants match.
#include <gtest/gtest.h>

#include "core/config/config.h"
#include "services/program/users_file.h"

namespace rq::users {
namespace {

using service::parse_users_file;

TEST(UsersText, WhatWindowsSavesIsRead) {
  const Parsed parsed = parse_users_file(
      "\xef\xbb\xbf[[users]]\r\nname = 'a@b.example'\r\n"
      "secrets = [\r\n  'SHA256:9F86D081884C7D659A2FEAA0C55AD015A3BF4F1B2B0B822CD15D6C15B0F00A08 ', # old\r\n]");
  EXPECT_EQ(parsed, Parsed({User{.name = "a@b.example", .secrets = {digest_of("test")}}}));
  EXPECT_EQ(parse_users_file("users = []"), Parsed());
}

TEST(UsersText, EachDefectIsNamedWithoutQuotingTheFile) {
  const std::string entry = "[[users]]\nname = 'hunter2'\n", hash = "['" + hash_text(digest_of("test")) + "']\n";
  const std::pair<std::string, const char*> cases[] = {
      {"", "it is empty"},
      {"# hunter2\n", "it is empty"},
      {"\xff\xfeu", "it is not UTF-8"},
      {entry + std::string(kFileBytesMax, ' '), "it is larger than the limit of 1 MiB"},
      {"[users]\nname = 'hunter2'", "line 1: the file holds only entries"},
      {"users = ['hunter2']", "line 1: each user needs an entry"},
      {"users = []\n" + entry, "remove users = []"},
      {"[[users]]\nadmin = true", "line 1: this user has no name"},
      {"[[users]]\nname = 'hunter2 x'", "line 2: a user's name"},
      {"[[users]]\rname = 'hunter2'\r", "its lines end in CR alone"},
      {"```toml\n" + entry, "remove the fence"},
      {"[[users]]\nname =\u00a0'hunter2'", "use plain quotes and spaces"},
      {"[[users]]\nname = \u201chunter2\u201d", "use plain quotes and spaces"},
      {entry + entry, "line 4: the same name is also in line 2"},
      {entry + "hunter2 = 1", "line 3: unknown key"},
      {entry + "hunter2 = 1\nhunter2 = 1", "a key is repeated"},
      {entry + "secrets = [hunter2]", "line 3, column 12: this is not valid TOML"},
      {entry + "secrets = 'hunter2'", "line 3: secrets must be a list"},
      {entry + "secrets = ['hunter2']", "line 3: a hash must be"},
      {entry + "secrets = ['']", "line 3: a hash must be"},
      {entry + "tokens = ['" + hash_text(digest_of("")) + "']", "line 3: this is the hash of an empty secret"},
      {entry + "secrets = " + hash + "tokens = " + hash, "line 4: the same hash is also in line 3"},
      {entry + "publish = ['*.hunter2']", "line 3: a grant to publish"},
      {entry + "publish = ['']", "line 3: a grant to publish"},
      {entry + "subscribe = ['hunter2']", "line 3: a grant to subscribe must be TOPIC/CHANNEL"},
      {entry + "admin = 'false'", "line 3: admin must be true or false"},
      {file_text({{.name = "a", .publish = std::vector<std::string>(kGrantsMax + 1, "t")}}), "more than 1024 grants"},
  };
  for (const auto& [text, words] : cases) {
    const Parsed parsed = parse_users_file(text);
    ASSERT_FALSE(parsed) << words;
    EXPECT_NE(parsed.error().find(words), std::string::npos) << parsed.error();
    for (const char* quoted : {"hunter2", "9f86"}) EXPECT_EQ(parsed.error().find(quoted), std::string::npos) << parsed.error();
  }
}

TEST(UsersText, PrefixesMatchEphemeralNamesButNoDeadLetters) {
  const User user{.name = "a", .publish = {"orders", "logs.*"}, .subscribe = {"*/audit*", "orders.billing.dead/triage"}};
  for (const char* topic : {"orders", "logs.", "logs.web#ephemeral", "logs.DLQ"})
    EXPECT_TRUE(user.may_publish(topic, ".dead")) << topic;
  for (const char* topic : {"orders2", "orders#ephemeral", "logs", "logsXweb", "logs.c.dead"})
    EXPECT_FALSE(user.may_publish(topic, ".dead")) << topic;
  EXPECT_TRUE(user.may_subscribe("any", "audit#ephemeral", ".dead"));
  EXPECT_TRUE(user.may_subscribe("orders.billing.dead", "triage", ".dead"));
  EXPECT_FALSE(user.may_subscribe("orders.billing.dead", "audit", ".dead"));
  EXPECT_FALSE(user.may_subscribe("orders", "triage", ".dead"));
}

TEST(UsersKey, ItHasVariablesIsNeverEmptyAndExcludesAuthServers) {
  for (const char* variable : {"RUSTQUEUE_SECURITY_USERS_FILE", "RUSTQUEUE_USERS_FILE"}) {
    EXPECT_EQ(broker::load_config({}, {{variable, "users.toml"}}).value().security.users_file, "users.toml");
    EXPECT_FALSE(broker::load_config({}, {{variable, ""}}));
  }
  EXPECT_FALSE(broker::load_config({{"security.users_file", std::string()}}, {}));
  broker::Config config = broker::load_config({{"security.users_file", std::string("users.toml")}}, {}).value();
  EXPECT_EQ(broker::validate(config), std::nullopt);
  config.security.auth_http_addresses = {"127.0.0.1:4181"};
  EXPECT_EQ(broker::validate(config), "security.users_file and security.auth_http_addresses exclude each other");
}

}  // namespace
}  // namespace rq::users
