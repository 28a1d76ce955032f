// What an operator meets: token files, what logs never show, a bug's last words.
#include <gtest/gtest.h>
#include <signal.h>

#include <filesystem>

#include "tests/process/program.h"

namespace rq::test {
namespace {

class Operate : public testing::TestWithParam<const char*> {
 protected:
  std::map<std::string, std::string> environment() const {
    return {{"RUSTQUEUE_TCP_ADDRESS", "127.0.0.1:0"},
            {"RUSTQUEUE_HTTP_ADDRESS", "127.0.0.1:0"},
            {"RUSTQUEUE_DATA_PATH", scratch.path("data")},
            {"RUSTQUEUE_IO_THREADS", GetParam()},
            {"RUST_LOG", "debug"}};
  }
  // Thresholds that fit any machine, then more.
  std::string config(const std::string& more) const {
    return scratch.write("config.toml",
                         "[storage]\nmin_free_bytes = 0\ndisk_high_watermark_percent = 100\n"
                         "disk_low_watermark_percent = 99\n" +
                             more);
  }
  static std::string request(const std::string& head, const std::string& body) {
    return head + " HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nConnection: close\r\nContent-Length: " +
           std::to_string(body.size()) + "\r\nAuthorization: Bearer the-admin-token\r\n\r\n" + body;
  }
  ScratchDirectory scratch;
};
INSTANTIATE_TEST_SUITE_P(IoThreads, Operate, testing::Values("0", "2"), [](const auto& mode) { return std::string(mode.param); });

TEST_P(Operate, B_11_AnEmptyTokenFileFailsTheCheckAndTheStart) {
  const std::string path = config("[security]\nadmin_token_file = \"" + scratch.write("admin.token", "\n") + "\"\n");
  Program check({"--check-config", "--config", path}, environment());
  EXPECT_EQ(check.wait(), 1);
  EXPECT_NE(check.err().find("admin.token"), std::string::npos) << check.err();
  EXPECT_FALSE(std::filesystem::exists(scratch.path("data")));
  Program start({"--config", path}, environment());
  EXPECT_EQ(start.wait(), 1);
  EXPECT_TRUE(start.err().starts_with("Error: ")) << start.err();
  EXPECT_NE(start.err().find("admin.token"), std::string::npos) << start.err();
  scratch.write("admin.token", "secret\n");
  Program again({"--config", path}, environment());
  EXPECT_NE(again.wait_for_line("serving"), "") << again.err();
}

// At its most talkative, through good requests, bad ones and a clean stop.
TEST_P(Operate, LogsShowNoMessageBodyTokenOrSecretOfAPeer) {
  const std::string path = config("[security]\nadmin_token_file = \"" + scratch.write("admin.token", "the-admin-token") + "\"\n");
  Program program({"--config", path}, environment());
  EXPECT_NE(program.wait_for_line("routes_without_token classes=publish,registry,console"), "") << program.out();
  const std::string serving = program.wait_for_line("serving");
  ASSERT_NE(serving, "") << program.err();
  {
    Connection client(field(serving, "tcp"));
    client.send(std::string("  V2PUB t\n\0\0\0\x0cmarker-bodysSUB t c\nRDY 1\n", 40));
    EXPECT_NE(client.receive(66).find("marker-body"), std::string::npos);
  }
  for (const std::string bad : {"marker-command\n", "AUTH\n", "PUB marker!name\n", "IDENTIFY\n"}) {
    Connection client(field(serving, "tcp"));
    client.send("  V2" + bad + std::string("\0\0\0\x0d", 4) + "marker-secret");
    client.receive(12);
  }
  const int http = field(serving, "http");
  const auto response_to = [http](const std::string& head, const std::string& body) {
    Connection client(http);
    client.send(request(head, body));
    return client.receive(100'000);
  };
  EXPECT_TRUE(response_to("POST /pub?topic=t", "marker-body").starts_with("HTTP/1.1 200 "));
  EXPECT_TRUE(response_to("POST /v1/drain", "{\"marker-body\"").starts_with("HTTP/1.1 400 "));
  EXPECT_NE(response_to("POST /v1/drain", "{}").find("\"draining\":true"), std::string::npos);
  EXPECT_NE(program.wait_for_line("drain enabled=true freeze_deliveries=false"), "");
  program.signal(SIGTERM);
  EXPECT_EQ(program.wait(), 0) << program.err();
  EXPECT_NE(program.out().find("client_error"), std::string::npos) << program.out();
  EXPECT_NE(program.out().find("stopped released="), std::string::npos) << program.out();
  for (const char* marker : {"marker", "the-admin-token"})
    EXPECT_EQ((program.out() + program.err()).find(marker), std::string::npos) << program.out() << program.err();
}

class Start : public Operate {};
INSTANTIATE_TEST_SUITE_P(IoThreads, Start, testing::Values("0"), [](const auto& mode) { return std::string(mode.param); });

TEST_P(Start, ATokenFileMayHaveAByteOrderMarkButNoSecondLine) {
  const std::string token = scratch.write("admin.token", "# for the admins\nthe-admin-token\n");
  const std::string path = config("[security]\nadmin_token_file = \"" + token + "\"\n");
  Program refused({"--config", path}, environment());
  ASSERT_EQ(refused.wait_for_line("serving"), "");
  EXPECT_EQ(refused.wait(), 1);
  EXPECT_NE(refused.err().find("admin.token has a second line"), std::string::npos) << refused.err();
  scratch.write("admin.token", "\xef\xbb\xbfthe-admin-token\r\n");
  Program program({"--config", path}, environment());
  const int http = field(program.wait_for_line("serving"), "http");
  for (const std::string mark : {"", "\xef\xbb\xbf"}) {
    std::string text = request("POST /topic/create?topic=t", "");
    Connection client(http);
    client.send(text.insert(text.find("the-admin-token"), mark));
    EXPECT_EQ(client.receive(12), "HTTP/1.1 200");
  }
}

TEST_P(Start, TheDirectoryOfNsqdIsRefusedUntouchedUnlessABrokerAlreadyUsesIt) {
  std::filesystem::create_directory(scratch.path("data"));
  scratch.write("data/nsqd.dat", "{}");
  Program refused({"--config", config("")}, environment());
  ASSERT_EQ(refused.wait_for_line("serving"), "");
  EXPECT_EQ(refused.wait(), 1);
  EXPECT_NE(refused.err().find("holds the data of nsqd (nsqd.dat)"), std::string::npos) << refused.err();
  EXPECT_EQ(std::filesystem::remove_all(scratch.path("data")), 2u);
  for (int start = 0; start < 2; ++start) {
    Program program({"--config", config("")}, environment());
    ASSERT_NE(program.wait_for_line("serving"), "") << program.err();
    program.signal(SIGTERM);
    EXPECT_EQ(program.wait(), 0);
    scratch.write("data/nsqd.dat", "{}");
  }
}

TEST_P(Start, OverriddenKeysAndADoubtfulValueAreToldByTheCheckAndByTheLog) {
  const std::string path = config("data_path = \"/elsewhere\"\n[queue]\nmax_delivery_attempts = 1\n");
  auto variables = environment();
  variables["POD_NAME"] = "queue-4";
  Program check({"--check-config", "--config", path}, variables);
  EXPECT_EQ(check.wait(), 0);
  EXPECT_EQ(check.out(), "configuration is valid\n");
  EXPECT_TRUE(check.err().starts_with("Warning: queue.max_delivery_attempts is 1")) << check.err();
  EXPECT_TRUE(check.err().ends_with("number\nWarning: RUSTQUEUE_DATA_PATH overrides storage.data_path of the file\n"))
      << check.err();
  Program program({"--config", path}, variables);
  ASSERT_NE(program.wait_for_line("serving"), "") << program.err();
  for (const char* told : {"key=storage.data_path variable=RUSTQUEUE_DATA_PATH", "key=node.id variable=POD_NAME",
                           "key=network.tcp_address variable=RUSTQUEUE_TCP_ADDRESS", "configuration_doubtful"})
    EXPECT_NE(program.out().find(told), std::string::npos) << told << "\n" << program.out();
  EXPECT_EQ(program.out().find("key=network.io_threads"), std::string::npos) << "its variable has the same value";
  Program unlimited({"--check-config", "--config", config("[queue]\nmax_delivery_attempts = 0\n")});
  EXPECT_EQ(unlimited.wait(), 0);
  EXPECT_EQ(unlimited.err(), "");
}

}  // namespace
}  // namespace rq::test
