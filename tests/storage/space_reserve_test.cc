// Writes on a volume without a free byte: what the reserve gives, to whom, and what is there afterwards.
#include "core/storage/write/space_reserve.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/storage/write/committer.h"
#include "core/storage/write/script.h"
#include "io/sim/world.h"

namespace rq::storage {
namespace {

constexpr std::uint64_t kReserve = 1 << 20;

struct FullShard final : io::Shard {
  explicit FullShard(io::Host& host)
      : reserve(host, "/reserve", kReserve),
        retries(&reserve),
        script(
            host, this, [](void* self, Script&) { static_cast<FullShard*>(self)->done = true; }, &retries),
        committer(host, 16, &reserve) {}
  void expire(Now) override {}
  void settle(Now now) override {
    committer.settle(now);
    committer.check_invariants();
  }
  Instant next_deadline() const override { return committer.next_deadline(); }
  SpaceReserve reserve;
  ScriptRetries retries;
  Script script;
  Committer committer;
  bool done = false;
};

class SpaceReserveTest : public ::testing::Test {
 protected:
  SpaceReserveTest() {
    disk.capacity = 4 * kReserve;
    process.start();
  }
  ~SpaceReserveTest() override { process.kill(); }
  FullShard& shard() { return *static_cast<FullShard*>(process.shard()); }
  void hold() {
    shard().reserve.load();
    settle();
    shard().reserve.hold({world.now(), {}}, disk.capacity - disk.used(), true);
    settle();
  }
  void settle() {
    ASSERT_TRUE(world.run_until([&] { return shard().reserve.idle(); }, 10 * kSecond));
  }
  bool run_script() {
    shard().done = false;
    shard().script.start();
    return world.run_until([&] { return shard().done; }, 10 * kSecond);
  }
  Committer::LogId log(const std::string& path, Committer::Role role) {
    disk.put(path, "");
    return shard().committer.add(path, 0, role, 0, 0);
  }
  void append(Committer::LogId log, std::string_view text) {
    shard().committer.append(log, Slice::copy_of(bytes_of(text)));
    shard().committer.want_barrier(log);
    process.poke();
  }

