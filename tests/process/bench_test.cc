// rustqueue-bench from outside, against a real rustqueued on loopback.
#include <gtest/gtest.h>
#include <signal.h>

#include <boost/json.hpp>
#include <regex>

#include "tests/process/program.h"

namespace rq::test {
namespace {

class Bench : public testing::Test {
 protected:
  void serve() {
    const std::string config = scratch.write(
        "config.toml", "[storage]\nmin_free_bytes = 0\ndisk_high_watermark_percent = 100\ndisk_low_watermark_percent = 99\n");
    broker = std::make_unique<Program>(std::vector<std::string>{"--config", config},
                                       std::map<std::string, std::string>{{"RUSTQUEUE_TCP_ADDRESS", "127.0.0.1:0"},
                                                                          {"RUSTQUEUE_HTTP_ADDRESS", "127.0.0.1:0"},
                                                                          {"RUSTQUEUE_IO_THREADS", "2"},
                                                                          {"RUSTQUEUE_DATA_PATH", scratch.path("data")}});
    const std::string serving = broker->wait_for_line("serving");
    ASSERT_NE(serving, "") << broker->out() << broker->err();
    tcp = field(serving, "tcp");
    http = field(serving, "http");
    address = "127.0.0.1:" + std::to_string(tcp);
  }
  void post(const std::string& target) {
    Connection connection(http);
    connection.send("POST " + target + " HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Length: 0\r\n\r\n");
    EXPECT_TRUE(connection.receive(10'000).starts_with("HTTP/1.1 200 ")) << target;
  }
  std::unique_ptr<Program> bench(std::vector<std::string> arguments) {
    arguments.insert(arguments.begin(), {"--address", address});
    return std::make_unique<Program>(arguments, std::map<std::string, std::string>{}, RQ_BENCH);
  }
  static boost::json::object report(const Program& program) {
    boost::system::error_code failed;
    const boost::json::value value = boost::json::parse(program.out(), failed);
    EXPECT_FALSE(failed) << program.out();
    return value.is_object() ? value.get_object() : boost::json::object();
  }
  ScratchDirectory scratch;
  std::unique_ptr<Program> broker;
  std::string address = "127.0.0.1:1";
  int tcp = 0, http = 0;
};

TEST_F(Bench, AgainstARealBrokerEverythingIsPublishedAndDelivered) {
  serve();
  auto run = bench({"--messages", "3000", "--batch-size", "16", "--producers", "4", "--consumers", "3", "--json"});
  EXPECT_EQ(run->wait(), 0) << run->err();
  EXPECT_EQ(run->err(), "") << "progress is for terminals";
  const boost::json::object json = report(*run);
  EXPECT_EQ(json.at("messages").as_int64(), 3000);
  EXPECT_EQ(json.at("received_unique_messages").as_int64(), 3000);
  EXPECT_EQ(json.at("missing_messages").as_int64(), 0);
  EXPECT_EQ(json.at("duplicate_messages").as_int64(), 0);
  EXPECT_EQ(json.at("address").as_string(), address);
  EXPECT_TRUE(json.at("topic").as_string().starts_with("benchmark-"));
  EXPECT_GT(json.at("publish_messages_per_second").to_number<double>(), 0);
  EXPECT_GT(json.at("latency_us_p50").as_int64(), 0);
  EXPECT_TRUE(broker->running());
}

TEST_F(Bench, AFixedRateRunWithWarmUpOnAKnownTopicPrintsALegibleReport) {
  serve();
  auto run = bench({"--rate", "400", "--duration-seconds", "1", "--warmup-seconds", "1", "--producers", "2", "--consumers", "1",
                    "--topic", "known", "--reuse-topic"});
  EXPECT_EQ(run->wait(), 0) << run->err();
  for (const char* words : {"fixed rate 400/s to known: 400 messages", "400 unique, 0 missing, 0 twice", "latency us p50"})
    EXPECT_NE(run->out().find(words), std::string::npos) << run->out();
}

TEST_F(Bench, AHostNameLeadsToTheBroker) {
  serve();
  address = "localhost:" + std::to_string(tcp);
  auto run = bench({"--messages", "100", "--consumers", "1", "--json"});
  EXPECT_EQ(run->wait(), 0) << run->err();
  EXPECT_EQ(report(*run).at("address").as_string(), address);
}

TEST_F(Bench, L_17_AtTheDrainLimitTheReportIsPrintedAndTheStatusIsOne) {
  serve();
  post("/topic/create?topic=held");
  post("/topic/pause?topic=held");
  auto run = bench({"--topic", "held", "--reuse-topic", "--messages", "100", "--drain-timeout-seconds", "5", "--json"});
  EXPECT_EQ(run->wait(), 1);
  EXPECT_EQ(run->err(), "");
  const boost::json::object json = report(*run);
  EXPECT_TRUE(json.at("drain_timed_out").as_bool());
  EXPECT_EQ(json.at("messages").as_int64(), 100);
  EXPECT_EQ(json.at("missing_messages").as_int64(), 100);
  EXPECT_FALSE(json.at("delivery_complete").as_bool());
}

TEST_F(Bench, ProgressIsALineOnATerminalAndGoneAtTheEnd) {
  serve();
  Program run({"--address", address, "--rate", "200", "--warmup-seconds", "2", "--duration-seconds", "2"}, {}, RQ_BENCH,
              Program::Stderr::terminal);
  EXPECT_EQ(run.wait(), 0) << run.err();
  const std::string clear = "\r\x1b[K", counts = "[1-9][0-9]* published, [0-9]+ received";
  // One line a second, so that each of two seconds has its own.
  for (const char* state : {"warm-up, publishing: ", "publishing: "})
    EXPECT_TRUE(std::regex_search(run.err(), std::regex("\r\x1b\\[K" + (state + counts)))) << run.err();
  EXPECT_TRUE(run.err().ends_with("received" + clear)) << run.err();
  EXPECT_EQ(run.err().find('\n'), std::string::npos) << run.err();
  EXPECT_TRUE(run.out().starts_with("fixed rate 200/s")) << run.out();
}

// Runs a program with its output on a device that is always full.
std::unique_ptr<Program> into_full(const char* program, std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(), {"-c", "exec \"$0\" \"$@\" >/dev/full", program});
  return std::make_unique<Program>(arguments, std::map<std::string, std::string>{}, "/bin/sh");
}

TEST_F(Bench, AReportThatCannotBeWrittenIsAFailure) {
  serve();
  const std::string why = "Error: the report cannot be written: No space left on device\n";
  for (const bool json : {false, true}) {
    std::vector<std::string> arguments{"--address", address, "--messages", "10", "--consumers", "0"};
    if (json) arguments.push_back("--json");
    const auto run = into_full(RQ_BENCH, arguments);
    EXPECT_EQ(run->wait(), 1);
    EXPECT_EQ(run->err(), why);
  }
}

TEST_F(Bench, ABrokerThatIsNotThereIsAnErrorWithoutAReport) {
  auto run = bench({"--json"});
  EXPECT_EQ(run->wait(), 1);
  EXPECT_EQ(run->out(), "");
  EXPECT_TRUE(run->err().starts_with("Error: ")) << run->err();
  EXPECT_NE(run->err().find("cannot connect to 127.0.0.1:1"), std::string::npos) << run->err();
}

TEST_F(Bench, ABrokerThatIsKilledEndsTheRun) {
  serve();
  auto run = bench({"--duration-seconds", "20", "--consumers", "1"});
  EXPECT_EQ(bench({"--messages", "50"})->wait(), 0);
  broker->signal(SIGKILL);
  EXPECT_EQ(run->wait(), 1);
  EXPECT_EQ(run->out(), "");
  EXPECT_TRUE(run->err().starts_with("Error: ")) << run->err();
}

TEST_F(Bench, WrongUseAndBrokenRulesAreToldApart) {
  auto rate = bench({"--rate", "15"});
  EXPECT_EQ(rate->wait(), 1);
  EXPECT_NE(rate->err().find("--rate 15 is below the number of producers, 16"), std::string::npos) << rate->err();
  for (const std::vector<std::string>& arguments :
       {std::vector<std::string>{"--bogus"}, {"--messages", "many"}, {"--rate", "-1"}}) {
    auto wrong = bench(arguments);
    EXPECT_EQ(wrong->wait(), 2) << wrong->err();
    EXPECT_EQ(wrong->out(), "");
    EXPECT_TRUE(arguments.size() < 2 ||
                wrong->err().find("\"" + arguments[1] + "\" is not a non-negative integer") != std::string::npos);
  }
  Program port({"--address", "127.0.0.1:69686"}, {}, RQ_BENCH);  // 4150 + 65536
  EXPECT_EQ(port.wait(), 1);
  EXPECT_NE(port.err().find("no such host and port"), std::string::npos) << port.err();
  auto help = bench({"--help"});
  EXPECT_EQ(help->wait(), 0);
  for (const char* flag :
       {"--address", "--topic", "--messages", "--message-bytes", "--producers", "--consumers", "--batch-size", "--warmup-seconds",
        "--duration-seconds", "--rate", "--drain-timeout-seconds", "--reuse-topic", "--json"})
    EXPECT_NE(help->out().find(flag), std::string::npos) << flag;
  auto version = bench({"--version"});
  EXPECT_EQ(version->wait(), 0);
  EXPECT_EQ(version->out(), "rustqueue-bench " RQ_VERSION "\n");
}

}  // namespace
}  // namespace rq::test
