// The list of a Channel's workers, and the header in which a proxy passes it to a Broker.
#include "core/pull/recent_workers.h"

#include <gtest/gtest.h>

namespace rq::pull {
namespace {

using Names = std::vector<RecentWorkers::Name>;

Instant at(std::int64_t seconds) { return Instant{} + seconds * kSecond; }

TEST(RecentWorkers, AWorkerStaysUntilItsLatestTime) {
  RecentWorkers workers;
  EXPECT_TRUE(workers.note("10.0.0.1", "a", at(20), at(0)));
  EXPECT_FALSE(workers.note("10.0.0.1", "a", at(10), at(1)));
  EXPECT_TRUE(workers.note("10.0.0.1", "b", at(5), at(1)));
  EXPECT_EQ(workers.list(at(4)).size(), 2u);
  EXPECT_EQ(workers.list(at(19)), (Names{{"10.0.0.1", "a"}}));
  EXPECT_EQ(workers.list(at(20)), Names{});
}

TEST(RecentWorkers, AnyTextSurvivesTheHeader) {
  const Names names = {{"10.0.0.1", ""}, {"10.0.0.1", "a&b=c+d %41 *"}, {"[::1]", "mailer (张三)"}};
  RecentWorkers proxy, broker;
  for (const auto& [host, user_agent] : names) proxy.note(host, user_agent, at(10), at(0));
  broker.note_header(proxy.header(4'096, at(0)), at(10), at(0));
  EXPECT_EQ(broker.list(at(0)), names);
  EXPECT_TRUE(broker.is_complete(at(0)));
}

TEST(RecentWorkers, AListThatLeavesSomeoneOutSaysSo) {
  RecentWorkers proxy, broker;
  for (std::size_t i = 0; i < RecentWorkers::kWorkersMax; ++i) proxy.note("10.0.0.1", std::to_string(i), at(10), at(0));
  EXPECT_TRUE(proxy.is_complete(at(0)));
  const std::string header = proxy.header(100, at(0));
  EXPECT_LE(header.size(), 100u);
  broker.note_header(header, at(10), at(0));
  EXPECT_FALSE(broker.is_complete(at(9)));
  EXPECT_TRUE(broker.is_complete(at(10)));

  EXPECT_FALSE(proxy.note("10.0.0.2", "", at(10), at(0)));
  EXPECT_FALSE(proxy.is_complete(at(0)));
  EXPECT_TRUE(proxy.note("10.0.0.2", "", at(20), at(10)));
}

}  // namespace
}  // namespace rq::pull
