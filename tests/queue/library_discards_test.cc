#include "core/queue/channel/library_discards.h"

#include <gtest/gtest.h>

#include <string>

namespace rq::queue {
namespace {

using LibraryClient = LibraryDiscards::Client;

TEST(LibraryDiscards, OnlyALateFinOfTheTwoLibrariesCounts) {
  const LibraryDiscards discards;
  for (const char* agent : {"go-nsq/1.1.0", "pynsq/0.9.1", "nsq_to_http/1.3.0 go-nsq/1.1.0"}) {
    EXPECT_FALSE(discards.is_discard(LibraryClient(agent), 5)) << agent;
    EXPECT_TRUE(discards.is_discard(LibraryClient(agent), 6)) << agent;
    EXPECT_TRUE(discards.is_discard(LibraryClient(agent), 65'535)) << agent;
  }
  for (const char* agent : {"", "nsqjs/0.13.0", "rustqueuectl consume", "go-nsq"})
    EXPECT_FALSE(discards.is_discard(LibraryClient(agent), 6)) << agent;
}

TEST(LibraryDiscards, ALateRequeueSpeaksForEveryConnectionOfItsUserAgent) {
  LibraryDiscards discards;
  discards.note_handled(LibraryClient("go-nsq/1.1.0"), 5);
  EXPECT_TRUE(discards.is_discard(LibraryClient("go-nsq/1.1.0"), 6));
  discards.note_handled(LibraryClient("go-nsq/1.1.0"), 6);
  EXPECT_FALSE(discards.is_discard(LibraryClient("go-nsq/1.1.0"), 9));
  EXPECT_TRUE(discards.is_discard(LibraryClient("nsq_to_http/1.3.0 go-nsq/1.1.0"), 6));
}

TEST(LibraryDiscards, AConnectionShowsNothingWhileItOwesAResponse) {
  LibraryDiscards discards;
  LibraryClient client("pynsq/0.9.1");
  client.note_refused_response();  // It owes none, so this pays for no later one.
  client.note_taken_back();
  discards.note_handled(client, 6);
  EXPECT_TRUE(discards.is_discard(client, 7));
  client.note_refused_response();
  discards.note_handled(client, 7);
  EXPECT_FALSE(discards.is_discard(client, 8));
}

TEST(LibraryDiscards, TheUserAgentThatWasSeenLongestAgoIsForgotten) {
  LibraryDiscards discards;
  const auto client = [](std::size_t number) { return LibraryClient("go-nsq/" + std::to_string(number)); };
  for (std::size_t number = 0; number < LibraryDiscards::kAgentsMax; ++number) discards.note_handled(client(number), 6);
  discards.note_handled(client(0), 6);
  discards.note_handled(client(LibraryDiscards::kAgentsMax), 6);
  for (std::size_t number = 0; number <= LibraryDiscards::kAgentsMax; ++number)
    EXPECT_EQ(discards.is_discard(client(number), 6), number == 1) << number;
}

}  // namespace
}  // namespace rq::queue
