// A directory of nsqd on a simulated disk, written without the decoders under test, and a Broker that takes it over.
#pragma once

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/broker/migration_options.h"
#include "core/migration/import_program.h"
#include "sim/broker/harness.h"

namespace rq::migration {

inline constexpr std::int64_t kYesterdayNs = (1'800'000'000 - 86'400) * kSecond;

struct Stored {
  std::int64_t timestamp_ns = 0;
  std::uint64_t id = 0;
  std::string body;
  std::uint16_t attempts = 0;
};

inline std::string nsqd_bytes(const Stored& record) {
  std::string out;
  put32(out, static_cast<std::uint32_t>(26 + record.body.size()));
  put64(out, static_cast<std::uint64_t>(record.timestamp_ns));
  put16(out, record.attempts);
  return out + fmt::format("{:016x}", record.id) + record.body;
}

// Messages `first` to `last`, whose bodies are their numbers.
inline std::vector<Stored> numbered(int first, int last, std::int64_t from_ns = kYesterdayNs) {
  std::vector<Stored> records;
  for (int n = first; n <= last; ++n) records.push_back({from_ns + n, static_cast<std::uint64_t>(n), std::to_string(n)});
  return records;
}

using Bodies = std::multiset<std::string>;
inline Bodies bodies_of(const std::vector<Stored>& records) {
  Bodies bodies;
  for (const Stored& record : records) bodies.insert(record.body);
  return bodies;
}

class NsqdWorld : public sim::BrokerHarness {
 public:
  explicit NsqdWorld(std::uint64_t seed = 1)
      : BrokerHarness(seed), importer(world(), "import", disk(), [this](io::Host& host, io::Turn&) {
          Options options = broker::migration_options(config(), "nsq");
          options.bounds = bounds;
          return std::make_unique<ImportProgram>(host, options);
        }) {
    world().net().fragment = false;
    config().storage.nsqd_data_path = "nsq";
    config().storage.data_path = "nsq/rustqueue-data";
    config().storage.journal_bytes = 131'072;
    config().queue.bootstrap_retention_seconds = 0;
    disk().put("nsq/other.txt", "not a file of nsqd");
  }

  // As a kill leaves it: the write offset lags. Files that hold only `finished` records are gone.
  void put_queue(const std::string& queue, const std::vector<Stored>& records, std::size_t finished = 0,
                 std::size_t per_file = 1000) {
    std::map<std::size_t, std::string> files;
    std::size_t read_offset = 0;
    for (std::size_t i = finished / per_file * per_file; i < records.size(); ++i) {
      const std::size_t bytes = (files[i / per_file] += nsqd_bytes(records[i])).size();
      if (i < finished) read_offset = bytes;
    }
    for (const auto& [number, content] : files) disk().put(fmt::format("nsq/{}.diskqueue.{:06}.dat", queue, number), content);
    disk().put("nsq/" + queue + ".diskqueue.meta.dat",
               fmt::format("0\n{},{}\n{},0\n", finished / per_file, read_offset, records.size() / per_file));
  }
  void put_names(const std::string& topics) { disk().put("nsq/nsqd.dat", R"({"topics":[)" + topics + R"(],"version":"1.3.0"})"); }

  // The files whose path has `part`, or lacks it.
  std::map<std::string, std::string> files(std::string_view part, bool has) {
    std::map<std::string, std::string> found;
    for (const std::string& path : disk().files())
      if ((path.find(part) != std::string::npos) == has) found[path] = disk().content(path);
    return found;
  }
  std::map<std::string, std::string> nsqd_files() { return files("rustqueue-data", false); }
  bool wrote_nothing() { return files("rustqueue-data", true).empty() && !disk().exists("nsq/rustqueue-data.importing"); }

  // --import-nsqd. Returns why it failed, or "".
  std::string import_alone() {
    importer.boot();
    run_until([&] { return !importer.running(); }, 600'000);
    return importer.ended ? importer.ended->reason : "it did not end";
  }

  // What a consumer gets. It finishes nothing.
  std::vector<sim::Message> receive(const std::string& topic, const std::string& channel) {
    sim::Client& reader = consumer(topic, channel, 2'500);
    run_for(400);
    std::vector<sim::Message> messages = reader.messages();
    reader.close();
    run_for(10);
    return messages;
  }
  Bodies bodies(const std::string& topic, const std::string& channel) {
    Bodies got;
    for (const sim::Message& message : receive(topic, channel)) got.insert(message.body);
    return got;
  }
  void post(const std::string& target) { EXPECT_EQ(http("POST", target).status, 200) << target; }
  std::size_t logged(std::string_view part) const {
    return static_cast<std::size_t>(
        std::ranges::count_if(log, [&](const std::string& line) { return line.find(part) != std::string::npos; }));
  }

  Bounds bounds;  // of import_alone()
  sim::ProgramProcess importer;
};

inline ::testing::AssertionResult says(const std::string& text, std::string_view part) {
  if (text.find(part) != std::string::npos) return ::testing::AssertionSuccess();
  return ::testing::AssertionFailure() << '"' << text << "\" lacks \"" << part << '"';
}

}  // namespace rq::migration
