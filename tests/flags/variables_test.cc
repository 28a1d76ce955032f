// Every key from the environment, and units in the file and in variables.
#include <gtest/gtest.h>

#include <set>

#include "core/base/known_variables.h"
#include "core/config/config_keys.h"
#include "core/config/config_notes.h"
#include "services/rustqueued/options.h"

namespace rq::broker {
namespace {

TEST(Variables, EveryKeyHasOneOfItsOwn) {
  std::set<std::string> names;
  for (const ConfigKey& key : config_table()) {
    for (const std::string& name : std::set{key.full_variable(), std::string(key.environment)})
      EXPECT_TRUE(name.empty() || names.insert(name).second) << name;
    bool changed = false;
    for (const char* text : {"7", "true", "false", "0.5", "127.0.0.1:1", "syncfs", "write_ack", "tls1.3", "require"})
      if (const auto config = load_config({}, {{key.full_variable(), text}}))
        changed = changed || config_value_text(*config, key.name) != config_value_text({}, key.name);
    EXPECT_TRUE(changed) << key.name;
  }
  EXPECT_TRUE(load_config({}, {{"RUSTQUEUE_SECURITY_TLS_REQUIRED", "true"}}).value().security.tls.present);
}

TEST(Variables, NoOtherProgramRefusesOneOfTheBrokers) {
  for (const char* program :
       {"rustqueue-proxy", "rustqueue-discovery", "rustqueue-console", "rustqueue-operator", "rustqueuectl"})
    for (const ConfigKey& key : config_table())
      for (const std::string& name : {key.full_variable(), std::string(key.environment)})
        EXPECT_EQ(variable_refusal(program, variables_of(program), name, "1"), "") << program;
}

TEST(Variables, TheShortNameWinsWithAWarning) {
  const Environment both{{"RUSTQUEUE_MAX_TOPICS", "5"}, {"RUSTQUEUE_QUEUE_MAX_TOPICS", "6"}};
  EXPECT_EQ(load_config({}, both).value().queue.max_topics, 5u);
  EXPECT_EQ(spelling_doubts(both, service::load_text("f", "", both).value()).size(), 1u);
}

TEST(Variables, OnlySizesAndDurationsTakeUnits) {
  const Config config = service::load_text("f", "queue.max_defer_ms = '3d'", {{"RUSTQUEUE_MIN_FREE_BYTES", "1GiB"}}).value();
  EXPECT_EQ(config.queue.max_defer_ms, 259'200'000u);
  EXPECT_EQ(config.storage.min_free_bytes, 1u << 30);
  for (const char* text : {"queue.max_topics = '1k'", "shutdown.grace_seconds = '500ms'", "queue.max_defer_ms = '1GiB'"})
    EXPECT_FALSE(service::load_text("f", text, {})) << text;
}

}  // namespace
}  // namespace rq::broker