  sim::World world{1};
  sim::SimDisk& disk = world.make_disk("machine");
  sim::Process& process = world.make_process("writer", disk, [](io::Host& host, io::Turn&) {
    return std::unique_ptr<io::Shard, void (*)(io::Shard*)>(new FullShard(host),
                                                            [](io::Shard* shard) { delete static_cast<FullShard*>(shard); });
  });
};

TEST_F(SpaceReserveTest, IsMadeOnlyWhereThereIsRoomAndKnownAgainAfterAKill) {
  shard().reserve.load();
  settle();
  shard().reserve.hold({world.now(), {}}, disk.capacity, false);
  settle();
  EXPECT_FALSE(disk.exists("/reserve"));
  EXPECT_EQ(shard().reserve.missing(), 0u);
  hold();
  EXPECT_EQ(shard().reserve.held(), kReserve);
  process.kill();
  disk.power_loss();
  disk.fill_up();
  process.start();
  shard().reserve.load();
  settle();
  EXPECT_EQ(shard().reserve.held(), kReserve);
}

TEST_F(SpaceReserveTest, AScriptWithoutSpaceGetsSomeAndIsRepeatedWhereItFailed) {
  hold();
  disk.put("/wal", "commands");
  disk.fill_up();
  const std::string content(10'000, 'c');
  shard().script.make_dir("/dir");
  shard().script.sync_dir("/");
  shard().script.replace_file("/dir/file", content);
  shard().script.write_at("/wal", 8, " and more");
  ASSERT_TRUE(run_script());
  EXPECT_FALSE(shard().script.failed()) << shard().script.fault().message();
  EXPECT_TRUE(disk.durable_content("/dir/file") == content);
  EXPECT_EQ(disk.durable_content("/wal"), "commands and more");
  EXPECT_GT(shard().reserve.missing(), content.size());
  EXPECT_LE(shard().reserve.missing(), 2 * content.size());
}

TEST_F(SpaceReserveTest, AFileThatIsRepeatedIsNotHeldAgain) {
  hold();
  disk.fill_up();
  Script& script = shard().script;
  script.write_new_later("/file");
  script.start();
  ASSERT_TRUE(world.run_until([&] { return script.held(); }, kSecond));
  script.supply("content");
  script.release(1);
  ASSERT_TRUE(world.run_until([&] { return shard().done; }, kSecond));
  EXPECT_EQ(disk.content("/file"), "content");
}

TEST_F(SpaceReserveTest, WhoCannotWaitIsRefusedWhenNothingIsLeft) {
  disk.fill_up();
  shard().script.write_new("/file", "content");
  ASSERT_TRUE(run_script());
  EXPECT_EQ(shard().script.error().code, io::Errc::no_space);
}

TEST_F(SpaceReserveTest, WhoCanWaitGoesOnWhenThereIsRoom) {
  disk.fill_up();
  shard().reserve.set_patient(true);
  shard().script.write_new("/file", "content");
  shard().script.start();
  world.run_for(kSecond);
  EXPECT_FALSE(shard().done);
  disk.make_room();
  shard().reserve.hold({world.now(), {}}, kReserve, false);
  ASSERT_TRUE(world.run_until([&] { return shard().done; }, kSecond));
  EXPECT_EQ(disk.content("/file"), "content");
}

TEST_F(SpaceReserveTest, AWalGetsItsCommandsInOrderAndOtherLogsOfTheBarrierLoseNothing) {
  hold();
  const Committer::LogId wal = log("/wal", Committer::Role::wal), other = log("/other", Committer::Role::wal);
  append(wal, "first ");
  ASSERT_TRUE(world.run_until([&] { return shard().committer.all_idle(); }, kSecond));
  disk.put("/last", "x");
  disk.fill_up();
  disk.remove("/last");  // one block is left: an append may be torn
  disk.faults.latency_ns_min = disk.faults.latency_ns_max = kMillisecond;
  for (int i = 0; i < 5; ++i) {
    append(wal, std::string(1'500, static_cast<char>('0' + i)));
    append(other, std::to_string(i));
    world.run_for(kMillisecond / 2);
  }
  ASSERT_TRUE(world.run_until([&] { return shard().committer.all_idle(); }, kSecond));
  EXPECT_FALSE(shard().committer.fault());
  std::string expected = "first ";
  for (char c = '0'; c < '5'; ++c) expected += std::string(1'500, c);
  EXPECT_TRUE(disk.content("/wal") == expected);
  EXPECT_EQ(disk.content("/other"), "01234");
}

TEST_F(SpaceReserveTest, IsNotForSegmentsButForWhatMayNotBeRefused) {
  hold();
  const Committer::LogId first = log("/first", Committer::Role::segment), second = log("/second", Committer::Role::segment);
  disk.fill_up();
  append(first, "a dead letter");
  shard().committer.keep_room(first);
  ASSERT_TRUE(world.run_until([&] { return shard().committer.all_idle(); }, kSecond));
  EXPECT_EQ(disk.content("/first"), "a dead letter");
  disk.fill_up();
  append(second, "a publish");
  ASSERT_TRUE(world.run_until([&] { return shard().committer.fault().has_value(); }, kSecond));
  EXPECT_EQ(shard().committer.fault()->file, "/second");
}

TEST_F(SpaceReserveTest, ALogMayBeClosedWhileItWaits) {
  disk.fill_up();
  shard().reserve.set_patient(true);
  const Committer::LogId wal = log("/wal", Committer::Role::wal);
  append(wal, "command");
  world.run_for(100 * kMillisecond);
  shard().committer.close(wal);
  process.poke();
  ASSERT_TRUE(world.run_until([&] { return disk.handles_open() == 0; }, kSecond));
}

}  // namespace
}  // namespace rq::storage
