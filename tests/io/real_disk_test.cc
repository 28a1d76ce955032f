// What only real files show: full devices, torn appends, the barrier strategy.
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>

#include "io/real/errors.h"
#include "io/real/runtime.h"
#include "io/real/stall_guard.h"
#include "io/real/write_back.h"
#include "tests/io/port_world.h"
#include "tests/io/refusing_kernel.h"

namespace rq::test {
namespace {

using io::Errc;

class RealDiskTest : public testing::Test {
 protected:
  RealDiskTest() {
    // A container's temporary directory is often on an overlay, where syncfs is never used.
    const std::string usual = std::filesystem::temp_directory_path();
    root_ = (about_syncfs() && !real::file_system_at(usual).honours_syncfs ? "/dev/shm" : usual) + "/rq_disk_XXXXXX";
    RQ_CHECK(::mkdtemp(root_.data()) != nullptr);
    start(real::BarrierStrategy::automatic);
  }
  static bool about_syncfs() {
    return std::strstr(testing::UnitTest::GetInstance()->current_test_info()->name(), "Syncfs") != nullptr;
  }
  void SetUp() override {
    if (about_syncfs() && !real::kernel_reports_syncfs_errors(real::kernel_release().c_str()))
      GTEST_SKIP() << "syncfs needs Linux 5.17";
  }
  ~RealDiskTest() override {
    runtime_.reset();
    std::filesystem::remove_all(root_);
  }
  void start(real::BarrierStrategy strategy) {
    real::RuntimeOptions options;
    options.log.fd = 2;
    options.disk = {strategy, root_};
    runtime_ = std::make_unique<real::Runtime>(options);
  }
  io::Disk& disk() { return runtime_->disk(); }
  Errc wait(io::Op& op) {
    runtime_->disk().flush();
    const Instant limit = runtime_->loop().now() + 60 * kSecond;
    while (op.in_flight) {
      RQ_CHECK(runtime_->loop().now() < limit);  // the Op cannot be left: the port would write into it
      runtime_->loop().step(shard_, limit);
    }
    return op.error.code;
  }
  io::FileId open(const std::string& path, io::OpenMode mode) {
    WaitOp op;
    disk().open(op, path, mode);
    EXPECT_EQ(wait(op), Errc::ok);
    return op.file();
  }
  Errc append(io::FileId id, std::string_view text) {
    WaitOp op;
    const ConstBuf bytes = bytes_of(text);
    disk().append(op, id, {&bytes, 1});
    return wait(op);
  }
  Errc barrier(std::vector<io::BarrierFile> files) {
    WaitOp op;
    disk().barrier(op, files);
    return wait(op);
  }

