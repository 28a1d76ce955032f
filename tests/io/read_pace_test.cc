// The pace of cold reads, against a device with one queue and a limit of bandwidth.
#include "io/real/read_pace.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>

namespace rq::real {
namespace {

struct PacedDevice {
  double bytes_per_second = 125e6;
  std::int64_t latency_ns = kMillisecond;
  bool commits = true, paced = true;

  struct Result {
    double share_of_bandwidth, median_of_latency;
  };
  // Eight readers and one serial publisher, for 20 s.
  Result run() const {
    constexpr std::uint64_t kReadBytes = 256 << 10;
    constexpr Instant kEnd{20 * kSecond};
    ReadPace pace;
    Instant paid{}, commit_began{}, commit_ends = commits ? Instant{latency_ns} : Instant::never();
    const auto request = [&](std::uint64_t bytes, Instant now) {
      paid = std::max(paid, now + -10 * kMillisecond) +
             static_cast<std::int64_t>(static_cast<double>(bytes) / bytes_per_second * kSecond);
      return std::max(paid, now) + latency_ns;
    };
    std::array<std::pair<Instant, bool>, 8> readers{};  // the next event, and whether it is the end of a read
    std::vector<std::int64_t> waits;                    // of a publish in each millisecond
    double read = 0;
    for (;;) {
      auto& [at, reading] = *std::ranges::min_element(readers);
      if (at >= kEnd) break;
      if (commit_ends <= at) {
        pace.note_commit(commit_began, commit_ends);
        waits.resize(static_cast<std::size_t>(commit_ends.ns / kMillisecond), commit_ends - commit_began);
        commit_began = commit_ends;
        commit_ends = request(4096, commit_began);
      } else if (!std::exchange(reading, !reading)) {
        at = request(kReadBytes, at);
        read += kReadBytes;
      } else if (paced) {
        at = pace.note_read(kReadBytes, at);
      }
    }
    std::ranges::sort(waits);
    return {read / 20 / bytes_per_second,
            waits.empty() ? 0 : static_cast<double>(waits[waits.size() / 2]) / static_cast<double>(latency_ns)};
  }
};

TEST(ReadPace, CommitsKeepTheirLatencyAndTheReadsGetHalfOfTheDevice) {
  for (const double bandwidth : {60e6, 125e6, 250e6, 500e6}) {
    const PacedDevice::Result result = PacedDevice{.bytes_per_second = bandwidth}.run();
    EXPECT_LE(result.median_of_latency, 1.5) << bandwidth;
    EXPECT_GE(result.share_of_bandwidth, 0.5) << bandwidth;
  }
}

TEST(ReadPace, WithoutItCommitsWaitBehindTheReads) { EXPECT_GE(PacedDevice{.paced = false}.run().median_of_latency, 10); }

TEST(ReadPace, WithoutCommitsTheReadsGetEverything) { EXPECT_GE(PacedDevice{.commits = false}.run().share_of_bandwidth, 0.99); }

TEST(ReadPace, ADeviceThatIsSlowByItselfDoesNotKeepTheReadsAtTheLowestLimit) {
  const PacedDevice::Result result = PacedDevice{.latency_ns = 6 * kMillisecond}.run();
  EXPECT_LE(result.median_of_latency, 1.5);
  EXPECT_GE(result.share_of_bandwidth, 0.7);
}

}  // namespace
}  // namespace rq::real
