#include "core/queue/channel/library_discards.h"

#include <gtest/gtest.h>

namespace rq::queue {
namespace {

TEST(LibraryDiscards, OnlyALateFinOfALibraryThatGivesUpCounts) {
  for (const char* agent : {"", "go-nsq/1.1.0", "pynsq/0.9.1", "nsq_to_http/1.3.0 go-nsq/1.1.0", "gnsq/1.0.2", "nsqjs/1.0.0",
                            "nsqjs/10.1.0", "NsqSharp/0.6.3"}) {
    EXPECT_FALSE(LibraryDiscards(agent).is_discard(5)) << agent;
    EXPECT_TRUE(LibraryDiscards(agent).is_discard(6)) << agent;
    EXPECT_TRUE(LibraryDiscards(agent).is_discard(65'535)) << agent;
  }
  for (const char* agent : {"nsqjs/0.13.0", "rustqueuectl consume", "go-nsq", "billing/1.0"})
    EXPECT_FALSE(LibraryDiscards(agent).is_discard(6)) << agent;
  EXPECT_FALSE(LibraryDiscards().is_discard(6));
}

TEST(LibraryDiscards, OnlyALateRequeueShowsThatTheLimitWasRaised) {
  LibraryDiscards client("go-nsq/1.1.0");
  client.note_handled(5);
  EXPECT_TRUE(client.is_discard(6));
  client.note_handled(6);
  EXPECT_FALSE(client.is_discard(9));
}

TEST(LibraryDiscards, AConnectionShowsNothingWhileItOwesAResponse) {
  LibraryDiscards client("pynsq/0.9.1");
  client.note_refused_response();  // It owes none, so this pays for no later one.
  client.note_taken_back();
  client.note_handled(6);
  EXPECT_TRUE(client.is_discard(7));
  client.note_refused_response();
  client.note_handled(7);
  EXPECT_FALSE(client.is_discard(8));
}

}  // namespace
}  // namespace rq::queue
