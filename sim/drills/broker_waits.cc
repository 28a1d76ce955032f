// Whatever waits for something else goes on as soon as that has happened, without further traffic to wake it.
#include <fmt/format.h>

#include "sim/drills/broker_scene.h"

namespace rq::sim::drills {

void a_stop_ends_with_the_last_lease(BrokerScene& s) {
  s.start();
  const Number lease = s.draw(1'000, 4'000);
  Client& consumer = s.consumer(5, fmt::format(R"({{"msg_timeout":{}}})", lease));
  s.start_watch();
  s.publish(s.draw(1, 5));
  const Number held = std::ssize(s.take(consumer));
  s.process.request_stop();
  s.expect(consumer.wait_closed(5'000), "the consumer is disconnected");
  s.took(lease, lease + kAtOnce, "the wait for a consumer that never answers");
  s.end(Ending::stop);
  s.start();
  s.equal(s.finish_all(s.consumer(5)), held, "deliveries after the stop");
}

void a_channel_resumes_when_another_frees_the_gap_budget(BrokerScene& s) {
  s.config.limits.node_gap_bytes = 8'192;
  s.start();
  Client &modest = s.consumer(100), &greedy = s.consumer(100, "", "c", "u");
  const auto postpone = [&](Client& consumer, Number count, Text topic) {
    s.publish(count, 20, topic);
    for (const Message& message : s.take(consumer)) consumer.req(message.id, 600'000);
    s.pass(kAtOnce);
  };
  postpone(modest, s.draw(4, 6), "t");
  postpone(greedy, 40, "u");
  s.publish(1);
  s.pass(s.draw(100, 3'000));
  s.equal(s.finish_all(modest), 0, "deliveries beyond the budget");
  s.post(s.coin() ? "/channel/empty?topic=u&channel=c" : "/topic/delete?topic=u");
  s.expect(modest.message(2 * kAtOnce).has_value(), "a delivery once the budget is free");
}

void a_declared_channel_returns_after_its_fence(BrokerScene& s) {
  s.config.security.console_management_enabled = true;
  s.config.queue.topics_file = "topics.toml";
  s.disk.put("topics.toml", "[[topics]]\nname = 't*'\nchannels = [{ name = 'c' }, { name = 'd' }]\n");
  s.start();
  const Number fence = s.draw(500, 3'000), count = s.draw(1, 5);
  s.post("/v1/manage/fences/sync", fmt::format(R"({{"channels":[{{"topic":"t","channel":"d","until_ms":{}}}]}})",
                                               s.process.process().host()->clock.wall().ns / kMillisecond + fence));
  s.publish(1);
  s.shows({{"channels", 1}});
  s.pass(fence + 1'000);
  s.publish(count);
  s.shows({{"channels", 2}});
  s.pass(2'000);
  s.equal(s.finish_all(s.consumer(10, "", "d")), count, "messages that were published after the fence");
}

void an_ephemeral_topic_waits_for_its_first_channel(BrokerScene& s) {
  s.start();
  const Number count = s.draw(1, 9);
  const auto consumer = [&](Text name) -> Client& {
    return s.consumer(10, "", fmt::format("{}{}", name, s.coin() ? "#ephemeral" : ""), "t#ephemeral");
  };
  s.publish(count, 20, "t#ephemeral");
  Client &first = consumer("c"), &second = consumer("d");
  s.publish(1, 20, "t#ephemeral");
  s.equal(s.finish_all(first), count + 1, "messages for the first Channel");
  s.equal(s.finish_all(second), 1, "messages for a later Channel");
  s.post("/topic/delete?topic=t%23ephemeral");
}

void an_ephemeral_channel_waits_for_its_last_consumer(BrokerScene& s) {
  s.start();
  const Number count = s.draw(1, 9);
  Client &leaving = s.consumer(s.draw(0, 9), "", "c#ephemeral"), &staying = s.consumer(0, "", "c#ephemeral");
  s.publish(count);
  s.take(leaving);
  leaving.close();
  s.pass(kAtOnce);
  s.shows({{"channels", 1}});
  staying.rdy(10);
  s.equal(s.finish_all(staying), count, "messages for the consumer that stayed");
  staying.close();
  s.pass(kAtOnce);
  s.shows({{"channels", 0}});
}

}  // namespace rq::sim::drills