  QuietShard shard_;
  std::string root_;
  std::unique_ptr<real::Runtime> runtime_;
};

TEST_F(RealDiskTest, AFullDeviceFailsTheAppendAndEveryBarrierAfterIt) {
  const io::FileId id = open("/dev/full", io::OpenMode::append);
  WaitOp append, sync, later;
  const ConstBuf bytes = bytes_of("record");
  const io::BarrierFile file{id};
  disk().append(append, id, {&bytes, 1});
  disk().barrier(sync, {&file, 1});
  disk().barrier(later, {&file, 1});
  wait(later);
  EXPECT_EQ(append.error.code, Errc::no_space);
  EXPECT_EQ(append.value, 0u);
  EXPECT_EQ(sync.error.code, Errc::no_space);
  EXPECT_EQ(later.error.code, Errc::no_space);
}

// A file size limit cuts the second append short, as a volume that fills up would.
TEST_F(RealDiskTest, AShortAppendFailsWhatFollowsUntilTheFileIsTruncated) {
  const io::FileId id = open(root_ + "/log", io::OpenMode::append);
  ASSERT_EQ(append(id, "0123456789"), Errc::ok);
  std::signal(SIGXFSZ, SIG_IGN);
  rlimit before{};
  ASSERT_EQ(::getrlimit(RLIMIT_FSIZE, &before), 0);
  rlimit small = before;
  small.rlim_cur = 15;
  ASSERT_EQ(::setrlimit(RLIMIT_FSIZE, &small), 0);
  WaitOp torn, behind, sync;
  const ConstBuf first = bytes_of("abcdefghij"), second = bytes_of("XY");
  const io::BarrierFile file{id};
  disk().append(torn, id, {&first, 1});
  disk().append(behind, id, {&second, 1});
  disk().barrier(sync, {&file, 1});
  wait(sync);
  ASSERT_EQ(::setrlimit(RLIMIT_FSIZE, &before), 0);
  EXPECT_NE(torn.error.code, Errc::ok);
  EXPECT_EQ(torn.value, 5u);
  EXPECT_NE(behind.error.code, Errc::ok);
  EXPECT_EQ(behind.value, 0u);
  EXPECT_NE(sync.error.code, Errc::ok);
  // There is room again, but the torn record still stands at the end.
  EXPECT_NE(append(id, "Z"), Errc::ok);
  EXPECT_NE(barrier({{id}}), Errc::ok);
  WaitOp cut;
  disk().truncate(cut, id, 10);
  EXPECT_EQ(wait(cut), Errc::ok);
  EXPECT_EQ(append(id, "Z"), Errc::ok);
  EXPECT_EQ(barrier({{id}}), Errc::ok);
  EXPECT_EQ(std::filesystem::file_size(root_ + "/log"), 11u);
}

TEST_F(RealDiskTest, AppendsAndBarrierOfATurnAreOneJob) {
  const io::FileId id = open(root_ + "/log", io::OpenMode::append);
  const std::uint64_t before = runtime_->disk().counters().jobs;
  std::deque<WaitOp> appends;
  WaitOp sync;
  const ConstBuf text = bytes_of("text");
  for (int i = 0; i < 100; ++i) disk().append(appends.emplace_back(), id, {&text, 1});
  const io::BarrierFile file{id};
  disk().barrier(sync, {&file, 1});
  EXPECT_EQ(wait(sync), Errc::ok);
  EXPECT_EQ(runtime_->disk().counters().jobs, before + 1);
}

// So many files that each shares a job with others.
class SharedJobs : public RealDiskTest {
 protected:
  static constexpr std::size_t kFiles = 24;
  std::string path(std::size_t i) const { return root_ + "/f" + std::to_string(i); }
  // Each file gets "ab", the barrier, and "c". Number `full` has no room.
  io::Error write_around_a_barrier(std::size_t full = kFiles) {
    start(real::BarrierStrategy::fdatasync);
    std::vector<io::BarrierFile> files;
    for (std::size_t i = 0; i < kFiles; ++i) files.push_back({open(i == full ? "/dev/full" : path(i), io::OpenMode::append)});
    std::array<WaitOp, kFiles> before, behind;
    WaitOp sync;
    const ConstBuf first = bytes_of("ab"), second = bytes_of("c");
    for (std::size_t i = 0; i < kFiles; ++i) disk().append(before[i], files[i].file, {&first, 1});
    disk().barrier(sync, files);
    for (std::size_t i = 0; i < kFiles; ++i) disk().append(behind[i], files[i].file, {&second, 1});
    for (WaitOp& op : behind) wait(op);
    wait(sync);
    for (std::size_t i = 0; i < kFiles; ++i) EXPECT_EQ(before[i].error.code, i == full ? Errc::no_space : Errc::ok) << i;
    runtime_.reset();
    return sync.error;
  }
};

TEST_F(SharedJobs, WriteEachByteOnceAlsoWhereWriteBackCannotBeStarted) {
  with_refused({{__NR_sync_file_range, ENOSYS}}, [this] { EXPECT_EQ(write_around_a_barrier().code, Errc::ok); });
  for (std::size_t i = 0; i < kFiles; ++i) EXPECT_EQ(std::filesystem::file_size(path(i)), 3u) << i;
}

TEST_F(SharedJobs, TakeNoWriteBackForASync) {
  with_refused({{__NR_fdatasync}}, [this] { EXPECT_STREQ(write_around_a_barrier().op, "fdatasync"); });
}

TEST_F(SharedJobs, FailTheBarrierForAnyOneAppendAndLetTheOthersBe) {
  for (const std::size_t full : {std::size_t{0}, kFiles / 2, kFiles - 1})
    EXPECT_EQ(write_around_a_barrier(full).code, Errc::no_space);
}

// Appends without a barrier, as in the relaxed modes: no job, and none waits for a sync that runs.
TEST_F(RealDiskTest, SmallAppendsWithoutABarrierAreWrittenByTheLoopBesideARunningSync) {
  const io::FileId id = open(root_ + "/log", io::OpenMode::append);
  const std::uint64_t jobs = runtime_->disk().counters().jobs;
  ASSERT_EQ(append(id, "one"), Errc::ok);
  EXPECT_EQ(runtime_->disk().counters().jobs, jobs);
  WaitOp sync, beside, close;
  const io::BarrierFile file{id};
  const ConstBuf text = bytes_of("two");
  disk().barrier(sync, {&file, 1});
  runtime_->disk().flush();
  EXPECT_EQ(runtime_->disk().counters().jobs, jobs + 1);
  disk().append(beside, id, {&text, 1});
  disk().close(close, id);
  runtime_->disk().flush();  // the append takes place now; the close waits for the sync
  EXPECT_EQ(std::filesystem::file_size(root_ + "/log"), 6u);
  EXPECT_EQ(wait(close), Errc::ok);
  EXPECT_EQ(sync.error.code, Errc::ok);
  EXPECT_EQ(beside.value, 3u);
}

// Whether a file's writes are awaited is learnt anew with each file that is opened.
TEST_F(RealDiskTest, AFileDoesNotInheritTheAppendsOfTheOneThatHadItsHandle) {
  const io::FileId relaxed = open(root_ + "/relaxed", io::OpenMode::append);
  ASSERT_EQ(append(relaxed, "one"), Errc::ok);
  WaitOp closed, written, sync;
  disk().close(closed, relaxed);
  ASSERT_EQ(wait(closed), Errc::ok);
  const io::FileId durable = open(root_ + "/durable", io::OpenMode::append);
  ASSERT_EQ(static_cast<std::uint32_t>(durable), static_cast<std::uint32_t>(relaxed)) << "not the same place";
  const std::uint64_t here = runtime_->disk().counters().appends_here;
  const ConstBuf text = bytes_of("two");
  const io::BarrierFile file{durable};
  disk().append(written, durable, {&text, 1});
  disk().barrier(sync, {&file, 1});
  EXPECT_EQ(wait(sync), Errc::ok);
  EXPECT_EQ(runtime_->disk().counters().appends_here, here);
}

TEST_F(RealDiskTest, AWorkerAppendsToAFileWhoseLastBlockMayBeCold) {
  ASSERT_EQ(append(open(root_ + "/log", io::OpenMode::append), "one"), Errc::ok);
  const std::uint64_t here = runtime_->disk().counters().appends_here;
  EXPECT_EQ(here, 1u);
  ASSERT_EQ(append(open(root_ + "/log", io::OpenMode::append), "two"), Errc::ok);
  EXPECT_EQ(runtime_->disk().counters().appends_here, here);
  EXPECT_EQ(std::filesystem::file_size(root_ + "/log"), 6u);
}

// I1 of file_calls.h holds for a sync that runs beside appends, too.
TEST_F(RealDiskTest, ASyncAfterAFailedAppendOfTheLoopFails) {
  const io::FileId id = open("/dev/full", io::OpenMode::append);
  EXPECT_EQ(append(id, "record"), Errc::no_space);
  EXPECT_EQ(barrier({{id}}), Errc::no_space);
  EXPECT_EQ(append(id, "record"), Errc::no_space);
}

TEST_F(RealDiskTest, ALongAppendGoesToAWorker) {
  const io::FileId id = open(root_ + "/log", io::OpenMode::append);
  const std::uint64_t jobs = runtime_->disk().counters().jobs;
  ASSERT_EQ(append(id, std::string(65'537, 'x')), Errc::ok);
  EXPECT_EQ(runtime_->disk().counters().jobs, jobs + 1);
}

TEST_F(RealDiskTest, ASmallReadOfCachedBytesNeedsNoJobAndOneBeyondTheEndIsShort) {
  const io::FileId id = open(root_ + "/log", io::OpenMode::append);
  ASSERT_EQ(append(id, "0123456789"), Errc::ok);
  const io::FileId reader = open(root_ + "/log", io::OpenMode::read);
  const std::uint64_t here = runtime_->disk().counters().reads_here;
  std::array<std::byte, 8> bytes{};
  WaitOp whole, shortened;
  disk().read(whole, reader, 1, bytes);
  EXPECT_TRUE(whole.in_flight);  // never inline
  EXPECT_EQ(wait(whole), Errc::ok);
  EXPECT_EQ(whole.value, 8u);
  EXPECT_EQ(std::string(reinterpret_cast<const char*>(bytes.data()), 8), "12345678");
  disk().read(shortened, reader, 5, bytes);
  EXPECT_EQ(wait(shortened), Errc::ok);
  EXPECT_EQ(shortened.value, 5u);
  EXPECT_LE(runtime_->disk().counters().reads_here, here + 1);  // a file system without RWF_NOWAIT has 0
}

TEST(StallGuard, ASlowWriteClosesItLongerEachTime) {
  real::StallGuard guard;
  Instant now{1 * kSecond};
  EXPECT_TRUE(guard.may_write(now));
  guard.took(now, now + 19 * kMillisecond);
  EXPECT_TRUE(guard.may_write(now + 19 * kMillisecond));
  for (const std::int64_t pause : {1, 2, 4, 8, 16, 32, 64, 64}) {
    guard.took(now, now + 20 * kMillisecond);
    now = now + 20 * kMillisecond;
    EXPECT_FALSE(guard.may_write(now + (pause * kSecond - 1)));
    EXPECT_TRUE(guard.may_write(now + pause * kSecond));
    now = now + pause * kSecond;
  }
  guard.took(now, now);
  guard.took(now, now + 20 * kMillisecond);
  EXPECT_TRUE(guard.may_write(now + 20 * kMillisecond + 1 * kSecond));
}

TEST_F(RealDiskTest, SyncfsIsUsedFromEightFilesUpWhenConfigured) {
  for (const auto& [strategy, expected] :
       {std::pair{real::BarrierStrategy::syncfs, 1u}, {real::BarrierStrategy::fdatasync, 0u}}) {
    start(strategy);
    std::vector<io::BarrierFile> files;
    for (int i = 0; i < 8; ++i) {
      files.push_back({open(root_ + "/f" + std::to_string(i), io::OpenMode::append)});
      ASSERT_EQ(append(files.back().file, "text"), Errc::ok);
    }
    EXPECT_EQ(barrier({files.begin(), files.begin() + 7}), Errc::ok);
    EXPECT_EQ(runtime_->disk().counters().syncfs_barriers, 0u);
    EXPECT_EQ(barrier(files), Errc::ok);
    EXPECT_EQ(runtime_->disk().counters().syncfs_barriers, expected);
  }
}

TEST_F(RealDiskTest, SyncfsIsNotUsedForALargeFile) {
  start(real::BarrierStrategy::syncfs);
  std::vector<io::BarrierFile> files;
  for (int i = 0; i < 8; ++i) files.push_back({open(root_ + "/f" + std::to_string(i), io::OpenMode::append)});
  ASSERT_EQ(append(files[3].file, std::string((1 << 20) + 1, 'x')), Errc::ok);
  EXPECT_EQ(barrier(files), Errc::ok);
  EXPECT_EQ(runtime_->disk().counters().syncfs_barriers, 0u);
}

TEST_F(RealDiskTest, SyncfsReportsAnAppendThatFailed) {
  start(real::BarrierStrategy::syncfs);
  std::vector<io::BarrierFile> files;
  for (int i = 0; i < 8; ++i) files.push_back({open(root_ + "/f" + std::to_string(i), io::OpenMode::append)});
  files.push_back({open("/dev/full", io::OpenMode::append)});
  EXPECT_EQ(append(files.back().file, "text"), Errc::no_space);
  EXPECT_EQ(barrier(files), Errc::no_space);
}

// The sync holds no more than the descriptor, so the read goes its own way beside it; the write waits for the read.
TEST_F(RealDiskTest, AReadBesideARunningSyncHoldsUpTheWriteBehindIt) {
  const io::FileId id = open(root_ + "/log", io::OpenMode::create);
  ASSERT_EQ(append(id, std::string(16 << 20, 'x')), Errc::ok);
  for (int round = 0; round < 5; ++round) {
    const io::FileId file = open(root_ + "/log", io::OpenMode::rewrite);
    std::vector<std::byte> bytes(16 << 20);
    WaitOp sync, read, write, close;
    const io::BarrierFile entry{file};
    disk().barrier(sync, {&entry, 1});
    runtime_->disk().flush();
    disk().read(read, file, 0, bytes);  // too long to be copied by the loop
    const ConstBuf text = bytes_of("y");
    disk().rewrite(write, file, 0, text);
    disk().close(close, file);
    EXPECT_EQ(wait(close), Errc::ok);
    EXPECT_EQ(sync.error.code, Errc::ok);
    EXPECT_EQ(read.value, bytes.size());
    EXPECT_EQ(write.value, 1u);
  }
}

// With a group's umask the group can open what another user's process has made.
TEST_F(RealDiskTest, TheUmaskDecidesForTheGroupAndOthersGetNothing) {
  const mode_t before = ::umask(002);
  WaitOp make;
  disk().make_dir(make, root_ + "/dir");
  wait(make);
  open(root_ + "/dir/file", io::OpenMode::create);
  ::umask(before);
  using std::filesystem::perms;
  EXPECT_EQ(std::filesystem::status(root_ + "/dir").permissions(), perms{0770});
  EXPECT_EQ(std::filesystem::status(root_ + "/dir/file").permissions(), perms{0660});
}

// Whoever reads a name that is a FIFO gets an error, and nobody waits for its other end.
TEST_F(RealDiskTest, AFifoDoesNotHangTheOpen) {
  ASSERT_EQ(::mkfifo((root_ + "/fifo").c_str(), 0600), 0);
  WaitOp append, read;
  disk().open(append, root_ + "/fifo", io::OpenMode::append);
  EXPECT_EQ(wait(append), Errc::io);
  EXPECT_EQ(append.error.os, ENXIO);
  const io::FileId id = open(root_ + "/fifo", io::OpenMode::read);
  std::array<std::byte, 8> bytes{};
  disk().read(read, id, 0, bytes);
  EXPECT_EQ(wait(read), Errc::io);
  EXPECT_EQ(read.error.os, ESPIPE);
}

// Until 5.17 what a file system says at the end of a sync, of its journal for one, was lost.
TEST(Barrier, OldKernelsLoseErrorsOfSyncfs) {
  EXPECT_FALSE(real::kernel_reports_syncfs_errors("4.19.0"));
  EXPECT_FALSE(real::kernel_reports_syncfs_errors("5.8.0"));
  EXPECT_FALSE(real::kernel_reports_syncfs_errors("5.16.20-generic"));
  EXPECT_TRUE(real::kernel_reports_syncfs_errors("5.17.0"));
  EXPECT_TRUE(real::kernel_reports_syncfs_errors("6.1.0-18-amd64"));
  EXPECT_FALSE(real::kernel_reports_syncfs_errors("unknown"));
}

TEST(Barrier, OnlySyncfsThatWasAskedForInVainIsWorthAWord) {
  using real::BarrierStrategy;
  const real::FileSystem ext4 = real::file_system_of_type(0xef53), fuse = real::file_system_of_type(0x65735546);
  EXPECT_NE(real::syncfs_refusal(BarrierStrategy::syncfs, "6.1.0", fuse).find("FUSE"), std::string::npos);
  EXPECT_EQ(real::syncfs_refusal(BarrierStrategy::automatic, "6.1.0", fuse), "");
  EXPECT_NE(real::syncfs_refusal(BarrierStrategy::syncfs, "5.15.0-91-generic", ext4).find("5.15.0-91"), std::string::npos);
  EXPECT_NE(real::syncfs_refusal(BarrierStrategy::syncfs, "", ext4), "");
  EXPECT_EQ(real::syncfs_refusal(BarrierStrategy::syncfs, "6.1.0-18-amd64", ext4), "");
  EXPECT_EQ(real::syncfs_refusal(BarrierStrategy::automatic, "4.19.0", ext4), "");
  EXPECT_EQ(real::syncfs_refusal(BarrierStrategy::fdatasync, "4.19.0", ext4), "");
  EXPECT_NE(real::kernel_release(), "");
}

TEST(Barrier, OnlyKnownFileSystemsAreTrustedWithSyncfs) {
  constexpr std::uint32_t kExt4 = 0xef53, kXfs = 0x58465342, kBtrfs = 0x9123683e, kZfs = 0x2fc12fc1;
  constexpr std::uint32_t kFuse = 0x65735546, kSmb = 0xfe534d42, kNfs = 0x6969, kOverlay = 0x794c7630;
  for (const std::uint32_t type : {kExt4, kXfs, kBtrfs, kZfs, kFuse, kSmb, kNfs, kOverlay}) {
    const real::FileSystem volume = real::file_system_of_type(type);
    EXPECT_EQ(volume.honours_syncfs, type == kExt4 || type == kXfs || type == kBtrfs) << volume.name;
    EXPECT_EQ(volume.copies_on_write, type == kBtrfs || type == kZfs) << volume.name;
  }
  EXPECT_EQ(real::file_system_at("/proc/not/made/yet/").name, "0x9fa0");
  EXPECT_EQ(real::file_system_at("not-made-yet").name, real::file_system_at(".").name);
}

// 36 is a disk, 41 the volume of a container: a directory of the host's file system, mounted by itself.
TEST(Barrier, ADirectoryThatIsMountedIsNoFileSystemOfItsOwn) {
  constexpr std::string_view kMounts =
      "22 1 0:21 / / rw,relatime - overlay overlay rw\n"
      "36 22 98:0 / /mnt/disk rw,noatime master:1 - ext4 /dev/sdb rw,errors=continue\n"
      "41 22 98:1 /var/lib/docker/volumes/data/_data /data rw,relatime - ext4 /dev/sda1 rw\n"
      "4 22 0:5 /with\\040blank /a rw - tmpfs tmpfs rw";
  EXPECT_TRUE(real::shows_file_system_root(kMounts, 36));
  EXPECT_FALSE(real::shows_file_system_root(kMounts, 41));
  EXPECT_FALSE(real::shows_file_system_root(kMounts, 4));
  EXPECT_FALSE(real::shows_file_system_root(kMounts, 3)) << "no such mount";
  EXPECT_FALSE(real::shows_file_system_root("36 22 98:0", 36));
  EXPECT_FALSE(real::shows_file_system_root("", 36));
}

TEST(Barrier, AFileSystemBeginsWhereItIsMountedAndNotBelow) {
  EXPECT_TRUE(real::is_file_system_root("/proc"));
  EXPECT_FALSE(real::is_file_system_root("/proc/self"));
  EXPECT_FALSE(real::is_file_system_root("/proc/none"));
}

// A stranger's file on the same file system could not be written: that is no fault of the files asked for.
TEST_F(RealDiskTest, AFailedSyncfsIsJudgedFileByFileAndNotTriedAgain) {
  with_refused({{__NR_syncfs}}, [this] {
    start(real::BarrierStrategy::syncfs);
    std::vector<io::BarrierFile> files;
    for (int i = 0; i < 8; ++i) {
      files.push_back({open(root_ + "/f" + std::to_string(i), io::OpenMode::append)});
      ASSERT_EQ(append(files.back().file, "text"), Errc::ok);
    }
    EXPECT_EQ(barrier(files), Errc::ok);
    EXPECT_EQ(barrier(files), Errc::ok);
    EXPECT_EQ(runtime_->disk().counters().syncfs_barriers, 1u);
    runtime_.reset();
  });
}

TEST_F(RealDiskTest, AFailedSyncfsIsAFaultWhereAFileCannotBeSyncedEither) {
  with_refused({{__NR_syncfs}, {__NR_fdatasync}}, [this] {
    start(real::BarrierStrategy::syncfs);
    std::vector<io::BarrierFile> files;
    for (int i = 0; i < 8; ++i) files.push_back({open(root_ + "/f" + std::to_string(i), io::OpenMode::append)});
    WaitOp op;
    disk().barrier(op, files);
    EXPECT_EQ(wait(op), Errc::io);
    EXPECT_STREQ(op.error.op, "fdatasync");
    runtime_.reset();
  });
}

TEST_F(RealDiskTest, AFileIsNotTruncatedBeforeWhatItKeepsIsSynced) {
  with_refused({{__NR_fdatasync}}, [this] {
    start(real::BarrierStrategy::fdatasync);
    const io::FileId id = open(root_ + "/log", io::OpenMode::append);
    EXPECT_EQ(append(id, "kepttorn"), Errc::ok);
    WaitOp cut;
    disk().truncate(cut, id, 4);
    EXPECT_EQ(wait(cut), Errc::io);
    EXPECT_STREQ(cut.error.op, "fdatasync");
    EXPECT_EQ(std::filesystem::file_size(root_ + "/log"), 8u);
    runtime_.reset();
  });
}

// Its handle was closed behind the barrier, so nobody can tell whose failure it was.
TEST_F(RealDiskTest, AFailedSyncfsIsAFaultOfAFileThatIsClosed) {
  with_refused({{__NR_syncfs}}, [this] {
    start(real::BarrierStrategy::syncfs);
    std::vector<io::BarrierFile> files;
    for (int i = 0; i < 8; ++i) files.push_back({open(root_ + "/f" + std::to_string(i), io::OpenMode::append)});
    WaitOp sync, close;
    disk().barrier(sync, files);
    disk().close(close, files[5].file);
    EXPECT_EQ(wait(sync), Errc::io);
    EXPECT_STREQ(sync.error.op, "syncfs");
    EXPECT_EQ(wait(close), Errc::ok);
    runtime_.reset();
  });
}

TEST(Errors, ErrnoBecomesTheClassOfThePorts) {
  const std::pair<int, Errc> expected[] = {
      {ENOSPC, Errc::no_space},        {EDQUOT, Errc::no_space},    {EMFILE, Errc::no_handles},
      {ENFILE, Errc::no_handles},      {ENOENT, Errc::not_found},   {EEXIST, Errc::exists},
      {ENOTEMPTY, Errc::exists},       {EACCES, Errc::denied},      {EIO, Errc::io},
      {ECONNRESET, Errc::reset},       {EPIPE, Errc::reset},        {ECONNREFUSED, Errc::refused},
      {EADDRINUSE, Errc::bad_address}, {ETIMEDOUT, Errc::timed_out}};
  for (const auto& [os, code] : expected) {
    const io::Error error = real::error_from(os, "call");
    EXPECT_EQ(error.code, code) << os;
    EXPECT_EQ(error.os, os);
  }
}

TEST_F(RealDiskTest, ALargeAppendIsPacedOnlyBesideSmallCommitsAndArrivesWhole) {
  const io::FileId large = open(root_ + "/large", io::OpenMode::append), small = open(root_ + "/small", io::OpenMode::append);
  std::string bytes;
  for (int i = 0; bytes.size() < (3 << 20); ++i) bytes += std::to_string(i);
  for (int i = 0; i < 2; ++i) {
    ASSERT_EQ(append(large, bytes), Errc::ok);
    ASSERT_EQ(barrier({{large}}), Errc::ok);
  }
  EXPECT_EQ(runtime_->disk().counters().paced_jobs, 0u);
  ASSERT_EQ(append(small, "m"), Errc::ok);
  WaitOp commit;
  const io::BarrierFile file{small};
  disk().barrier(commit, {&file, 1});
  EXPECT_EQ(append(large, bytes), Errc::ok);
  EXPECT_EQ(wait(commit), Errc::ok);
  EXPECT_EQ(runtime_->disk().counters().paced_jobs, 1u);
  const io::FileId checkpoint = open(root_ + "/checkpoint", io::OpenMode::create);
  ASSERT_EQ(append(small, "m"), Errc::ok);
  WaitOp next_commit;
  disk().barrier(next_commit, {&file, 1});
  EXPECT_EQ(append(checkpoint, bytes), Errc::ok);
  EXPECT_EQ(wait(next_commit), Errc::ok);
  EXPECT_EQ(runtime_->disk().counters().paced_jobs, 2u);
  std::string stored;
  std::ifstream(root_ + "/large") >> stored;
  EXPECT_TRUE(stored == bytes + bytes + bytes);
}

TEST(WriteBack, PiecesFollowTheRateOfTheDevice) {
  const auto settled_at = [](std::uint64_t megabytes_per_second, std::uint64_t bytes) {
    for (int i = 0; i < 20; ++i)
      bytes = real::WriteBack::next_piece_bytes(bytes, static_cast<std::int64_t>(bytes * 1'000 / megabytes_per_second));
    return bytes;
  };
  EXPECT_EQ(settled_at(125, 1 << 20), 256u << 10);
  EXPECT_EQ(settled_at(250, 256 << 10), 500'000u);
  EXPECT_EQ(settled_at(2'000, 256 << 10), 1u << 20);
}

}  // namespace
}  // namespace rq::test
