// What rustqueue-ledger concludes from acknowledgements and deliveries, against a model that keeps every number.
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <map>
#include <set>

#include "bench/soak/options.h"
#include "bench/soak/record.h"
#include "core/base/random.h"

namespace rq::soak {
namespace {

struct Model {
  std::map<std::uint64_t, std::uint32_t> acknowledged;  // by whom
  std::map<std::uint64_t, std::uint64_t> delivered;     // how often

  void check(const Account& account) const {
    std::uint64_t missing = 0, duplicates = 0, unconfirmed = 0;
    for (const auto& [number, address] : acknowledged) missing += delivered.contains(number) ? 0 : 1;
    for (const auto& [number, count] : delivered) (acknowledged.contains(number) ? duplicates : unconfirmed) += count;
    for (const auto& [number, count] : delivered) duplicates -= acknowledged.contains(number) ? 1 : 0;
    RC_ASSERT(account.acknowledged() == acknowledged.size());
    RC_ASSERT(account.unique() == delivered.size());
    RC_ASSERT(account.missing() == missing);
    RC_ASSERT(account.duplicates() == duplicates);
    RC_ASSERT(account.unconfirmed() == unconfirmed);
    RC_ASSERT(account.consistent());
    std::uint64_t listed = 0;
    for (const MissingRange& range : account.missing_ranges(3, 1'000'000)) {
      listed += range.count;
      for (const std::uint64_t number : {range.first, range.last}) {
        RC_ASSERT(acknowledged.at(number) == range.address);
        RC_ASSERT(!delivered.contains(number));
      }
    }
    RC_ASSERT(listed == missing);
  }
};

// Acknowledgements and deliveries in any order, and at some points another process that goes on with what is on record.
RC_GTEST_PROP(SoakRecord, CountsAsAModelDoesAlsoAfterRestarts, (std::uint64_t seed)) {
  Random random(seed);
  Model model;
  auto record = std::make_unique<Record>("soak_x", true);
  for (const char* name : {"a:1", "b:1", "c:1"}) record->number_of(name);
  std::string file = record->save(0);
  const std::uint64_t numbers = 1 + random.below(700);
  for (std::uint64_t i = 0, steps = random.below(2'000); i < steps; ++i) {
    const std::uint64_t number = 1 + random.below(numbers);
    switch (random.below(8)) {
      case 0:
      case 1:
      case 2:
      case 3:
        if (model.acknowledged.contains(number)) break;
        model.acknowledged[number] = static_cast<std::uint32_t>(number % 3);
        record->acknowledged(number, static_cast<std::uint32_t>(number % 3), static_cast<std::int64_t>(i));
        break;
      case 4:
        file += record->take_batch(static_cast<std::int64_t>(i));
        break;
      case 5:
        if (random.below(20) == 0) file = record->save(static_cast<std::int64_t>(i));
        if (random.below(20) == 0) {
          file += record->take_batch(static_cast<std::int64_t>(i));
          record = std::make_unique<Record>("soak_other", true);
          RC_ASSERT(!record->load(file + "0badc0de batch 7 7"));  // the last line was cut by a kill
          RC_ASSERT(record->topic() == "soak_x");
        }
        break;
      default:
        ++model.delivered[number];
        record->delivered(number);
    }
  }
  model.check(record->account());
}

TEST(SoakRecord, NumbersInOrderCostNoMemory) {
  Account account;
  for (std::uint64_t number = 1; number <= 3'000'000; ++number) {
    account.acknowledged(number, 0, 0);
    account.delivered(number);
  }
  std::string text;
  account.save(text);
  EXPECT_LT(text.size(), 5'000u);
}

TEST(SoakRecord, ABrokerThatHoldsEveryThirdMessageBackCostsLittle) {
  Account account;
  for (std::uint64_t number = 1; number <= 1'000'000; ++number) {
    account.acknowledged(number, number % 3, 0);
    if (number % 3 != 0) account.delivered(number);
  }
  std::string text;
  account.save(text);
  EXPECT_EQ(account.missing(), 333'333u);
  EXPECT_LT(text.size(), 600'000u);
}

TEST(SoakRecord, WhatIsMissingIsNamedWithItsAddressAndTime) {
  Account account;
  for (std::uint64_t number = 1; number <= 3'000; ++number)
    account.acknowledged(number, number % 3, 1'000'000 + static_cast<std::int64_t>(number));
  for (std::uint64_t number = 1; number <= 3'000; ++number)
    if (number % 3 != 1 || number < 1'000 || number > 2'000) account.delivered(number);
  const std::vector<MissingRange> ranges = account.missing_ranges(3, 100);
  ASSERT_EQ(ranges.size(), 1u);
  EXPECT_EQ(ranges[0], (MissingRange{1'000, 1'999, 334, 1, 1'001'007, 1'001'999}));  // to within eight numbers
}

TEST(SoakRecord, TheListOfWhatIsMissingIsBounded) {
  Account account;
  for (std::uint64_t number = 1; number <= 10'000; ++number) account.acknowledged(number * 10, 0, 0);
  EXPECT_EQ(account.missing_ranges(3, 100).size(), 100u);
}

TEST(SoakRecord, ADamagedOrForeignFileIsRefused) {
  Record record("soak_x", true);
  record.number_of("a:1");
  std::string file = record.save(0);
  record.acknowledged(1, 0, 5);
  file += record.take_batch(5);
  record.delivered(1);
  const std::string last = record.take_batch(6);
  const auto load = [](const std::string& text) { return Record("soak_y", true).load(text).value_or(""); };
  EXPECT_EQ(load(file + last), "");
  EXPECT_EQ(load(file + last.substr(0, 20)), "");
  EXPECT_EQ(load("[storage]\nx = 1\n"), "it is no state file of rustqueue-ledger");
  std::string damaged = file;
  damaged[damaged.size() - 5] ^= 1;
  EXPECT_EQ(load(damaged + last), "line 5 is damaged");
  EXPECT_NE(load(file + file), "");  // each number is acknowledged once
}

TEST(SoakOptions, DurationsAreReadAsGoWritesThem) {
  EXPECT_EQ(parse_duration("24h"), 24 * 3'600 * kSecond);
  EXPECT_EQ(parse_duration("1m30s"), 90 * kSecond);
  EXPECT_EQ(parse_duration("1.5s"), 1'500 * kMillisecond);
  EXPECT_EQ(parse_duration(".5ms"), 500 * kMicrosecond);
  EXPECT_EQ(parse_duration("-2s"), -2 * kSecond);
  EXPECT_EQ(parse_duration("0"), 0);
  EXPECT_EQ(parse_duration("3 days"), 72 * 3'600 * kSecond);
  for (const char* text : {"", "-", "s", "1x", "1s1", "1..5s", "9999999999h"}) EXPECT_FALSE(parse_duration(text)) << text;
}

}  // namespace
}  // namespace rq::soak
