// One disk call fails, or one byte is damaged. The Broker must say so, even where no message is lost by it.
#include <fmt/format.h>

#include <algorithm>

#include "sim/drills/broker_scene.h"

namespace rq::sim::drills {

namespace {

enum class Call : std::uint8_t { sync, write, read };

// Arms one kind of failure, and takes it back as soon as a call has failed.
bool fails_once(BrokerScene& s, Call kind, const std::function<bool()>& goes_on) {
  const auto failures = [&] { return s.world.counts().sync_failures + s.world.counts().io_errors; };
  const std::uint64_t before = failures();
  (kind == Call::sync    ? s.disk.faults.sync_fail
   : kind == Call::write ? s.disk.faults.write_io_error
                         : s.disk.faults.read_io_error) = static_cast<std::uint32_t>(s.one_of({30, 100, 300}));
  s.world.run_until([&] { return failures() > before || !goes_on(); }, 12 * kSecond);
  s.disk.faults = {};
  return failures() > before;
}

}  // namespace

void a_failed_call_ends_the_broker(BrokerScene& s) {
  s.vary_storage();
  s.config.storage.journal_bytes = 65'536;
  for (int round = 0; round < 4; ++round) {
    s.start();
    s.defer(3'000'000);
    Load load(s);
    for (const char* topic : {"t", "u"}) {
      load.add_producer(topic, 2);
      load.add_consumer(topic, "c", 3);
    }
    load.order(20);
    load.run_until(s.one_of({0, 10, 40}), 0);
    const auto works = [&] {
      load.step();
      return true;
    };
    if (fails_once(s, static_cast<Call>(s.draw(0, 2)), works)) s.gives_up("(errno 5)");
    s.end(s.coin() ? Ending::kill : Ending::power_loss);
  }
  s.start();
}

void a_failed_call_ends_a_start(BrokerScene& s) {
  s.vary_storage();
  s.config.storage.journal_bytes = 65'536;
  for (int round = 0; round < 8; ++round) {
    s.start();
    s.publish(8);
    s.equal(s.finish_all(s.consumer(10)), 8, "deliveries");
    s.end(Ending::kill);
    s.process.boot();
    const auto kind = static_cast<Call>(s.draw(0, 2));
    // The last fsync of a start is that of the reserve, which has no data. An index file that cannot be read is rebuilt.
    const auto opens = [&] { return !s.process.serving() && s.process.broker().engine().reserve_held() == 0; };
    if (fails_once(s, kind, opens) && kind != Call::read) s.gives_up("(errno 5)");
    s.pass(kAtOnce);
    s.end(Ending::kill);
  }
  s.start();
}

void a_flipped_bit_is_found(BrokerScene& s) {
  s.start();
  Client& consumer = s.consumer(1);
  for (int i = 0; i < 4; ++i) s.publish(1);
  s.equal(s.finish_all(consumer), 4, "deliveries");
  s.end(Ending::kill);
  const std::string path = s.files(s.has_journal() ? ".journal"
                                   : s.coin()      ? ".wal"
                                                   : ".rqlog")
                               .at(0),
                    intact = s.disk.content(path);
  const Number block = s.has_journal() ? s.draw(0, 5) : 0;
  std::string damaged = intact;
  damaged.at(static_cast<std::size_t>(block * 4'096 + s.draw(0, 28))) ^= 1;
  s.disk.put(path, damaged);
  // The journal begins with two copies of its header, and one of them is enough.
  if (!s.has_journal() || block >= 2) {
    s.process.boot();
    s.gives_up(path.substr(path.rfind('/') + 1));
    s.has(s.process.ended()->reason, fmt::format("offset {}", block * 4'096), "a reason");
    s.expect(s.disk.content(path) == damaged, "a refused start changes nothing");
    s.disk.put(path, intact);
  }
  s.start();
  s.counts(s.channel().ack_cursor, 4, "finished messages");
}

void a_bad_sector_is_located(BrokerScene& s) {
  s.start();
  for (int i = 0; i < 10; ++i) s.publish(1, 20'000);
  s.end(Ending::stop);
  const std::string path = s.files(".rqlog").at(0), intact = s.disk.content(path);
  const Number at = s.draw(0, std::ssize(intact) - 1);
  s.disk.spoil(path, static_cast<std::uint64_t>(at));
  s.process.boot();
  s.gives_up("(errno 5)");
  s.between(number_after(s.process.ended()->reason, "offset "), std::max<Number>(0, at - 30'000), at, "an offset");
  s.disk.remove(path);
  s.disk.put(path, intact);
  s.start();
  s.equal(s.finish_all(s.consumer(10)), 10, "deliveries");
}

void a_lost_segment_is_reported(BrokerScene& s) {
  s.config.storage.max_segment_bytes = 200;
  s.start();
  s.consumer(0);
  const std::string manifest = s.disk.content(s.files("manifest").at(0));
  for (Number count = s.draw(5, 9); count > 0; --count) s.publish(1);
  s.end(Ending::stop);
  // This is what a crash just after a rotation leaves.
  std::vector<std::string> segments = s.files(".rqlog");
  s.disk.put(s.files("manifest").at(0), manifest);
  s.disk.put(segments.back(), s.disk.content(segments.back()).substr(0, static_cast<std::size_t>(s.one_of({0, 60}))));
  segments.pop_back();
  const bool loses = s.draw(0, 3) > 0;
  if (loses) s.disk.remove(s.coin() ? segments.back() : segments.front());
  s.start();
  s.equal(s.lines("broker storage_damage"), loses ? 1 : 0, "reports of damage");
  const Number left = s.bytes_in(".rqlog") / 92;
  s.expect((s.channel().ack_cursor == 0) == s.disk.exists(segments.front()), "the ack floor passes a lost first segment");
  s.publish(1);
  s.counts(s.channel().depth, left + 1, "depth");
  s.equal(s.finish_all(s.consumer(10)), left + 1, "deliveries");
  s.restart();
}

void a_failed_commit_is_named(BrokerScene& s) {
  s.start();
  Client &consumer = s.consumer(1), &producer = s.connect("broker");
  s.publish(1, 128);
  const Message message = s.take(consumer).at(0);
  const bool syncs = s.coin(), finishes = s.coin(), in_journal = syncs && s.has_journal();
  (syncs ? s.disk.faults.sync_fail : s.disk.faults.write_io_error) = 1'024;
  if (finishes && s.coin()) {
    s.replies(s.request("broker", "POST", s.coin() ? "/channel/pause?topic=t&channel=c" : "/channel/empty?topic=t&channel=c"),
              503, "E_STORAGE");
    s.gives_up("(errno 5)");
    s.disk.faults = {};
    return s.start();
  }
  finishes ? consumer.fin(message.id) : producer.pub("t", "m");
  s.answers(finishes ? consumer : producer, finishes ? "E_FIN_FAILED" : "E_PUB_FAILED");
  s.gives_up(in_journal ? ".journal" : finishes ? ".wal" : ".rqlog");
  const std::string reason = s.process.ended()->reason;
  s.expect(reason.find("(errno 5)") != Text::npos && reason.find(" files") == Text::npos, "the error of one file, not " + reason);
  if (!in_journal) s.equal(number_after(reason, "offset "), finishes ? 0 : 200, "an offset");
  s.disk.faults = {};
  s.start();
}

void a_start_removes_leftovers(BrokerScene& s) {
  s.vary_storage();
  s.start();
  s.consumer(0);
  for (int i = 0; i < 4; ++i) s.publish(8);
  s.end(Ending::kill);
  for (const Text suffix : {"manifest", ".checkpoint", ".rqlog", ".rqidx", "broker.meta"})
    for (const std::string& path : s.files(suffix))
      if (s.coin()) s.disk.put(path + ".tmp", s.disk.content(path).substr(0, 30));
  const std::vector<std::string> indexes = s.files(".rqidx");
  const auto contents = [&] {
    std::string all;
    for (const std::string& path : indexes) all += s.disk.content(path);
    return all;
  };
  const std::string before = contents();
  for (const std::string& path : indexes)
    if (s.coin()) s.disk.remove(path);
  s.disk.put("/data/topics/74/redriven.json.tmp", "{");
  for (const int base : {0, 99}) s.disk.put(fmt::format("/data/topics/74/segments/segment-{:020}.rqidx", base), "of no segment");
  s.start();
  s.equal(std::ssize(s.files(".tmp")), 0, "temporary files");
  s.expect(s.files(".rqidx") == indexes && contents() == before, "the index files are rebuilt");
  s.equal(s.finish_all(s.consumer(100)), 32, "deliveries");
}

}  // namespace rq::sim::drills
