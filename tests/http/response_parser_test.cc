// Answers as bytes arrive: where the body ends, what the head says, what is no answer, and that the cut changes nothing.
#include "core/http/response_parser.h"

#include <gtest/gtest.h>

namespace rq::http {
namespace {

using Stage = ResponseParser::Stage;

struct ParsedResponse final : BodySink {
  void on_body(ConstBuf bytes) override { put_bytes(body, bytes); }
  bool operator==(const ParsedResponse& other) const {
    return stage == other.stage && status == other.status && body == other.body && rest == other.rest;
  }
  Stage stage = Stage::head;
  int status = 0;
  std::string body;
  std::string rest;  // what came behind the answer
  std::optional<ResponseHead> head;
};

ParsedResponse parse_response(std::string_view text, std::size_t piece, bool ends, bool to_head) {
  ResponseParser parser(1'024, to_head);
  ParsedResponse out;
  for (std::size_t at = 0; at < text.size(); at += piece) {
    ConstBuf input = bytes_of(text.substr(at, piece));
    while (!input.empty() && (parser.stage() == Stage::head || parser.stage() == Stage::body))
      input = input.subspan(parser.feed(input, out));
    put_bytes(out.rest, input);
  }
  if (ends) parser.end_of_input();
  out.stage = parser.stage();
  if (parser.has_head()) {
    out.head = parser.head();
    out.status = parser.head().status;
  }
  return out;
}
// The same whatever the pieces.
ParsedResponse parse_response(std::string_view text, bool ends = false, bool to_head = false) {
  ParsedResponse whole = parse_response(text, text.size(), ends, to_head);
  for (const std::size_t piece : {1, 2, 3, 7}) {
    const ParsedResponse cut = parse_response(text, piece, ends, to_head);
    EXPECT_EQ(cut.stage, whole.stage) << text;
    if (whole.stage != Stage::failed) {
      EXPECT_TRUE(cut == whole) << text;
    }
  }
  return whole;
}

// "status body|rest" of a complete answer.
std::string answer(std::string_view text, bool ends = false, bool to_head = false) {
  const ParsedResponse parsed = parse_response(text, ends, to_head);
  if (parsed.stage != Stage::complete) return parsed.stage == Stage::failed ? "failed" : "not yet";
  return std::to_string(parsed.status) + " " + parsed.body + "|" + parsed.rest;
}

TEST(ResponseParser, ABodyEndsWithItsLengthItsLastChunkOrTheConnection) {
  EXPECT_EQ(answer("HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nabcdef"), "200 abc|def");
  EXPECT_EQ(answer("HTTP/1.1 200 OK\r\ntransfer-encoding: Chunked\r\n\r\n2\r\nab\r\n1\r\nc\r\n0\r\n\r\nHT"), "200 abc|HT");
  EXPECT_EQ(answer("HTTP/1.0 403\r\n\r\nabc", true), "403 abc|");
  EXPECT_EQ(answer("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"), "200 |");
  EXPECT_EQ(answer("HTTP/1.1 200 OK\r\n\r\nabc"), "not yet");
}

TEST(ResponseParser, SomeAnswersHaveNoBodyWhateverTheirHeadSays) {
  EXPECT_EQ(answer("HTTP/1.1 204 No Content\r\n\r\n"), "204 |");
  EXPECT_EQ(answer("HTTP/1.1 304 Not Modified\r\nContent-Length: 3\r\n\r\nHTTP"), "304 |HTTP");
  EXPECT_EQ(answer("HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\n", false, true), "200 |");
  EXPECT_EQ(answer("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n", false, true), "200 |");
}

TEST(ResponseParser, AnyNumberOfInterimAnswersIsSkipped) {
  const auto interim = [](int count) {
    std::string text;
    for (int i = 0; i < count; ++i)
      text += i % 2 == 0 ? "HTTP/1.1 100 Continue\r\n\r\n" : "HTTP/1.1 103 Early\r\nContent-Length: 9\r\n\r\n";
    return text;
  };
  const std::string last = "HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\nx";
  EXPECT_EQ(answer(interim(1) + last), "200 x|");
  EXPECT_EQ(answer(interim(40) + last), "200 x|");
  EXPECT_EQ(answer("HTTP/1.1 101 Switching Protocols\r\n\r\n" + last), "failed");
}

TEST(ResponseParser, TheHeadSaysAllOfItInItsOrder) {
  const auto parsed = parse_response(
      "HTTP/1.1 404 Not \tFound\r\nServer : a b \r\nx-1:\r\nX-Long: a\r\n \t b \r\n\tc\r\nServer: d\r\nContent-Length: "
      "7\r\n\r\n");
  ASSERT_TRUE(parsed.head);
  EXPECT_EQ(parsed.head->reason, "Not \tFound");
  EXPECT_EQ(parsed.head->version, 11);
  EXPECT_EQ(parsed.head->body_bytes, 7u);
  std::string text;
  parsed.head->headers.write(text);
  EXPECT_EQ(text, "Server: a b\r\nx-1: \r\nX-Long: a b c\r\nServer: d\r\nContent-Length: 7\r\n");
}

TEST(ResponseParser, AConnectionIsKeptWhenBothSidesKnowWhereTheNextAnswerBegins) {
  const auto kept = [](std::string_view head, bool to_head = false) {
    const ParsedResponse parsed = parse_response(std::string(head) + "\r\n\r\n", false, to_head);
    EXPECT_TRUE(parsed.head) << head;
    return parsed.head && parsed.head->keep_alive;
  };
  EXPECT_TRUE(kept("HTTP/1.1 200 OK\r\nContent-Length: 1"));
  EXPECT_TRUE(kept("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked"));
  EXPECT_TRUE(kept("HTTP/1.1 204 OK"));
  EXPECT_TRUE(kept("HTTP/1.1 200 OK", true));
  EXPECT_TRUE(kept("HTTP/1.0 200 OK\r\nConnection: Keep-Alive\r\nContent-Length: 1"));
  EXPECT_FALSE(kept("HTTP/1.0 200 OK\r\nContent-Length: 1"));
  EXPECT_FALSE(kept("HTTP/1.1 200 OK"));
  EXPECT_FALSE(kept("HTTP/1.1 200 OK\r\nContent-Length: 1\r\nConnection: x, Close"));
  EXPECT_FALSE(kept("HTTP/1.1 200 OK\r\nContent-Length: 1\r\nTransfer-Encoding: chunked"));
}

TEST(ResponseParser, AnEndInTheMiddleIsAFailure) {
  EXPECT_EQ(answer("HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nab", true), "failed");
  EXPECT_EQ(answer("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nab\r\n", true), "failed");
  EXPECT_EQ(answer("HTTP/1.1 200 OK\r\n", true), "failed");
  EXPECT_EQ(answer("", true), "failed");
}

TEST(ResponseParser, WhatIsNoAnswerIsAFailure) {
  for (const char* text :
       {"HTTP/2 200\r\n\r\n", "GET / HTTP/1.1\r\n\r\n", "HTTP/1.1 20x OK\r\n\r\n", "HTTP/1.1 2000\r\n\r\n",
        "HTTP/1.1 099 x\r\n\r\n", "HTTP/1.1 200 OK\r\nno colon\r\n\r\n", "HTTP/1.1 200 OK\r\n: x\r\n\r\n",
        "HTTP/1.1 200 OK\r\na b: x\r\n\r\n", "HTTP/1.1 200 OK\r\n a: x\r\n\r\n", "HTTP/1.1 200 OK\r\nContent-Length: -1\r\n\r\n",
        "HTTP/1.1 200 OK\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\n",
        "HTTP/1.1 200 OK\r\nContent-Length: 99999999999999999999\r\n\r\n",
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: gzip\r\n\r\n"}) {
    EXPECT_EQ(answer(text), "failed") << text;
  }
  EXPECT_EQ(answer("HTTP/1.1 200 OK\r\nX: " + std::string(2'000, 'x')), "failed") << "a head without an end";
}

}  // namespace
}  // namespace rq::http
