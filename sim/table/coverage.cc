#include "sim/table/coverage.h"

#include <fmt/format.h>

#include "core/base/probe.h"
#include "sim/broker/drawn_keys.h"
#include "sim/drills/reloads.h"
#include "sim/operator/drawn_fields.h"
#include "sim/worker/command_line.h"

namespace rq::sim {
namespace {

std::map<std::string, std::uint64_t> probe_hits() {
  std::map<std::string, std::uint64_t> hits;
  for (const Probe* probe = probe_list(); probe != nullptr; probe = probe->next) hits[probe->name] += probe->hits;
  return hits;
}

}  // namespace

void Coverage::begin_seed() {
  hits_before_ = probe_hits();
  drawn_settings().clear();
}

void Coverage::end_seed() {
  ++seeds_;
  for (const auto& [name, hits] : probe_hits()) seeds_with_["probe " + name] += hits > hits_before_[name] ? 1 : 0;
  for (const std::string& name : drawn_settings()) ++seeds_with_[name];
}

void Coverage::print() {
  for (const broker::ConfigKey& key : broker::config_table()) seeds_with_.try_emplace(setting_name(key));
  for (const auto& names : {drills::reloadable_settings(), ops::fields_and_conditions(), worker::flags()})
    for (const std::string& name : names) seeds_with_.try_emplace(name);
  for (const auto& [name, seeds] : seeds_with_)
    fmt::print("{:>8} seeds {:5.1f} % {}\n", seeds, 100.0 * static_cast<double>(seeds) / static_cast<double>(seeds_), name);
}

}  // namespace rq::sim
