// The configuration that the options of nsqd give.
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "fuzz/nsqd_flags_check.h"

namespace rq::flags {
namespace {

using Line = std::vector<std::string>;

class Translate : public testing::Test {
 protected:
  std::expected<Translation, std::string> attempt(const Line& words) {
    EXPECT_EQ(fuzz::broken_rule(words, "", machine), std::nullopt);
    return translate(read_command_line(words).value(), environment, machine);
  }
  broker::Config config(const Line& words) { return attempt(words).value().config; }
  std::string refusal(const Line& words) {
    const auto translated = attempt(words);
    return translated ? "" : translated.error();
  }

  fuzz::KnownMachine machine;
  broker::Environment environment;
};

TEST_F(Translate, AnEmptyLineHasTheDefaultsOfNsqd) {
  const Translation out = attempt({}).value();
  const std::pair<const char*, const char*> expected[] = {{"network.tcp_address", ":4150"},
                                                          {"network.https_address", ""},
                                                          {"node.broadcast_address", "queue-1"},
                                                          {"storage.data_path", "/srv/rustqueue-data"},
                                                          {"storage.nsqd_data_path", "/srv/"},
                                                          {"storage.feature_level", "4"},
                                                          {"storage.min_free_bytes", "67108864"},
                                                          {"storage.disk_high_watermark_percent", "100"},
                                                          {"queue.max_message_bytes", "1048576"},
                                                          {"queue.max_delivery_attempts", "0"},
                                                          {"queue.publish_ack_mode", "durable"},
                                                          {"limits.max_body_bytes", "5242880"},
                                                          {"limits.close_after_publish_error", "true"},
                                                          {"shutdown.grace_seconds", "2"}};
  for (const auto& [key, value] : expected) EXPECT_EQ(broker::config_value_text(out.config, key), value) << key;
  EXPECT_EQ(out.warnings, Line{});
}

TEST_F(Translate, NoFlagIsCheckedAgainstAnother) {
  const Translation out = attempt({"-max-msg-size=104857600", "-msg-timeout=3h", "-max-heartbeat-interval=5s",
                                   "-max-output-buffer-size=100", "-output-buffer-timeout=1ms", "-max-bytes-per-file=1000"})
                              .value();
  EXPECT_EQ(out.config.queue.max_message_bytes, 104'857'600u);
  EXPECT_EQ(out.config.limits.max_body_bytes, 5'242'880u);
  EXPECT_EQ(out.config.queue.message_timeout_ms, 10'800'000u);
  EXPECT_EQ(out.config.queue.max_message_timeout_ms, 900'000u);
  EXPECT_EQ(out.warnings, Line{});
}

TEST_F(Translate, SizesAboveTheFormatAreLoweredWithAWarning) {
  const Translation out = attempt({"-max-msg-size=1073741824"}).value();
  EXPECT_EQ(out.config.queue.max_message_bytes, 104'857'600u);
  EXPECT_EQ(out.warnings, Line{"-max-msg-size is 1073741824, but feature level 4 stores at most 104857600 bytes"});
}

TEST_F(Translate, ExistingDataKeepsItsIdAndItsLevelUnlessAVariableSaysOtherwise) {
  environment["POD_NAME"] = "nsqd-5d8f7c-x7k2p";
  EXPECT_EQ(config({"-node-id=0"}).node.id, 1u);
  machine.data = {77, 1};
  EXPECT_EQ(config({"-node-id=0"}).node.id, 77u);
  EXPECT_EQ(config({}).storage.feature_level, 1u);
  EXPECT_EQ(attempt({})->warnings, Line{"the data keeps feature level 1, until RUSTQUEUE_STORAGE_FEATURE_LEVEL=3 raises it"});
  environment = {{"RUSTQUEUE_STORAGE_FEATURE_LEVEL", "3"}, {"RUSTQUEUE_MAX_DELIVERY_ATTEMPTS", "5"}};
  EXPECT_EQ(config({}).storage.feature_level, 3u);
  EXPECT_EQ(config({}).queue.max_delivery_attempts, 5u);
}

TEST_F(Translate, OnlyNewOrMarkedDataGetsTheWeakerRulesByDefault) {
  const auto rules = [&] {
    return std::pair(config({}).queue.ephemeral_channels_consume, config({}).queue.bootstrap_window_yields);
  };
  EXPECT_EQ(rules(), std::pair(true, true));
  machine.data = {1, 3, true};
  EXPECT_EQ(rules(), std::pair(true, true));
  machine.data->marked = false;
  EXPECT_EQ(rules(), std::pair(false, false));
  environment = {{"RUSTQUEUE_EPHEMERAL_CHANNELS_CONSUME", "true"}, {"RUSTQUEUE_BOOTSTRAP_WINDOW_YIELDS", "false"}};
  EXPECT_EQ(rules(), std::pair(true, false));
  machine.data->marked = true;
  EXPECT_EQ(rules(), std::pair(true, false));
}

TEST_F(Translate, SizesFollowTheMachineUnlessAVariableSetsThem) {
  const std::string unlimited = config_text(config({}));
  machine.given = {8ull << 30, kAmpleSpaceBytes, 1'024};
  EXPECT_EQ(config_text(config({})), unlimited);
  machine.given = {64 << 20, 100 << 20, 65'536};
  environment = {{"RUSTQUEUE_MIN_FREE_BYTES", "50000000"}};
  const broker::Config small = config({});
  EXPECT_EQ(small.storage.entry_cache_bytes, 4u << 20);
  EXPECT_EQ(small.storage.journal_bytes, 4u << 20);
  EXPECT_EQ(small.storage.min_free_bytes, 50'000'000u);
  EXPECT_EQ(small.limits.max_connections, 57'344u);
  EXPECT_EQ(small.limits.max_http_connections, 49'152u);
}

TEST_F(Translate, TooSmallAMachineRefusesOnlyNewData) {
  for (const Resources& little : {Resources{kMemoryBytesMin - 1, {}}, Resources{{}, kSpaceBytesMin - 1}}) {
    machine.given = little;
    machine.data.reset();
    const auto cause = attempt({})->shortage;
    ASSERT_TRUE(cause);
    machine.data = {1, 3};
    EXPECT_FALSE(attempt({})->shortage);
    EXPECT_EQ(attempt({})->warnings, Line{*cause});
  }
}

TEST_F(Translate, AddressesTakeTheBrokersForms) {
  const std::pair<const char*, const char*> forms[] = {{"0.0.0.0:1", ":1"},
                                                       {"[::]:1", ":1"},
                                                       {":", ":0"},
                                                       {"localhost:1", "127.0.0.1:1"},
                                                       {"[::1]:1", "[::1]:1"},
                                                       {"4151", "unix:4151"},
                                                       {"::1:80", "unix:::1:80"},
                                                       {"/run/a", "unix:/run/a"},
                                                       {"", "off"}};
  for (const auto& [given, ours] : forms) EXPECT_EQ(config({"-http-address", given}).network.http_address, ours) << given;
  EXPECT_EQ(refusal({"-tcp-address=nowhere:1"}), R"(-tcp-address "nowhere:1": the host nowhere has no address)");
  EXPECT_NE(refusal({"-tcp-address=:65536"}), "");
  const Translation out = attempt({"-lookupd-tcp-address=:4160", "-lookupd-tcp-address=", "-statsd-address=statsd"}).value();
  EXPECT_EQ(out.config.network.nsqlookupd_tcp_addresses, Line{"127.0.0.1:4160"});
  EXPECT_EQ(out.warnings.size(), 2u);
}

TEST_F(Translate, WhatNsqdClosesStaysClosed) {
  EXPECT_NE(refusal({"-tls-required"}), "");
  EXPECT_NE(refusal({"-tls-client-auth-policy=require"}), "");
  EXPECT_NE(refusal({"-auth-http-address="}), "");
  const auto tls = [&](const char* word) { return config({"-tls-cert=c", "-tls-key=k", word}).security.tls; };
  EXPECT_TRUE(tls("-tls-required").required_for_http);
  EXPECT_TRUE(tls("-tls-required=tcp-https").required);
  EXPECT_FALSE(tls("-tls-required=tcp-https").required_for_http);
  EXPECT_TRUE(tls("-tls-client-auth-policy=other").required_for_http);
  EXPECT_EQ(tls("-tls-client-auth-policy=require-verify").client_auth, broker::ClientAuth::require_verify);
  EXPECT_EQ(tls("-tls-min-version=TLS1.3").min_version, broker::TlsVersion::tls1_3);
}

std::string drawn_value(const Flag& flag) {
  const std::int64_t number = *rc::gen::resize(rc::kNominalSize, rc::gen::arbitrary<std::int64_t>()) >> *rc::gen::inRange(0, 64);
  switch (flag.type) {
    case Type::integer:
      return flag.name == "node-id" || flag.name == "max-deflate-level" ? "3" : std::to_string(number);
    case Type::duration:
      return std::to_string(number) + "ns";
    case Type::boolean:
    case Type::tls_required:
      return number % 2 == 0 ? "true" : "false";
    case Type::quantiles:
      return "0.000000000001,0.5";
    case Type::text:
    case Type::list:
      return flag.name.ends_with("address") ? "localhost:1"
                                            : "x" + *rc::gen::container<std::string>(rc::gen::inRange<char>(1, 127));
    default:
      return std::string(flag.preset);
  }
}

RC_GTEST_PROP(TranslateAny, NoCombinationOfReadableValuesIsRefused, ()) {
  Line words = {"-tls-cert=c", "-tls-key=k"};
  for (const Flag& flag : table())
    if (*rc::gen::arbitrary<bool>()) words.push_back("-" + std::string(flag.name) + "=" + drawn_value(flag));
  fuzz::KnownMachine machine;
  const auto amount = [] { return std::uint64_t{1} << *rc::gen::resize(rc::kNominalSize, rc::gen::inRange(0, 64)); };
  machine.given = {amount(), amount(), amount()};
  if (const auto level = *rc::gen::element<std::uint64_t>(0, 1, 2, 3)) machine.data = {5, level};
  RC_ASSERT(translate(read_command_line(words).value(), {}, machine).has_value());
  RC_ASSERT(fuzz::broken_rule(words, "", machine).value_or("") == "");
}

RC_GTEST_PROP(TranslateAny, AFlagAndItsKeyInTheFileMeanTheSame, ()) {
  const Flag& flag = table()[*rc::gen::resize(rc::kNominalSize, rc::gen::inRange<std::size_t>(0, table().size()))];
  RC_PRE(flag.effect != Effect::acts && flag.type != Type::quantiles);
  const std::string value = drawn_value(flag);
  Options from_file;
  RC_ASSERT(!add_file(from_file, {{flag.file_key(), FileEntry::Kind::text, value}}));
  RC_ASSERT(from_file.given == read_command_line(Line{"-" + std::string(flag.name) + "=" + value}).value().given);
}

RC_GTEST_PROP(TranslateAny, ADamagedFileIsRefusedOrGivesAValidConfiguration, ()) {
  const auto piece =
      rc::gen::element<std::string>("id", "tls_required", "auth_http_addresses", "msg_timeout", " = ", "=", "\n", "[", "]", "{",
                                    "}", "\"", "'", "#", ".", ",", "1", "-", "1e9", "true", "\\", "\xff");
  for (int round = 0; round < 20; ++round) {
    std::string file;
    for (const std::string& each : *rc::gen::scale(0.15, rc::gen::container<Line>(rc::gen::resize(rc::kNominalSize, piece))))
      file += each;
    RC_ASSERT(fuzz::broken_rule({}, file, {}).value_or("") == "");
  }
}

}  // namespace
}  // namespace rq::flags
