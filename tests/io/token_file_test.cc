// A token is what its file says now, or nothing.
#include "core/io/token_file.h"

#include <gtest/gtest.h>

#include "tests/io/sim_bench.h"

namespace rq::sim {
namespace {

using Change = io::TokenFile::Change;

struct TokenBench : SimBench {
  Change read() {
    file.begin();
    while (!file.poll({port(), step})) EXPECT_TRUE(wait(step));
    return file.change();
  }
  TestOp& step = op();
  io::TokenFile file{"token"};
};

TEST(TokenFile, EachReadingSaysWhatItChanged) {
  TokenBench bench;
  EXPECT_EQ(bench.read(), Change::none);
  EXPECT_FALSE(bench.file.token());
  bench.disk.put("token", "  a secret\n");
  EXPECT_EQ(bench.read(), Change::renewed);
  EXPECT_EQ(bench.file.token(), "a secret");
  EXPECT_EQ(bench.read(), Change::none);
  bench.disk.put("token", "another");
  EXPECT_EQ(bench.read(), Change::renewed);
  EXPECT_EQ(bench.file.token(), "another");
}

TEST(TokenFile, AnOldTokenDoesNotOutliveItsFile) {
  for (const std::string& left : {std::string(" \n"), std::string(io::TokenFile::kBytesMax + 1, 'x')}) {
    TokenBench bench;
    bench.disk.put("token", "old");
    EXPECT_EQ(bench.read(), Change::renewed);
    bench.disk.put("token", left);
    EXPECT_EQ(bench.read(), Change::lost);
    EXPECT_FALSE(bench.file.token());
    EXPECT_EQ(bench.read(), Change::none);
  }
}

TEST(TokenFile, WhatAnEditorAddsAroundATokenIsNoPartOfIt) {
  for (const char* content : {"\xef\xbb\xbfsecret", "\xef\xbb\xbfsecret\r\n", "\n\tsecret \r\n\r\n"}) {
    TokenBench bench;
    bench.disk.put("token", content);
    bench.read();
    EXPECT_EQ(bench.file.token(), "secret");
  }
}

TEST(TokenFile, AFileThatNoRequestCouldMatchHasNoTokenAndSaysWhy) {
  const std::pair<std::string_view, std::string_view> files[] = {
      {"# admin\nsecret\n", "has a second line"},
      {"secret\rold", "has a second line"},
      {{"\xff\xfes\0", 4}, "is not UTF-8"},
      {{"s\0\n\0", 4}, "is not UTF-8"},
      {"s\xe9same", "is not UTF-8"},
      {"secret\x1a", "has a control character"},
      {"\xef\xbb\xbf\n", "cannot be read or is empty"},
  };
  for (const auto& [content, defect] : files) {
    TokenBench bench;
    bench.disk.put("token", content);
    bench.read();
    EXPECT_FALSE(bench.file.token());
    EXPECT_TRUE(std::string_view(bench.file.defect()).starts_with(defect)) << bench.file.defect();
  }
}

TEST(TokenFile, TokensAreTheSameWhenEveryByteIs) {
  EXPECT_TRUE(io::same_token("", ""));
  EXPECT_TRUE(io::same_token("secret", "secret"));
  for (const char* other : {"", "secre", "secrets", "Secret", "secreT"}) EXPECT_FALSE(io::same_token("secret", other)) << other;
}

}  // namespace
}  // namespace rq::sim
