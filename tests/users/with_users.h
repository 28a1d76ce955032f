// A simulated Broker with a users file. The user `app` has the grants for the Topic `t`, and `root` is an administrator.
#pragma once

#include <algorithm>

#include "core/diagnosis/diagnosis.h"
#include "core/users/users.h"
#include "tests/broker/live_support.h"

namespace rq::sim {

class WithUsers : public LiveTest {
 protected:
  WithUsers() {
    h.config().security.users_file = "users.toml";
    h.disk().put("users.toml", users::file_text({app, root}));
  }
  ~WithUsers() override { EXPECT_EQ(logged("-key") + logged("sha256"), 0) << "a secret or a hash is in the log"; }

  // Waits for as long as a change may take.
  void save(const std::string& text) {
    h.disk().put("users.toml", text);
    h.run_for(5'000);
  }
  void save() { save(users::file_text({app, root})); }

  static std::string auth(Client& client, const std::string& secret) {
    client.send(std::string("AUTH\n\0\0\0", 8) + static_cast<char>(secret.size()) + secret);
    return client.answer().payload;
  }
  Client& member(const std::string& secret = "nsq-key") {
    Client& client = h.connect();
    EXPECT_TRUE(auth(client, secret).starts_with(R"({"identity":"app")"));
    return client;
  }
  Client& subscriber(std::string_view channel, const std::string& secret = "nsq-key") {
    Client& client = member(secret);
    client.sub("t", channel);
    EXPECT_EQ(client.answer().payload, "OK");
    client.rdy(100);
    return client;
  }
  static std::string publish(Client& client, std::string_view topic = "t", std::string_view body = "m") {
    client.pub(topic, body);
    return client.answer().payload;
  }
  static Headers bearer(const std::string& token) {
    return {{"Authorization", "Bearer " + token}, {"Content-Type", "application/json"}};
  }
  int post(std::string_view target, const std::string& token, std::string_view body = "") {
    return h.http("POST", target, body, bearer(token)).status;
  }

  std::ptrdiff_t logged(std::string_view part, std::string_view end = "") const {
    return std::ranges::count_if(h.log,
                                 [&](const std::string& line) { return line.find(part) != line.npos && line.ends_with(end); });
  }
  wire::Health health() { return wire::read_health(bytes_of(h.http("GET", "/v1/observe/head").body)).value(); }
  // The codes of this Broker's findings, beside two Brokers with the health `others`.
  std::string findings(const wire::Health* others = nullptr) {
    const wire::Health own = health();
    const diagnosis::BrokerReport brokers[] = {{"a", &own}, {"b", others}, {"c", others}};
    std::string out;
    for (const auto& finding : diagnosis::diagnose(std::span(brokers).first(others == nullptr ? 1 : 3), {}, {}))
      out += finding.code;
    return out;
  }

  users::User app{"app", {users::digest_of("nsq-key")}, {users::digest_of("http-key")}, {"t"}, {"t/*"}};
  users::User root{.name = "root", .tokens = {users::digest_of("root-key")}, .admin = true};
};

}  // namespace rq::sim
