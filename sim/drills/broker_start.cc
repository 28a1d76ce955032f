// What a start and a stop may read, write and repair.
#include <fmt/format.h>

#include <algorithm>

#include "sim/drills/broker_scene.h"

namespace rq::sim::drills {

namespace {

// "t" gets sealed segments and a Channel that has finished five messages. "u" has no Channel, and "v" has no message.
void start_with_data(BrokerScene& s) {
  s.config.storage.max_segment_bytes = 2'000;
  s.config.storage.journal_bytes = 65'536;
  s.config.storage.maintenance_startup_delay_seconds = 3'600;
  s.start();
  Client& consumer = s.consumer(1);
  s.post("/topic/create?topic=v");
  s.post("/channel/create?topic=v&channel=c");
  for (int i = 0; i < 5; ++i) s.publish(1, 128);
  s.finish_all(consumer);
  consumer.rdy(0);
  s.pass(10);
  for (Number count = s.draw(18, 25); count > 0; --count) s.publish(1, 128);
  s.publish(1, 128, "u");
  s.pass(kAtOnce);
}

std::string name_of(const std::string& path) { return path.substr(path.rfind('/') + 1); }

}  // namespace

void a_start_does_only_what_is_needed(BrokerScene& s) {
  start_with_data(s);
  const std::vector<std::string> segments = s.files(".rqlog");
  for (const Ending how : {s.coin() ? Ending::stop : Ending::kill, Ending::stop, Ending::kill}) {
    s.io.clear();
    s.end(how);
    s.equal(s.io.count("rename", "/76/"), 0, "files that a stop replaces in an unused Topic");
    s.io.clear();
    s.start();
    s.equal(s.io.count("read", segments[0]) + s.io.count("read", segments[1]), 0, "reads of sealed segments at a start");
    s.at_most(s.io.bytes("read", ".rqidx") * 100 / s.bytes_in(".rqidx"), 100, "percent of the index files read at a start");
    s.equal(s.io.count("rename", "/segments/") + s.io.count("rename", "/channels/") + s.io.count("rename", "/76/") +
                s.io.count("append", ".wal"),
            0, "intact files that a start writes");
    for (const Text call : {"truncate", "unlink", "make_dir"})
      s.equal(s.io.count(call, "/topics/"), 0, fmt::format("calls of {} for intact Topics", call));
    for (const std::string& line : s.logged("broker storage_repair topics/")) s.has(line, "manifest: next_position", "a repair");
    s.equal(s.io.count("", "redriven"), 0, "calls for a file that no Topic has");
    if (how == Ending::stop) {
      s.equal(s.io.count("rewrite", "/topics/") + s.io.count("rename", "/topics/"), 0, "writes after a clean stop");
      s.at_most(s.io.bytes("read", ".journal"), 8'192, "bytes of the journal read after a clean stop");
      s.equal(s.io.count("open", "/76/segments/"), 0, "looks into an empty segment");
    } else if (!s.has_journal()) {
      s.equal(s.io.largest("rewrite", ".rqlog"), 200, "bytes written again where only the last record is in doubt");
      std::set<Number> waits;
      for (const Text part : {".rqlog", ".wal"})
        for (const DiskWatch::Call& call : s.io.calls("barrier", part)) waits.insert(call.at_us);
      s.at_most(std::ssize(waits), 2, "waits for the fsyncs of a few logs");
    }
    s.io.clear();
    s.counts(s.topic().segment_bytes, s.bytes_in(".rqlog") - 200, "segment_bytes after a start");
    s.equal(s.io.count("read", "/topics/"), 0, "reads for the statistics of messages without a delay");
  }
}

void a_start_names_the_call_that_failed(BrokerScene& s) {
  start_with_data(s);
  // An index file that cannot be read is rebuilt.
  const auto is_needed = [](const DiskWatch::Call& call) {
    return call.name != "close" && !call.path.ends_with(".rqidx") &&
           (call.path.starts_with("/data/topics/") || call.path.ends_with(".journal"));
  };
  const auto depth = static_cast<Number>(s.channel().depth);
  for (int round = 0; round < 12; ++round) {
    s.publish(1);
    s.end(Ending::kill);
    std::optional<DiskWatch::Call> broken;
    s.io.interfere = [&, left = s.draw(0, 70)](const DiskWatch::Call& call) mutable {
      if (is_needed(call) && left-- == 0) broken = call;
      return broken && call.name == broken->name && call.path == broken->path ? DiskWatch::kBroken : io::Error{};
    };
    s.process.boot();
    s.pass(200);
    s.io.interfere = nullptr;
    if (!broken) continue;
    s.gives_up("(errno 5)");
    s.has(s.process.ended()->reason,
          broken->path.ends_with(".journal") ? "journal"
          : broken->name == "barrier"        ? "topics/"
                                             : name_of(broken->path),
          "a reason");
    s.start();
  }
  s.counts(s.channel().depth, depth + 12, "depth");
}

void a_start_cuts_a_torn_end(BrokerScene& s) {
  start_with_data(s);
  for (int round = 0; round < 5; ++round) {
    const bool of_wal = s.coin(), zeros = s.coin(), with_commands = of_wal && zeros && s.coin();
    for (const Text action : {"pause", "unpause"}) s.post(fmt::format("/channel/{}?topic=t&channel=c", action));
    s.end(Ending::kill);
    const std::string path = of_wal ? s.files(".wal").at(0) : s.files(".rqlog").at(2), intact = s.disk.content(path);
    const std::string end = zeros ? std::string(1'024, '\0') + (with_commands ? intact : "")
                                  : intact.substr(0, static_cast<std::size_t>(s.draw(1, of_wal ? 13 : 199)));
    s.disk.put(path, intact + end);
    s.log.clear();
    s.start();
    s.expect(s.disk.durable_content(path) == intact, "a log without its torn end");
    s.equal(s.lines(fmt::format("broker storage_repair {}: truncate to {}", path.substr(6), intact.size())), 1,
            "lines about the cut");
    std::vector<std::string> saved = s.disk.files();
    std::erase_if(saved, [](Text each) { return each.find(".salvage") == Text::npos; });
    s.equal(std::ssize(saved), with_commands ? 1 : 0, "saved ends");
    for (const std::string& each : saved) {
      s.expect(s.disk.content(each) == end, "a copy of what was cut");
      s.disk.remove(each);
    }
  }
  // Zeros are damage in a sealed segment, and anywhere after a clean stop.
  const Number where = s.draw(0, 2);
  s.end(where == 0 ? Ending::kill : Ending::stop);
  const std::string path = where == 1 ? s.files(".wal").at(0) : s.files(".rqlog").at(static_cast<std::size_t>(where));
  const std::string intact = s.disk.content(path);
  s.disk.put(path, intact + std::string(where == 0 && s.coin() ? 10 : 1'024, '\0'));
  s.process.boot();
  s.gives_up(name_of(path));
  s.equal(number_after(s.process.ended()->reason, "offset "), std::ssize(intact), "an offset");
  s.disk.put(path, intact);
  s.start();
}

void a_stop_keeps_the_attempts(BrokerScene& s) {
  s.start();
  const Number count = s.draw(1, 5);
  s.publish(count + 1);
  for (Number attempt = 1; attempt <= 3; ++attempt) {
    Client& consumer = s.consumer(10);
    const std::vector<Message> messages = s.take(consumer);
    s.equal(messages.at(0).attempts, attempt, "an attempt");
    if (attempt == 1) consumer.fin(messages.back().id);
    s.pass(10);
    s.end(Ending::stop);
    s.expect(s.io.names_are_durable(), "a stop syncs the folders that it changes");
    s.disk.power_loss();
    s.equal(s.bytes_in(".wal"), 0, "bytes of a WAL beside a complete checkpoint");
    s.start();
  }
}

// A sector of zeros is a write that never arrived, unless a later record says that it was synced.
void a_start_saves_a_doubtful_record(BrokerScene& s) {
  s.config.storage.feature_level = s.draw(1, 2);
  s.config.storage.maintenance_startup_delay_seconds = 3'600;
  s.start();
  s.consumer(0);
  for (int i = 0; i < 3; ++i) s.publish(1, 2'048 - 72);
  s.end(Ending::stop);
  s.start();
  s.equal(s.io.count("read", ".rqlog"), 1, "reads of a small active segment at a start");
  s.end(Ending::kill);
  const std::string path = s.files(".rqlog").at(0), intact = s.disk.content(path);
  const auto put = [&](std::size_t at, std::size_t bytes, char with) {
    s.disk.put(path, std::string(intact).replace(at, bytes, bytes, with));
  };
  const bool synced = s.coin();
  const auto flipped = 4'096 + static_cast<std::size_t>(s.one_of({20, 900}));
  synced ? put(2'048 + 512, 512, '\0') : put(flipped, 1, static_cast<char>(intact[flipped] ^ 1));
  s.process.boot();
  s.gives_up(synced ? "offset 2048" : "offset 4096");
  put(4'096 + 512, 512, '\0');
  s.start();
  s.counts(s.channel().depth, 2, "depth");
  s.equal(std::ssize(s.disk.content(s.io.calls("rename", ".salvage").at(0).path)), 2'048, "saved bytes of a record");
}

}  // namespace rq::sim::drills
