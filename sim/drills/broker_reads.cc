// What deliveries read from the disk.
#include <fmt/format.h>

#include "sim/drills/broker_scene.h"

namespace rq::sim::drills {

void scattered_messages_are_read_sparingly(BrokerScene& s) {
  s.config.storage.entry_cache_bytes = 1;
  s.start();
  const Number bytes = s.one_of({20, 2'000}), step = s.one_of({1, 2, 5});
  Client& first = s.consumer(100);
  for (int i = 0; i < 40; ++i) s.publish(1, bytes);
  for (Number i = 0; const Message& message : s.take(first))
    if (i++ % step != 0) first.fin(message.id);
  s.pass(20);
  Client& second = s.consumer(100);
  s.io.clear();
  first.close();
  s.equal(std::ssize(s.take(second)), 40 / step, "deliveries right after a consumer has left");
  if (bytes < 100 || step == 1)
    s.equal(s.io.count("read", ".rqlog"), 1, "reads for messages that lie close together");
  else
    s.at_most(s.io.bytes("read", ".rqlog") * 100 / (40 / step * bytes), 200, "percent of scattered bodies that is read");
  if (step == 2) s.at_most(s.io.count("read", ".rqlog"), 3, "reads for every second message");
  s.shows({{"consumer_fetch_batches_total", s.shown("consumer_fetch_requests_total") - s.shown("consumer_fetch_empty_total")},
           {"payload_read_duration_seconds_count", s.shown("consumer_fetch_batches_total")}});
}

void an_index_is_read_once(BrokerScene& s) {
  s.config.storage.max_segment_bytes = 20'000;
  s.config.storage.maintenance_startup_delay_seconds = 3'600;
  s.start();
  Client& first = s.consumer(2'500);
  for (const Text channel : {"d", "e"}) s.consumer(0, "", channel);
  for (int i = 0; i < 2; ++i) s.publish(500, 8);
  std::string commands;
  for (Number left = s.draw(1, 499); const Message& message : s.take(first))
    commands += left-- == 0 ? "REQ " + message.id + " 1\n" : "FIN " + message.id + "\n";
  first.send(commands);
  s.pass(kAtOnce);
  s.restart();
  s.io.clear();
  Client& lone = s.consumer(1);
  const Message message = s.take(lone).at(0);
  s.at_most(s.io.bytes("read", "/topics/"), 4'096, "bytes read for one requeued message");
  s.io.clear();
  Client &second = s.consumer(0, "", "d"), &third = s.consumer(0, "", "e");
  s.fix_latency(1'000);
  for (Client* consumer : {&second, &third}) consumer->rdy(100);
  lone.req(message.id, 0);
  for (Client* consumer : {&second, &third}) consumer->req(s.take(*consumer).at(0).id, 0);
  s.pass(kAtOnce);
  s.equal(s.io.count("read", ".rqidx"), 1, "reads of an index that several Channels need");
}

void the_cache_serves_those_who_keep_up(BrokerScene& s) {
  const Number bytes = s.one_of({1'000, 20'000});
  s.config.storage.entry_cache_bytes = bytes * 12;
  s.start();
  Client& consumer = s.consumer(0);
  s.publish(3, 1'000);
  s.publish(1, bytes * 13);
  s.publish(3, 1'000);
  for (int i = 0; i < 14; ++i) s.publish(1, bytes, "unread");
  s.io.clear();
  consumer.rdy(10);
  Number next = 1;
  for (const Message& message : s.take(consumer)) s.equal(number_after(message.body, ""), next++, "the next message");
  s.equal(s.io.bytes("read", ".rqlog"), bytes * 13, "bytes read where one body is too large for the cache");
  s.publish(1, bytes);
  s.take(consumer);
  s.equal(s.io.count("read", ".rqlog"), 1, "reads after a fresh message");
}

void a_failed_read_is_located(BrokerScene& s) {
  s.config.storage.max_segment_bytes = 200;
  s.config.storage.maintenance_startup_delay_seconds = 3'600;
  s.start();
  for (int i = 0; i < 2; ++i) s.publish(1, 128);
  s.restart();
  const std::string path = s.files(s.coin() ? ".rqlog" : ".rqidx").at(0), intact = s.disk.content(path);
  const Number harm = s.draw(0, 2);
  if (harm == 0) s.disk.spoil(path, intact.size() - 10);
  if (harm == 1) s.disk.rot(path, intact.size() - 10);
  if (harm == 2) s.disk.put(path, intact.substr(0, intact.size() - 10));
  Client& consumer = s.consumer(1);
  s.pass(kAtOnce);
  s.equal(std::ssize(consumer.messages()), 0, "deliveries from a damaged file");
  s.gives_up(harm == 0 ? "(errno 5)" : harm == 2 ? "ends early" : "position 1");
  s.has(s.process.ended()->reason, path.substr(6), "a reason");
  s.disk.remove(path);
  s.disk.put(path, intact);
  s.start();
}

}  // namespace rq::sim::drills
