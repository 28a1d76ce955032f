// Three real Brokers with the Channel orders/billing, and what the Console and `doctor` say about them.
#pragma once

#include <fmt/format.h>

#include "core/diagnosis/examination.h"
#include "tests/console/stage.h"

namespace rq::console {

class Incidents : public Stage {
 protected:
  void SetUp() override {
    adapt = [this](broker::Config& config, sim::SimDisk&) {
      config.queue.max_delivery_attempts = 5;
      config.queue.max_ack_gap = ack_window;
      config.queue.http_consumers = pulling;
    };
    begin(3);
    options.refresh_ns = 4 * kSecond;
    boot();
    for (std::size_t i = 0; i < 3; ++i) {
      post(static_cast<int>(i) + 1, "/topic/create?topic=orders");
      make_channel(i, "orders", "billing");
    }
  }

  // A consumer on the first Broker. It answers a message with "FIN", with "REQ", or not at all.
  void subscribe(int ready, std::string_view identity = {}) {
    consumer = std::make_unique<sim::Client>(*world, *disk, "consumer");
    ASSERT_TRUE(consumer->connect("b1:4150"));
    if (!identity.empty()) consumer->identify(identity);
    consumer->send(fmt::format("SUB orders billing\nRDY {}\n", ready));
  }
  void pass(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      if (each_second) each_second();
      world->run_for(kSecond);
      if (consumer) answer_messages();
    }
  }
  void answer_messages() {
    while (const auto message = consumer->message(0))
      if (answer) consumer->send(answer(message->id));
  }
  void post(int broker, std::string_view target, std::string_view body = {}) {
    const auto reply = ask(fmt::format("b{}:4151", broker), "POST", target, body, {{"Content-Type", "application/json"}});
    ASSERT_EQ(reply.status, 200) << reply.body;
  }

  // "code subject: command" for each finding, on which both have to agree.
  std::string findings() {
    diagnosis::Examination examination;
    for (int reading = 0; reading < 2; ++reading) {
      for (const std::string& broker : options.brokers) examination.add(broker, bytes_of(ask(broker, "GET", "/v1/observe").body));
      pass(5);
    }
    std::string doctor, console;
    found = examination.findings({});
    for (const diagnosis::Finding& one : found) doctor += fmt::format("{} {}: {}\n", one.code, one.subject, one.fix);
    const kube::Json now = snapshot();
    for (const kube::Json& one : kube::list_at(now, {"anomalies"})) {
      const std::string_view fix = kube::text_at(one, {"fix"});
      EXPECT_TRUE(fix.empty() || fix.ends_with(" --brokers b1:4151,b2:4151,b3:4151")) << fix;
      console += fmt::format("{} {}: {}\n", kube::text_at(one, {"code"}), kube::text_at(one, {"subject"}),
                             fix.substr(0, fix.find(" --brokers")));
    }
    EXPECT_EQ(console, doctor);
    return doctor;
  }
  std::string why() {
    return std::string(kube::text_at(boost::json::parse(get("/api/v1/clients?topic=orders&channel=billing").body), {"why"}));
  }

  std::vector<diagnosis::Finding> found;  // by the last call of findings()
  std::uint64_t ack_window = 8;
  bool pulling = false;
  std::unique_ptr<sim::Client> consumer;
  std::function<std::string(const std::string& id)> answer;
  std::function<void()> each_second;
};

}  // namespace rq::console
