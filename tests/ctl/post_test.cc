// consume --post, against a simulated endpoint.
#include <fmt/format.h>

#include <list>

#include "sim/worker/old_brokers.h"
#include "tests/ctl/worker.h"

namespace rq::ctl::test {
namespace {

// An HTTP function that keeps its connections.
class Function final : public sim::ScriptedServer {
 public:
  using ScriptedServer::ScriptedServer;

  static constexpr std::string_view kCrash = "crash", kHang = "hang";
  struct Request {
    std::string head, body;
    Instant at;
  };
  // It returns a status, perhaps with further lines of the head, or a whole response. One that ends in "..." stays open.
  std::function<std::string(const std::string& body)> answer;
  std::int64_t answer_ns = 20 * kMillisecond;
  std::vector<Request> requests;
  std::multiset<std::string> accepted;

 private:
  void on_bytes(Conversation& conversation, Instant now) override {
    const std::size_t end = conversation.input.find("\r\n\r\n");
    if (end == std::string::npos) return;
    const std::size_t bytes = std::stoul(conversation.input.substr(conversation.input.find("Content-Length: ") + 16));
    if (conversation.input.size() < end + 4 + bytes) return;
    requests.push_back({conversation.input.substr(0, end + 2), conversation.input.substr(end + 4, bytes), now});
    conversation.input.clear();
    const std::string status = answer ? answer(requests.back().body) : "200";
    if (status == kCrash) return conversation.close();
    if (status == kHang) return;
    if (status.starts_with("HTTP")) return status.ends_with("...") ? conversation.say(status) : conversation.say_last(status);
    if (status.starts_with('2')) accepted.insert(requests.back().body);
    conversation.say(fmt::format("HTTP/1.1 {} Status{}\r\nContent-Length: 2\r\n\r\nok", status.substr(0, 3), status.substr(3)),
                     answer_ns);
  }
};

class Posting : public Consuming {
 protected:
  Posting() { function.start(); }
  std::string line(const std::string& rest) {
    return "consume orders " + rest + " --post http://" + function.process().ip() + "/run?a=b";
  }
  void answer_all(const std::string& status) {
    function.answer = [status](const std::string&) { return status; };
  }
  std::int64_t seconds_between_requests() { return (function.requests.at(1).at - function.requests.at(0).at) / kSecond; }
  void use_old_brokers() {
    equip = [this](io::Host& host) -> io::Host& {
      std::set<std::string> addresses;
      for (const auto& broker : brokers)
        addresses.insert({broker->process().ip() + ":4150", broker->config.node.broadcast_address + ":4150"});
      return networks.emplace_back(host, std::move(addresses)).host;
    };
  }

