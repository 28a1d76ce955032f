// The command line and the file of nsqd, and what rustqueued says when it is given them.
#include "core/flags/options.h"

#include <gtest/gtest.h>

#include "core/base/time.h"
#include "core/config/config_keys.h"
#include "services/rustqueued/options.h"

namespace rq::flags {
namespace {

using Words = std::vector<std::string>;

Options read(const Words& words, std::string_view file = "") {
  Options options = read_command_line(words).value();
  EXPECT_EQ(service::add_nsqd_text(options, "nsqd.cfg", file), std::nullopt);
  return options;
}

std::string file_refusal(std::string_view file) {
  Options options;
  return service::add_nsqd_text(options, "nsqd.cfg", file).value_or("");
}

TEST(FlagTable, NamesOnlyKeysThatExist) {
  for (const Flag& flag : table()) {
    EXPECT_EQ(flag.effect == Effect::sets || flag.effect == Effect::derives, !flag.key.empty()) << flag.name;
    EXPECT_TRUE(flag.key.empty() || broker::find_config_key(flag.key) != nullptr) << flag.name;
    EXPECT_EQ(find_flag(flag.name), &flag);
    if (flag.preset.empty()) continue;
    EXPECT_EQ(read({"-" + std::string(flag.name) + "=" + std::string(flag.preset)}).value(flag.name), Options().value(flag.name));
  }
}

TEST(FlagLine, TakesOneDashOrTwoAndTheLastValueWins) {
  const Options options =
      read({"-max-rdy-count", "5", "--max-rdy-count=0x10", "--data-path", "-odd", "-snappy=F", "-log-prefix="});
  EXPECT_EQ(options.number("max-rdy-count"), 16);
  EXPECT_EQ(options.text("data-path"), "-odd");
  EXPECT_FALSE(options.on("snappy"));
  EXPECT_EQ(options.text("log-prefix"), "");
  EXPECT_EQ(options.ignored, Words{});
}

TEST(FlagLine, EndsAtTheFirstWordThatIsNoFlag) {
  const Options options = read({"-verbose", "-snappy", "false", "-x", "http://user:secret@auth/"});
  EXPECT_TRUE(options.on("snappy"));
  EXPECT_EQ(options.ignored, (Words{"-verbose", "false", "-x", "...@auth/"}));
  EXPECT_EQ(read({"--", "-x"}).ignored, Words{"-x"});
  EXPECT_EQ(read({"-", "-x"}).ignored, (Words{"-", "-x"}));
}

TEST(FlagLine, ListsCollectAndOnlyQuantilesAreSplit) {
  const Options options = read({"-lookupd-tcp-address=a:1,b:2", "-lookupd-tcp-address=c:3",
                                "-e2e-processing-latency-percentile=.5,1.0", "-e2e-processing-latency-percentile=0.99"});
  EXPECT_EQ(options.list("lookupd-tcp-address"), (Words{"a:1,b:2", "c:3"}));
  EXPECT_EQ(options.list("e2e-processing-latency-percentile"), (Words{"1", "0.99", "0.5"}));
}

TEST(FlagLine, ARefusalNamesTheFlag) {
  for (const char* word :
       {"-nothing", "---snappy", "-msg-timeout=60", "-max-msg-size=1M", "-snappy=yes", "-log-level=all", "-tls-key"}) {
    const auto refused = read_command_line(Words{word});
    ASSERT_FALSE(refused) << word;
    EXPECT_EQ(refused.error().status, 2);
    EXPECT_NE(refused.error().reason.find(std::string(word).substr(0, std::string(word).find('='))), std::string::npos);
  }
}

TEST(FlagFile, ConvertsValuesAsNsqdDoes) {
  const Options options =
      read({},
           "\xef\xbb\xbfid = \"12\"\r\nmsg_timeout = 1500\r\nmax_msg_timeout = '2500ms'\r\nmax_req_timeout = \"2h\"\n"
           "snappy = 1\nstatsd_exclude_ephemeral = 0\ndeflate = \"false\"\ntls_required = 1\n"
           "nsqlookupd_tcp_addresses = \"a:1,b:2\"\ne2e_processing_latency_percentiles = [0.5, 1.0]\n");
  EXPECT_EQ(options.number("node-id"), 12);
  EXPECT_EQ(options.number("msg-timeout"), 1'500 * kMillisecond);
  EXPECT_EQ(options.number("max-msg-timeout"), 2'500 * kMillisecond);
  EXPECT_EQ(options.number("max-req-timeout"), 7'200 * kSecond);
  EXPECT_FALSE(options.on("snappy"));
  EXPECT_TRUE(options.on("statsd-exclude-ephemeral"));
  EXPECT_FALSE(options.on("deflate"));
  EXPECT_EQ(options.number("tls-required"), kTlsEverywhere);
  EXPECT_EQ(options.list("lookupd-tcp-address"), (Words{"a:1", "b:2"}));
  EXPECT_EQ(options.list("e2e-processing-latency-percentile"), (Words{"0.5", "1"}));
}

TEST(FlagFile, YieldsToFlagsAndNamesWhatItIgnores) {
  const Options options = read({"-lookupd-tcp-address=c:3", "-max-rdy-count=7"},
                               "nsqlookupd_tcp_addresses = ['a:1']\nmax_rdy_count = 'many'\nlog-level = 'debug'\nsync_every = 1\n"
                               "version = true\n[queue]\nmax_topics = 1\n");
  EXPECT_EQ(options.list("lookupd-tcp-address"), Words{"c:3"});
  EXPECT_EQ(options.number("max-rdy-count"), 7);
  EXPECT_EQ(options.text("log-level"), "info");
  EXPECT_EQ(options.ignored, (Words{"log-level", "queue", "sync_every", "version"}));
}

TEST(FlagFile, ARefusalNamesTheKeyOrTheLine) {
  EXPECT_EQ(file_refusal("max_rdy_count = 1.5"), "nsqd.cfg: max_rdy_count: expected an integer");
  EXPECT_EQ(file_refusal("[auth_http_addresses]"), "nsqd.cfg: auth_http_addresses: expected a list of strings");
  EXPECT_TRUE(file_refusal("\n[#").starts_with("nsqd.cfg: line 2"));
}

TEST(FlagHints, RustqueuedNamesItsOwnKeyForEveryFlagAndKeyOfNsqd) {
  for (const Flag& flag : table()) {
    EXPECT_NE(hint_for_word("-" + std::string(flag.name) + "=x").value_or("").find(flag.key.empty() ? "nsqd" : flag.key),
              std::string::npos);
    if (flag.effect == Effect::acts) continue;
    const auto loaded = service::load_text("file", flag.file_key() + " = [0.5]", {});
    ASSERT_FALSE(loaded) << flag.name;
    EXPECT_NE(loaded.error().find(flag.key.empty() ? "setting of nsqd" : flag.key), std::string::npos) << loaded.error();
  }
  for (const char* own : {"--config", "--config=x", "--version", "--check-config", "--verify", "data-path", "-h", "-", ""})
    EXPECT_EQ(hint_for_word(own), std::nullopt) << own;
  for (const std::string_view key : broker::config_keys())
    EXPECT_EQ(hint_for_key(key.substr(0, key.find('.'))), std::nullopt) << key;
}

}  // namespace
}  // namespace rq::flags
