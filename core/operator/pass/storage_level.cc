#include "core/operator/pass/storage_level.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include "core/base/text.h"
#include "core/config/level_choice.h"
#include "core/operator/objects/config_text.h"
#include "core/operator/objects/validation.h"
#include "core/operator/pass/installation.h"
#include "core/operator/pass/rollout.h"

namespace rq::op {
namespace {

constexpr std::string_view kAdoptedAnnotation = "rustqueue.io/adopted-level",
                           kAdoptedFromAnnotation = "rustqueue.io/adopted-from-level";

}  // namespace

// What the Brokers were told counts as well as what they write: one that started between two looks may have obeyed.
StorageLevel::StorageLevel(const Observation& seen, const Json* set, const Blueprint& blueprint)
    : seen_(seen),
      set_(set),
      asked_(blueprint.spec.feature_level),
      told_(std::max<std::int64_t>(annotation(kLevelAnnotation), 1)),
      is_stated_(blueprint.spec.states_level),
      adopts_(set == nullptr || template_variable(*set, broker::kAdoptLevelVariable) == "true") {
  if (set != nullptr && is_exact_set(seen.brokers, kube::number_at(*set, {"spec", "replicas"}).value_or(1))) lowest_ = INT64_MAX;
  for (const Pod& pod : seen.brokers) {
    const Answer* answer = seen.answer(pod);
    const std::int64_t level = answer == nullptr ? 0 : answer->level;
    lowest_ = std::min(lowest_, level);
    // Without a StatefulSet, a Pod that is going belongs to an earlier installation.
    if (set != nullptr || !pod.terminating) highest_ = std::max(highest_, level);
  }
  const std::int64_t reported = kube::number_at(seen.queue, {"status", "activeStorageFeatureLevel"}).value_or(1);
  floor_ = std::max({told_, reported, adopts_ && set != nullptr ? lowest_ : highest_});

  if (!is_stated_ && set != nullptr)
    new_data_ = static_cast<std::int64_t>(parse_decimal(template_variable(*set, broker::kNewDataLevelVariable)).value_or(0));
  if (!is_stated_ && set == nullptr && !blueprint.has_had_brokers) new_data_ = static_cast<std::int64_t>(broker::highest_level());
  if (lowest_ > 0) new_data_ = std::min(new_data_, lowest_);

  const std::int64_t revised = annotation(kAdoptedAnnotation) == told_ ? annotation(kAdoptedFromAnnotation) : 0;
  if (wanted() == told_) adopted_from_ = revised;
  if (wanted() > told_ && adopts_ && lowest_ >= wanted()) adopted_from_ = revised > 0 ? revised : told_;
}

std::int64_t StorageLevel::expected() const { return std::max(floor_, new_data_); }

std::int64_t StorageLevel::wanted() const { return std::max(asked_, floor_); }

std::int64_t StorageLevel::annotation(std::string_view name) const {
  if (set_ == nullptr) return 0;
  return static_cast<std::int64_t>(parse_decimal(kube::text_at(*set_, {"metadata", "annotations", name})).value_or(0));
}

void StorageLevel::describe(Blueprint& blueprint) const {
  blueprint.adopts_level = adopts_;
  blueprint.new_data_level = new_data_;
  blueprint.level_annotations = {{to_json(kLevelAnnotation), to_json(fmt::format("{}", blueprint.spec.feature_level))}};
  blueprint.configs_before_adoption.clear();
  if (adopted_from_ == 0) return;
  blueprint.level_annotations[to_json(kAdoptedAnnotation)] = to_json(fmt::format("{}", wanted()));
  blueprint.level_annotations[to_json(kAdoptedFromAnnotation)] = to_json(fmt::format("{}", adopted_from_));
  for (std::int64_t level = adopted_from_; level < wanted(); ++level) {
    Spec spec = read_spec(seen_.queue);
    spec.feature_level = level;
    adjust(spec, level);
    blueprint.configs_before_adoption.push_back(config_text(spec, blueprint.secret, blueprint.uses_publish_token));
  }
}

std::optional<Event> StorageLevel::change() const {
  if (set_ == nullptr || wanted() <= told_) return std::nullopt;
  if (adopted_from_ > 0) return Event{"StorageLevelAdopted", fmt::format("every volume has storage feature level {}", wanted())};
  return Event{
      "StorageLevelRaised",
      fmt::format("each Broker raises its data from storage feature level {} to {} at its next start; no rollback undoes that",
                  told_, wanted())};
}

// Such as "level 1 on q-1 and 2 more, level 3 on q-0".
std::string StorageLevel::levels_text() const {
  std::map<std::int64_t, std::vector<std::string_view>> by_level;
  for (const Pod& pod : seen_.brokers) by_level[seen_.answer(pod)->level].push_back(pod.name);
  std::vector<std::string> parts;
  parts.reserve(by_level.size());
  for (const auto& [level, names] : by_level)
    parts.push_back(fmt::format("level {} on {}{}", level, names.front(),
                                names.size() > 1 ? fmt::format(" and {} more", names.size() - 1) : ""));
  return fmt::format("{}", fmt::join(parts, ", "));
}

std::optional<Condition> StorageLevel::condition() const {
  constexpr std::string_view kType = "StorageLevelApplied";
  if (lowest_ == 0 || (std::max(told_, highest_) == 1 && !shows_condition(seen_.queue, kType))) return std::nullopt;
  if (lowest_ < told_)
    return Condition{
        kType, false, "Raising",
        fmt::format("the raise to level {} can no longer be undone, and takes effect when a Broker starts with room for "
                    "it: {}",
                    told_, levels_text())};
  if (lowest_ < highest_)
    return Condition{kType, false, "MixedLevels",
                     fmt::format("{}. To raise the others, which cannot be undone, set spec.storageFeatureLevel to {}",
                                 levels_text(), highest_)};
  if (is_stated_ && asked_ < lowest_)
    return Condition{
        kType, true, "AboveSpec",
        fmt::format("the data has level {0}, which cannot be lowered: set spec.storageFeatureLevel to {0}", lowest_)};
  return Condition{kType, true, "InForce", fmt::format("every Broker writes level {}, which cannot be lowered", lowest_)};
}

}  // namespace rq::op
