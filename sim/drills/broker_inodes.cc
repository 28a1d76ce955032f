// A volume that has free bytes, but creates no file.
#include "io/sim/machine_disk.h"
#include "sim/drills/broker_scene.h"

namespace rq::sim::drills {

// The Broker has all that it deletes when it is short of bytes: a backlog, a history, and messages in a bootstrap window.
void a_lack_of_inodes_refuses_publishes_and_deletes_nothing(BrokerScene& s) {
  constexpr Number kOverdueMs = 5'000, kRetryMs = 1'100;
  s.vary_storage();
  s.config.storage.protective_eviction_enabled = true;
  s.config.storage.disk_pressure_grace_seconds = 0;
  s.config.queue.bootstrap_retention_seconds = 3'600;
  s.config.queue.bootstrap_window_yields = true;
  s.config.queue.topics_file = "topics.toml";
  s.disk.put("topics.toml", "[[topics]]\nname = 'kept'\nkeep_finished_seconds = 3600\n");
  s.start();
  const Number each = s.draw(1, 40);
  for (const Text topic : {"t", "kept", "window"}) {
    Client& consumer = s.consumer(topic == "t" ? 0 : 100, "", "c", topic);
    for (Number i = 0; i < each; ++i) s.publish(1, 20, topic);
    if (topic != "t") s.equal(s.finish_all(consumer), each, "deliveries");
    consumer.close();
  }
  s.pass(2 * kRetryMs);

  bool& lacks_inodes = static_cast<MachineDisk&>(s.disk).lacks_inodes;
  Client& other = s.connect("broker");
  for (Number round = 1; round <= 2; ++round) {
    const Number stored_bytes = s.bytes_in(".rqlog");
    lacks_inodes = true;
    Client& first = s.connect("broker");
    first.pub("new" + std::to_string(round), "m");
    s.start_watch();
    s.await([&] { return s.lines("broker disk_pressure_on") == round; }, 2 * kOverdueMs, "disk pressure");
    s.took(kOverdueMs, kOverdueMs + kRetryMs, "disk pressure");
    s.has(s.logged("broker disk_pressure_on").back(), "inodes and quotas", "a line");

    s.pass(s.one_of({0, 20'000, 130'000}));
    other.pub("t", "m");
    s.answers(other, "E_THROTTLED PUB disk pressure");
    s.replies(s.request("broker", "POST", "/pub?topic=t", "m"), 429, "inodes and quotas");
    s.replies(s.request("broker", "GET", "/v1/health"), 503, "disk_pressure");
    s.has(s.must("broker", "GET", "/v1/observe/head"), R"("starved":true)", "the head");
    s.equal(s.lines("broker refused_by_setting"), 0, "lines that blame a setting");

    lacks_inodes = false;
    s.await([&] { return s.lines("broker disk_pressure_off") == round; }, kRetryMs, "the pressure ends");
    s.pass(kRetryMs);
    s.expect(s.bytes_in(".rqlog") > stored_bytes, "no segment is deleted, and the publish that waited is stored");
    s.shows({{"disk_pressure", 0}, {"protective_evictions_total", 0}, {"topic_messages_total", 3 * each + 2 * round - 1}});
    other.pub("t", "m");
    s.answers(other, "OK");
  }
  s.equal(s.lines("broker history_released"), 0, "lines about a released history");
  s.equal(s.finish_all(s.consumer(100, "", "late", "window")), each, "deliveries from the bootstrap window");
  s.equal(s.finish_all(s.consumer(100)), each + 2, "deliveries from the backlog");

  // A lack of bytes does release the history, so it was not safe for some other reason.
  s.disk.claims_full = true;
  s.await([&] { return s.lines("broker history_released") > 0; }, 15'000, "a released history");
  s.disk.claims_full = false;
}

}  // namespace rq::sim::drills
