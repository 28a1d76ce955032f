#include "core/nsq/mpub.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "core/nsq/command_parser.h"

namespace rq::nsq {
namespace {

std::string body_of(const std::vector<std::string>& messages) {
  std::string body;
  put32(body, static_cast<std::uint32_t>(messages.size()));
  for (const std::string& message : messages) {
    put32(body, static_cast<std::uint32_t>(message.size()));
    body += message;
  }
  return body;
}

std::string scan(const std::string& body, std::size_t short_by = 0, MpubLimits limits = {65'536, 1'000}) {
  MpubScanner scanner(static_cast<std::uint32_t>(body.size() - short_by), limits);
  scanner.scan(bytes_of(body));
  return scanner.done() ? "" : scanner.error();
}

TEST(Mpub, MessagesArePartsOfTheBody) {
  const Slice body = Slice::copy_of(bytes_of(body_of({"a", "bcd"})));
  EXPECT_EQ(scan(std::string(text_of(body.bytes()))), "");
  const auto messages = mpub_messages(body.sub(4, body.size() - 4), 2);
  ASSERT_EQ(messages.size(), 2u);
  EXPECT_EQ(text_of(messages[1].bytes()), "bcd");
  EXPECT_EQ(messages[1].data(), body.data() + 13);
}

TEST(Mpub, CountIsWithinItsLimits) {
  std::string zero;
  put32(zero, 0);
  EXPECT_EQ(scan(zero), "E_BAD_BODY MPUB invalid message count 0");
  std::string many;
  put32(many, 65'537);
  EXPECT_EQ(scan(many + std::string(400'000, '\0')), "E_BAD_BODY MPUB invalid message count 65537 > 65536");
  std::string negative;
  put32(negative, 0xffffffff);
  EXPECT_EQ(scan(negative), "E_BAD_BODY MPUB invalid message count -1");
  EXPECT_EQ(scan("abc"), "E_BAD_BODY MPUB failed to read message count");
  EXPECT_EQ(mpub_messages_max(5'242'880), 65'536u);
  EXPECT_EQ(mpub_messages_max(1'004), 200u);
}

TEST(Mpub, MessageSizesAreChecked) {
  EXPECT_EQ(scan(body_of({"a", ""})), "E_BAD_MESSAGE MPUB invalid message(1) body size 0");
  EXPECT_EQ(scan(body_of({std::string(1'001, 'x')})), "E_BAD_MESSAGE MPUB message too big 1001 > 1000");
}

TEST(Mpub, TheAnnouncedSizeMayLackTheCountAndTheSizes) {
  EXPECT_EQ(scan(body_of({"a", "b"}) + "x"), "E_BAD_BODY MPUB trailing bytes: body size 15 > 14 used");
  const std::string whole = body_of({"a", "bcd"});
  for (std::size_t short_by = 1; short_by <= 12; ++short_by) EXPECT_EQ(scan(whole, short_by), "");
  EXPECT_EQ(scan(whole, 13), "E_BAD_BODY MPUB message(1) exceeds body size 3");
}

TEST(Mpub, TheLimitAppliesToTheTrueSize) {
  EXPECT_EQ(scan(body_of({"a", "bcd"}), 12, {.body_bytes_max = 16}), "");
  EXPECT_EQ(scan(body_of({"a", "bcd"}), 12, {.body_bytes_max = 15}), "E_BAD_BODY MPUB body too big 16 > 15");
}

TEST(Mpub, ATruncatedBodyNamesWhatIsMissing) {
  const std::string whole = body_of({"a", "bcd"});
  const auto truncated = [&](std::size_t bytes) {
    MpubScanner scanner(static_cast<std::uint32_t>(whole.size()), {65'536, 1'000});
    scanner.scan(bytes_of(std::string_view(whole).substr(0, bytes)));
    return scanner.error();
  };
  EXPECT_EQ(truncated(3), "E_BAD_BODY MPUB failed to read message count");
  EXPECT_EQ(truncated(6), "E_BAD_MESSAGE MPUB failed to read message(0) body size");
  EXPECT_EQ(truncated(8), "E_BAD_MESSAGE MPUB failed to read message body");
  EXPECT_EQ(truncated(9), "E_BAD_MESSAGE MPUB failed to read message(1) body size");
  EXPECT_EQ(truncated(14), "E_BAD_MESSAGE MPUB failed to read message body");
}

RC_GTEST_PROP(MpubProperty, AnyGrowingPrefixGivesTheSameVerdictAsTheWhole, (const std::string& bytes, bool valid)) {
  const std::string body = valid ? body_of({bytes + "a", "b" + bytes}) : bytes;
  RC_PRE(!body.empty());
  const std::string wanted = scan(body);
  MpubScanner scanner(static_cast<std::uint32_t>(body.size()), {65'536, 1'000});
  for (std::size_t n = 0; n < body.size(); ++n) scanner.scan(bytes_of(body).subspan(n, 1));
  RC_ASSERT((scanner.done() ? "" : scanner.error()) == wanted);
}

RC_GTEST_PROP(MpubProperty, TheParserEndsAShortBatchAtItsLastByte, (std::vector<std::string> messages, bool skip)) {
  using Step = CommandParser::Step;
  messages.emplace_back();
  for (std::string& message : messages) message += "x";
  const std::string body = body_of(messages);
  std::string stream = "MPUB t\n";
  put32(stream, static_cast<std::uint32_t>(body.size() - *rc::gen::inRange<std::size_t>(0, 5 + 4 * messages.size())));
  stream += body + "NOP\n";
  CommandParser parser;
  const std::size_t piece = *rc::gen::element<std::size_t>(1, 3, 50, stream.size());
  for (std::size_t at = 0; at < stream.size(); at += piece) parser.push(Slice::copy_of(bytes_of(stream.substr(at, piece))));
  RC_ASSERT(parser.next() == Step::line);
  parser.expect_size();
  RC_ASSERT(parser.next() == Step::size);
  parser.frame_batch({});
  RC_ASSERT(parser.next() == Step::count);
  skip ? parser.skip_body() : parser.take_body();
  RC_ASSERT(parser.next() == (skip ? Step::skipped : Step::body));
  RC_ASSERT(std::string(text_of(parser.take().bytes())) == (skip ? "" : body.substr(4)));
  RC_ASSERT(parser.next() == Step::line);
  RC_ASSERT(std::string(parser.line()) == "NOP");
}

}  // namespace
}  // namespace rq::nsq