  std::list<sim::worker::OldBrokers> networks;
  Function function{world, world.make_disk("function"), "function", "0.0.0.0:80"};
};

TEST_F(Posting, ARequestHasTheBodyTheIdAndTheAttempts) {
  fill(1);
  const std::string id = must("peek orders billing").substr(must("peek orders billing").find('\n') + 1, 16);
  answer_all("202");
  must(line("billing --count 1"));
  const Function::Request& request = function.requests.at(0);
  EXPECT_TRUE(request.head.starts_with("POST /run?a=b HTTP/1.1\r\n"));
  EXPECT_TRUE(has(request.head, "\r\nX-RustQueue-Message-Id: " + id + "\r\nX-RustQueue-Attempts: 1\r\n")) << request.head;
  EXPECT_EQ(request.body, "0");
  EXPECT_EQ(depth("orders billing"), 0);
}

TEST_F(Posting, AnythingButARefusalRequeuesAtOnce) {
  for (const auto& [status, said] : std::map<std::string, std::string>{{"307\r\nLocation: /run", "redirects are not followed"},
                                                                       {"400", "HTTP 400 Status \"ok\""},
                                                                       {"500", "HTTP 500"},
                                                                       {"504", "HTTP 504"},
                                                                       {"hang", "no response within 10m0s"}}) {
    fill(1);
    answer_all(status);
    function.requests.clear();
    const Result result = run(line("billing --count 1"));
    EXPECT_TRUE(has(result.err, said) && has(result.err, "the request failed for 1 of 1")) << result.err;
    EXPECT_EQ(function.requests.size(), 1u) << status;
  }
  EXPECT_EQ(letters(), 5u);
}

TEST_F(Posting, RetryAfterOnlyLengthensAWait) {
  const auto wait_after = [&](const std::string& status, const std::string& flags) {
    fill(1);
    function.requests.clear();
    function.answer = [&](const std::string&) { return function.requests.size() == 1 ? status : "200"; };
    run(line("shipping --backoff 10s " + flags));
    return seconds_between_requests();
  };
  EXPECT_EQ(wait_after("500\r\nRetry-After: 0", "--count 2"), 10);
  EXPECT_EQ(wait_after("500\r\nRetry-After: soon", "--count 2"), 10);
  EXPECT_EQ(wait_after("500\r\nRetry-After: 40", "--count 2"), 40);
  EXPECT_EQ(wait_after("429\r\nRetry-After: 7", "--count 1"), 7);
  EXPECT_EQ(wait_after("503\r\nRetry-After: 100", "--count 1"), 100);
  EXPECT_TRUE(has(function.requests.at(1).head, "X-RustQueue-Attempts: 1"));
}

TEST_F(Posting, AJobOfSeveralMinutesIsPostedOnce) {
  fill(1);
  function.answer_ns = 540 * kSecond;
  must(line("billing --count 1"));
  EXPECT_EQ(function.requests.size(), 1u);
}

// The worker's routine TOUCH comes only every five seconds, and a retry can come sooner.
TEST_F(Posting, AParkedJobIsNotPostedAfterItsCancellation) {
  use_old_brokers();
  for (std::int64_t ms = 100; ms < 12'000; ms += 700) {
    fill(1);
    const std::string peeked = must("peek orders billing"), id = peeked.substr(peeked.find('\n') + 1, 16);
    answer_all("503");
    function.requests.clear();
    meanwhile = [&](sim::ProgramProcess& process, const Result&) {
      ASSERT_TRUE(world.run_until([&] { return !function.requests.empty(); }, 10 * kSecond));
      world.run_for(ms * kMillisecond);
      EXPECT_EQ(of_clients("requeue_count"), 0);
      must("cancel orders --id " + id);
      world.run_for(20 * kMillisecond);  // A request may be on its way.
      answer_all("200");
      world.run_for(20 * kSecond);
      interrupt(process);
    };
    must(line("billing"));
    EXPECT_EQ(function.accepted.size(), 0u) << ms;
  }
}

TEST_F(Posting, AParkedJobWaitsForItsSilentBrokerWithoutAPlace) {
  use_old_brokers();
  publish(*brokers[0], "orders", 1, "held");
  answer_all("503");
  meanwhile = [&, name = "ctl-" + std::to_string(processes + 1)](sim::ProgramProcess& process, const Result&) {
    ASSERT_TRUE(world.run_until([&] { return !function.requests.empty(); }, 10 * kSecond));
    world.partition(name, "rustqueue-0");
    answer_all("200");
    publish(*brokers[1], "orders", 1, "other");
    world.run_for(15 * kSecond);
    EXPECT_EQ(function.accepted, std::multiset<std::string>{"other"});
    world.heal();
    world.run_for(30 * kSecond);
    interrupt(process);
  };
  must(line("billing"));
  EXPECT_EQ(function.accepted, (std::multiset<std::string>{"held", "other"}));
  EXPECT_EQ(letters(), 0u);
}

TEST_F(Posting, AnEndpointThatIsDownCostsNoDelivery) {
  const auto through_an_outage = [&](const std::string& kind) {
    fill(180);
    meanwhile = [&, name = "ctl-" + std::to_string(processes + 1)](sim::ProgramProcess& process, const Result& so_far) {
      if (kind == "silent") world.partition(name, "function");
      kind == "closed" ? function.stop() : answer_all(kind);
      world.run_for(200 * kSecond);
      const bool listens = kind != "closed" && kind != "silent";
      EXPECT_LE(of_clients("in_flight"), 4) << kind;
      EXPECT_TRUE(has(so_far.err, "the endpoint is unavailable")) << kind << ": " << so_far.err;
      EXPECT_EQ(has(so_far.err, "--hold 0"), listens) << so_far.err;
      EXPECT_EQ(has(so_far.err, "--hold"), listens) << so_far.err;
      world.heal();
      if (kind == "closed") function.start();
      answer_all("200");
      world.run_for(200 * kSecond);
      EXPECT_TRUE(so_far.err.ends_with("the endpoint answers again\n")) << kind << ": " << so_far.err;
      interrupt(process);
    };
    must(line("billing --parallel 4"));
    EXPECT_EQ(depth("orders billing"), 0) << kind;
  };
  for (const char* kind : {"closed", "silent", "crash", "429", "502", "503"}) through_an_outage(kind);
  EXPECT_EQ(function.accepted.size(), 1'080u);
  EXPECT_EQ(letters(), 0u);
  fill(1);
  answer_all("503");
  bugs.set({"post_requeues_a_refused_message"});
  meanwhile = [&](sim::ProgramProcess&, const Result&) { world.at(10 * kSecond, [&] { answer_all("200"); }); };
  run(line("billing --count 1"));
  EXPECT_EQ(letters(), 1u);
}

TEST_F(Posting, StopsDuringAnOutageCostNoDelivery) {
  fill(8);
  answer_all("503");
  for (int stop = 0; stop < 3; ++stop) {
    meanwhile = [&](sim::ProgramProcess& process, const Result&) {
      world.run_for(10 * kSecond);
      interrupt(process);
      EXPECT_TRUE(world.run_until([&] { return !process.running(); }, kSecond));
    };
    must(line("billing --parallel 8"));
  }
  answer_all("200");
  must(line("billing --parallel 8 --count 8"));
  EXPECT_EQ(function.accepted.size(), 8u);
  EXPECT_EQ(letters(), 0u);
}

TEST_F(Posting, OnlyAHoldMakesAnOutageCostDeliveries) {
  fill(6);
  function.stop();
  meanwhile = [&](sim::ProgramProcess& process, const Result&) {
    world.run_for(1'550 * kSecond);
    interrupt(process);
  };
  must(line("billing --parallel 8"));
  EXPECT_EQ(letters(), 0u);
  const Instant began = world.now();
  EXPECT_TRUE(has(run(line("billing --parallel 8 --count 6 --hold 1m")).err, "the endpoint is still unavailable"));
  EXPECT_GE(world.now() - began, 60 * kSecond);
  EXPECT_EQ(letters(), 6u);
}

TEST_F(Posting, WithoutAHoldARefusalIsAFailureButAFailedConnectionIsNot) {
  for (const char* status : {"crash", "429", "502", "503"}) {
    fill(1);
    answer_all(status);
    function.requests.clear();
    EXPECT_TRUE(has(run(line("billing --count 1 --hold 0")).err, "the request failed for 1 of 1")) << status;
    EXPECT_EQ(function.requests.size(), 1u) << status;
  }
  fill(30);
  function.stop();
  meanwhile = [&](sim::ProgramProcess&, const Result& so_far) {
    world.run_for(200 * kSecond);
    EXPECT_TRUE(has(so_far.err, "the worker pauses") && !has(so_far.err, "--hold")) << so_far.err;
    answer_all("200");
    function.start();
  };
  must(line("billing --count 30 --parallel 4 --hold 0"));
  EXPECT_EQ(letters(), 4u);
}

TEST_F(Posting, RetriesAndNewMessagesShareTheRate) {
  function.answer = [](const std::string& body) { return body == "bad" ? "503" : "200"; };
  publish_everywhere("orders", 1, "bad");
  fill(30);
  meanwhile = [&](sim::ProgramProcess& process, const Result&) {
    EXPECT_TRUE(world.run_until([&] { return function.accepted.size() == 30; }, 200 * kSecond)) << function.accepted.size();
    interrupt(process);
  };
  must(line("shipping --parallel 4 --rate 20/m"));
  EXPECT_GT(function.requests.size(), 40u);
  for (std::size_t i = 20; i < function.requests.size(); ++i)
    EXPECT_GE(function.requests[i].at - function.requests[i - 20].at, 60 * kSecond);
}

TEST_F(Posting, AMessageThatIsAlwaysRefusedDoesNotStopTheOthers) {
  for (const char* status : {"crash", "502", "503", "503\r\nRetry-After: 2", "429\r\nRetry-After: 3600"}) {
    function.answer = [&](const std::string& body) { return std::string(body == "poison" ? status : "200"); };
    function.accepted.clear();
    publish(*brokers[0], "orders", 1, "poison");
    meanwhile = [&](sim::ProgramProcess& process, const Result& so_far) {
      world.run_for(3 * kSecond);
      for (std::size_t round = 1; round <= 20; ++round) {
        fill(3);
        world.run_for(3 * kSecond);
        EXPECT_EQ(function.accepted.size(), 3 * round) << status;
      }
      const bool crashes = status == Function::kCrash || has(status, "502");
      EXPECT_TRUE(!crashes || has(so_far.err, "while the endpoint answers other messages")) << so_far.err;
      interrupt(process);
    };
    must(line("billing --parallel 2"));
  }
  EXPECT_EQ(letters(), 4u);  // The last one still waits for its Retry-After.
}

TEST_F(Posting, AMessageThatKillsTheEndpointCostsItsNeighboursNoDelivery) {
  function.answer = [&](const std::string& body) {
    function.answer_ns = body == "long" ? 8 * kSecond : 50 * kMillisecond;
    if (body != "poison") return "200";
    world.at(kMillisecond, [&] { function.stop(); });
    world.at(400 * kMillisecond, [&] { function.start(); });
    return "hang";
  };
  for (const char* body : {"poison", "short", "long"}) publish(*brokers[0], "orders", 1, body);
  meanwhile = [&](sim::ProgramProcess& process, const Result&) {
    for (int round = 0; round < 100; ++round) {
      fill(2);
      world.run_for(kSecond);
    }
    world.run_for(10 * kSecond);
    EXPECT_EQ(depth("orders billing"), 0);
    interrupt(process);
  };
  must(line("billing --parallel 4"));
  EXPECT_EQ(letters(), 1u);
  EXPECT_TRUE(has(must("dead-letters list orders billing"), "poison"));
}

TEST_F(Posting, ABusyEndpointCostsNoDelivery) {
  Instant free_at{};
  function.answer = [&](const std::string&) {
    if (world.now() < free_at) return "503";
    free_at = world.now() + 400 * kMillisecond;
    return "200";
  };
  fill(120);
  must(line("billing --parallel 8 --count 120"));
  EXPECT_EQ(letters(), 0u);
}

TEST_F(Posting, OnlyACompleteResponseFinishesAMessage) {
  const std::string ok = "HTTP/1.1 200 OK\r\n", chunked = "Transfer-Encoding: chunked\r\n";
  const auto padded = [&](std::size_t bytes) { return ok + "X-Debug: " + std::string(bytes, 'x') + "\r\n\r\n"; };
  std::string interim;
  for (int i = 0; i < 1'000; ++i) interim += "HTTP/1.1 102 Processing\r\n\r\n";
  const std::pair<std::string, std::string> cases[] = {
      {padded(250'000), ""},
      {interim + ok + "\r\n", ""},
      {"HTTP/1.1 200 OK\nContent-Length: 2\n\nok", ""},
      {ok + chunked + "\r\n2\r\nok\r\n", "the connection failed after the status 200"},
      {ok + "Content-Length: 9\r\n\r\nok", "the connection failed after the status 200"},
      {ok + "Content-Length: 9\r\n\r\n...", "the response did not end within 10m0s"},
      {padded(270'000), "its head is larger than 256 KiB"},
      {ok + chunked + chunked + "\r\n0\r\n\r\n", "not valid HTTP"},
      {"HTTP/1.1 400 Bad\r\n\r\nno\x1b[2J order", "[2J order\""}};
  for (const auto& [response, said] : cases) {
    fill(1);
    answer_all(response);
    function.requests.clear();
    const std::size_t before = letters();
    const std::string errors = run(line("billing --count 1 --hold 2s")).err;
    EXPECT_TRUE(has(errors, said) && !has(errors, "\x1b")) << errors;
    EXPECT_EQ(letters() - before, said.empty() ? 0u : 1u) << said;
    EXPECT_EQ(function.requests.size() > 1, has(said, "the connection failed")) << said;
  }
}

TEST_F(Posting, ARowOfOneCustomersMessagesPassesAnEndpointThatHasJustServedMany) {
  function.answer = [](const std::string& body) { return body == "down" ? "503" : "200"; };
  for (const char* body : {"up", "up", "up", "down", "up", "up"}) publish(*brokers[0], "orders", 60, body);
  meanwhile = [&](sim::ProgramProcess& process, const Result&) {
    EXPECT_TRUE(world.run_until([&] { return function.accepted.size() == 300; }, 20 * kSecond));
    interrupt(process);
  };
  must(line("shipping"));
}

TEST_F(Posting, HealthyMessagesGoOnBehindARowAndAmongAMajorityOfRefusedOnes) {
  function.answer = [](const std::string& body) { return std::stoi(body) < 20 || std::stoi(body) % 5 < 3 ? "503" : "200"; };
  sim::Client producer(world, world.make_disk("many"), "many");
  ASSERT_TRUE(producer.connect(brokers[0]->process().ip() + ":4150"));
  for (int job = 0; job < 1'220; ++job) producer.pub("orders", std::to_string(job));
  meanwhile = [&](sim::ProgramProcess& process, const Result&) {
    EXPECT_TRUE(world.run_until([&] { return function.accepted.size() == 480; }, 240 * kSecond)) << function.accepted.size();
    interrupt(process);
  };
  must(line("shipping --parallel 8"));
}

TEST_F(Posting, DoctorNamesAFunctionWhoseRunsAllTimeOut) {
  publish(*brokers[0], "orders", 50);
  answer_all("hang");
  meanwhile = [&](sim::ProgramProcess& process, const Result&) {
    world.run_for(130 * kSecond);
    for (int look = 0; look < 8; ++look) {
      EXPECT_TRUE(has(run("doctor").out, "orders/shipping")) << look;
      world.run_for(12 * kSecond);
    }
    interrupt(process);
  };
  must(line("shipping"));
}

TEST_F(Posting, ARejectedMessageIsADeadLetterAtOnceAndKeepsItsCause) {
  fill(1);
  const std::string rows = must("peek orders shipping"), id = rows.substr(rows.find('\n') + 1, 16);
  answer_all("422");
  EXPECT_TRUE(has(run(line("shipping --count 1 --reject 400,410 --reject 422")).err, "it is rejected"));
  world.run_for(kSecond);
  brokers[0]->kill();
  restart(*brokers[0]);
  EXPECT_EQ(depth("orders shipping"), 0);
  EXPECT_TRUE(has(must("dead-letters list orders shipping"), "\trejected\t"));
  EXPECT_TRUE(has(must("find orders --id " + id), "cause: rejected"));
  for (const char* flags : {"--reject 200", "--reject 503", "--reject 4xx", "--content-type json"})
    EXPECT_EQ(run(line(std::string("shipping ") + flags)).status, 2) << flags;
}

TEST_F(Posting, TheWorkerNamesTheBrokersLimits) {
  fill(1);
  answer_all("500\r\nRetry-After: 86400");
  const std::string said = run(line("shipping --count 1 --timeout 1h --backoff 2h")).err;
  for (const char* part : {"--timeout cannot work", "--backoff cannot work", "comes after 1h0m0s"})
    EXPECT_TRUE(has(said, part)) << said;
  EXPECT_EQ(lines_of(said), 4u) << said;
}

}  // namespace
}  // namespace rq::ctl::test
