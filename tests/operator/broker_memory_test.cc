// The memory limits that the chart ships with lower no budget of a Broker. Its defaults are those of the CRD.
#include <gtest/gtest.h>

#include <boost/json/parse.hpp>
#include <fstream>

#include "core/config/config_sizes.h"
#include "core/config/memory_fit.h"
#include "core/kube/quantity.h"
#include "core/operator/objects/config_text.h"
#include "core/operator/objects/validation.h"
#include "services/rustqueued/options.h"
#include "source_dir.h"

namespace rq::op {
namespace {

std::string memory_limit_in(const std::string& values) {
  constexpr std::string_view kKey = "    memoryLimit: ";
  std::ifstream file(RQ_SOURCE_DIR "/helm/rustqueue/" + values);
  for (std::string line; std::getline(file, line);)
    if (line.starts_with(kKey)) return line.substr(kKey.size());
  return "missing";
}

std::size_t keys_lowered(const std::string& fields, const std::string& limit, std::int64_t level) {
  Spec spec = read_spec(boost::json::parse(R"({"spec":{"image":"rq:1")" + fields + "}}"));
  adjust(spec, level);
  broker::Config config = service::load_text("config", config_text(spec, "tokens"), {}).value();
  broker::raise_unset_sizes(config);
  return broker::fit_to_memory(config, kube::storage_bytes(limit).value()).size();
}

TEST(BrokerMemory, the_charts_defaults_set_no_limit) { EXPECT_EQ(memory_limit_in("values.yaml"), R"("")"); }

TEST(BrokerMemory, the_production_values_lower_no_budget) {
  for (const std::int64_t level : {1, 2, 3}) {
    EXPECT_EQ(keys_lowered("", memory_limit_in("values-production.yaml"), level), 0u) << level;
    EXPECT_GT(keys_lowered("", "512Mi", level), 0u) << level;
  }
}

TEST(BrokerMemory, the_least_limit_that_the_kodo_profile_allows_lowers_no_budget) {
  const std::string kodo = R"(,"kodoCompatibility":{"enabled":true},"maxMessageBytes":104857600,)"
                           R"("connectionDeliveryInflightBytes":134217728)";
  for (const std::int64_t level : {2, 3}) EXPECT_EQ(keys_lowered(kodo, "2Gi", level), 0u) << level;
}

}  // namespace
}  // namespace rq::op
