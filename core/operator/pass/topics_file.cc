#include "core/operator/pass/topics_file.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/crc32c.h"
#include "core/declared/document.h"
#include "core/operator/objects/fingerprint.h"
#include "core/operator/objects/live.h"
#include "core/operator/objects/topic_sources.h"
#include "core/operator/pass/installation.h"

namespace rq::op {
namespace {

constexpr std::string_view kTopicsApplied = "TopicsApplied";
constexpr std::string_view kZonesComment = "# Its time zones need Brokers of 0.18.0 or later.\n";

bool inputs_name_topics(std::string_view inputs) { return inputs.find(fmt::format("\"{}\"", kTopicsInput)) != inputs.npos; }

// The Pods decide, so that taking back a first use also ends a rollout that has not begun.
bool brokers_read_topics(const Observation& seen) {
  if (!seen.brokers.empty()) return std::ranges::any_of(seen.brokers, inputs_name_topics, &Pod::inputs);
  const Json* set = seen.object(kStatefulSets, kube::name_of(seen.queue));
  if (set == nullptr) return is_marked(seen.queue, set);
  return inputs_name_topics(kube::text_at(*set, {"spec", "template", "metadata", "annotations", kInputsAnnotation}));
}

// One Broker speaks for all with its image, so a silent one holds nothing up. Admission may rename a Pod's image, so the
// template's is also known by a Pod of its revision.
bool brokers_read_time_zones(const Observation& seen, const Spec& spec) {
  const Json* set = seen.object(kStatefulSets, kube::name_of(seen.queue));
  if (set == nullptr) return false;
  const auto& containers = kube::list_at(*set, {"spec", "template", "spec", "containers"});
  const std::string_view next_image = containers.empty() ? "" : kube::text_at(containers.front(), {"image"});
  const std::string_view revision = kube::text_at(*set, {"spec", "template", "metadata", "annotations", kRevisionAnnotation});
  std::set<std::string_view> able;
  for (const Pod& pod : seen.brokers) {
    if (const Answer* answer = seen.answer(pod); answer == nullptr || !answer->binary.time_zones) continue;
    able.insert(pod.image);
    if (pod.revision == revision) able.insert(next_image);
  }
  return able.contains(next_image) && able.contains(spec.target_image()) &&
         std::ranges::all_of(seen.brokers, [&](const Pod& pod) { return able.contains(pod.image); });
}

declared::Declarations without_time_zones(std::vector<declared::Entry> entries) {
  for (declared::Entry& entry : entries)
    if (entry.time_zone() != nullptr) entry.schedule.clear();
  return declared::Declarations(std::move(entries));
}

Step merge_into(const Observation& seen, const kube::Resource& resource, std::string_view name, Object patch) {
  return {.request = {.verb = kube::Verb::merge,
                      .resource = resource,
                      .name_space = std::string(kube::text_at(seen.queue, {"metadata", "namespace"})),
                      .name = std::string(name),
                      .body = std::move(patch),
                      .manager = std::string(kManager)}};
}

// A Topic whose home can never exist would take no publishes.
std::string defect_of_homes(const declared::Homes& homes, const Spec& spec) {
  if (homes.empty()) return {};
  const auto& [highest, topic] = *homes.rbegin();
  if (spec.kodo.enabled) return fmt::format(R"(spec.topics "{}": home: the Kodo profile has no homes)", topic);
  if (std::cmp_less_equal(highest, spec.max_brokers)) return {};
  return fmt::format(
      R"(spec.topics "{0}": home: Broker {1} can't exist with at most {2} Brokers. Raise {3} to {1}, or choose a lower )"
      "home. No Broker is removed until then",
      topic, highest, spec.max_brokers, kCountSetting);
}

std::string defect_of_size(const declared::Declarations& declarations, const Spec& spec) {
  if (const std::size_t bytes = declared::file_text(declarations).size(); bytes > kTopicsBytesMax)
    return fmt::format("spec.topics makes a file of {} bytes, but the Brokers' ConfigMap has room for {}: use prefixes", bytes,
                       kTopicsBytesMax);
  const auto exact = std::ranges::count_if(declarations.entries(), &declared::Entry::exact);
  return exact > spec.topics ? fmt::format("spec.topics names {} Topics, but spec.maxTopics is {}", exact, spec.topics) : "";
}

std::string first_few(std::vector<std::string> items) {
  constexpr std::size_t kShownMax = 5;
  if (const std::size_t all = items.size(); all > kShownMax) {
    items.resize(kShownMax);
    items.push_back(fmt::format("and {} more", all - kShownMax));
  }
  return fmt::format("{}", fmt::join(items, "; "));
}

}  // namespace

TopicsFile::TopicsFile(const Observation& seen, const Spec& spec)
    : seen_(seen), config_map_(seen.object(kube::kConfigMaps, config_name(kube::name_of(seen.queue)))) {
  const std::optional<declared::Declarations> of_spec = read_spec_topics(spec);
  const SourcedTopics* sourced = seen.sourced;
  // Without a record, only the stored file has the last valid spec.topics.
  if (!of_spec && (sourced == nullptr || !sourced->had_spec_entries.has_value())) return;
  const declared::Declarations& declarations = sourced != nullptr ? sourced->declarations : *of_spec;
  const std::vector<declared::Entry>& entries = declarations.entries();
  has_entries_ = !entries.empty();
  if (!has_entries_ && !brokers_read_topics(seen)) return;
  if (std::ranges::any_of(entries, &declared::Entry::time_zone)) {  // I5
    const bool had_them = config_map_ != nullptr && kube::text_at(*config_map_, {"data", kTopicsKey}).contains(kZonesComment);
    has_time_zones_ = had_them || brokers_read_time_zones(seen, spec);
    withholds_schedules_ = !has_time_zones_;
  }
  text_ =
      fmt::format("{}{}.\n{}{}", declared::kOperatorsComment, sourced != nullptr ? " and ConfigMaps" : "",
                  has_time_zones_ ? kZonesComment : "",
                  withholds_schedules_ ? declared::file_text(without_time_zones(entries)) : declared::file_text(declarations));
  keeps_history_ = std::ranges::any_of(entries, [](const declared::Entry& entry) { return entry.keep_finished_seconds > 0; });
  crc32c_ = crc32c(bytes_of(*text_));
  homes_ = declarations.homes();
  // A ConfigMap keeps its home when somebody lowers the limit, and so does that Broker.
  if (!homes_.empty() && std::cmp_greater(homes_.rbegin()->first, spec.max_brokers))
    warning_ += fmt::format(R"(; the home of "{}" is Broker {}, which no scale-down removes although {} is {})",
                            homes_.rbegin()->second, homes_.rbegin()->first, kCountSetting, spec.max_brokers);
}

// Nothing if it has a defect.
std::optional<declared::Declarations> TopicsFile::read_spec_topics(const Spec& spec) {
  declared::Parsed parsed =
      declared::read_entries(Json(spec.declared_topics), {.spelling = declared::Reading::Spelling::object, .zones = seen_.zones});
  defect_ = parsed ? defect_of_size(parsed->declarations, spec) : "spec." + parsed.error();
  if (defect_.empty()) defect_ = defect_of_homes(parsed->declarations.homes(), spec);
  if (!defect_.empty()) return std::nullopt;
  if (!parsed->warnings.empty()) warning_ = "; spec." + parsed->warnings.front();
  return std::move(parsed->declarations);
}

std::string_view TopicsFile::record() const {
  return text_ && seen_.sourced != nullptr ? seen_.sourced->record : std::string_view();
}

bool TopicsFile::is_stored() const {
  return config_map_ != nullptr && kube::text_at(*config_map_, {"data", kTopicsKey}) == text_ &&
         kube::text_at(*config_map_, {"data", kTopicSourcesKey}) == record();
}

// A kubelet refreshes a mounted ConfigMap about once a minute, and at once when the Pod changes.
std::vector<Step> TopicsFile::steps(bool writes_config_map) const {
  constexpr std::size_t kStepsMax = 32;  // Each change of a Pod brings the next pass.
  std::vector<Step> out;
  if (!text_ || config_map_ == nullptr || !is_own(*config_map_, kube::name_of(seen_.queue))) return out;
  if (!is_stored()) {
    Object data;
    data[to_json(kTopicsKey)] = to_json(*text_);
    if (!record().empty()) data[to_json(kTopicSourcesKey)] = to_json(record());
    if (!writes_config_map)
      out.push_back(merge_into(seen_, kube::kConfigMaps, kube::name_of(*config_map_), Object{{"data", std::move(data)}}));
    return out;
  }
  const std::string mark = fmt::format("{:08x}", crc32c_);
  for (const Pod& pod : seen_.brokers) {
    const Answer* answer = seen_.answer(pod);
    const bool lags = answer != nullptr && answer->topics_crc32c.value_or(crc32c_) != crc32c_;
    if (!lags || pod.terminating || pod.topics_mark == mark || out.size() == kStepsMax) continue;
    Object annotations;
    annotations[to_json(kTopicsAnnotation)] = to_json(mark);
    out.push_back(merge_into(seen_, kPods, pod.name, Object{{"metadata", Object{{"annotations", std::move(annotations)}}}}));
    out.back().best_effort = true;
  }
  return out;
}

TopicsFile::Standing TopicsFile::standing_of(const Pod& pod) const {
  const Answer* answer = seen_.answer(pod);
  if (answer == nullptr || !answer->trouble.empty()) return {Lag::pending, "does not answer"};
  if (!answer->topics_error.empty()) return {Lag::rejected, "ignores its " + answer->topics_error};
  if (answer->topics_crc32c) return answer->topics_crc32c == crc32c_ ? Standing{} : Standing{Lag::pending, "has another file"};
  if (!has_entries_) return {};
  return {Lag::pending, "must be replaced once to read them"};
}

std::optional<Condition> TopicsFile::condition(std::int64_t brokers) const {
  constexpr const char* kReasons[] = {"InForce", "Pending", "Rejected"};
  if (!defect_.empty()) return Condition{kTopicsApplied, false, "Invalid", defect_};
  if (seen_.sourced != nullptr && !seen_.sourced->refusals.empty()) {
    std::vector<std::string> refusals;
    for (const auto& [source, why] : seen_.sourced->refusals) refusals.push_back(refusal_text(source, why));
    return Condition{kTopicsApplied, false, "SourceRefused", first_few(std::move(refusals))};
  }
  if (!has_entries_ && seen_.sourced == nullptr && !shows_condition(seen_.queue, kTopicsApplied)) return std::nullopt;
  if (!text_) return Condition{kTopicsApplied, true, "NoneDeclared", "spec.topics is empty"};
  std::vector<std::string> behind;
  Lag worst = Lag::none;
  if (std::ssize(seen_.brokers) < std::max<std::int64_t>(brokers, 1)) {
    behind.emplace_back("not all Broker Pods exist");
    worst = Lag::pending;
  }
  if (withholds_schedules_) {
    behind.emplace_back("schedules with a time zone wait until every Broker runs 0.18.0 or later");
    worst = Lag::pending;
  }
  for (const Pod& pod : seen_.brokers) {
    const Standing standing = standing_of(pod);
    if (standing.lag == Lag::none) continue;
    behind.insert(standing.lag > worst ? behind.begin() : behind.end(), fmt::format("{} {}", pod.name, standing.why));
    worst = std::max(worst, standing.lag);
  }
  const std::string_view subject = seen_.sourced != nullptr ? "the merged topics file" : "spec.topics";
  const std::string message = behind.empty() ? fmt::format("every Broker follows {}", subject)
                                             : fmt::format("{} is not in force: {}", subject, first_few(behind));
  return Condition{kTopicsApplied, behind.empty(), kReasons[static_cast<std::size_t>(worst)], message + warning_};
}

}  // namespace rq::op
