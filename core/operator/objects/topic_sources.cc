#include "core/operator/objects/topic_sources.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <expected>
#include <utility>

#include "core/base/check.h"
#include "core/base/json_writer.h"
#include "core/declared/agreement.h"
#include "core/operator/objects/live.h"
#include "core/operator/objects/names.h"

namespace rq::op {
namespace {

using SourceOrDefect = std::expected<declared::Source, std::string>;

const Object& members_at(const Json& object, kube::Path path) {
  static const Object kNone;
  const Json* found = kube::find(object, path);
  return found != nullptr && found->is_object() ? found->get_object() : kNone;
}

void add_source_file(declared::Source& source, std::string name, declared::Declarations declarations) {
  constexpr std::size_t kPunctuationBytes = 12;
  source.bytes += 2 * name.size() + json_quoted(declared::file_text(declarations)).size() + kPunctuationBytes;
  source.files.push_back({std::move(name), std::move(declarations)});
  std::ranges::sort(source.files, {}, &declared::SourceFile::name);
}

SourceOrDefect source_in(const Json& config_map, declared::FileParser parser) {
  for (const auto& member : members_at(config_map, {"binaryData"}))
    if (from_json(member.key()).ends_with(declared::kSourceExtension))
      return std::unexpected(fmt::format("{}: it is not UTF-8 text; save it as UTF-8", from_json(member.key())));
  declared::Source source;
  for (const auto& member : members_at(config_map, {"data"})) {
    const std::string_view key = from_json(member.key());
    if (!key.ends_with(declared::kSourceExtension)) continue;
    declared::Parsed parsed = parser(kube::text_at(member.value(), {}));
    if (!parsed) return std::unexpected(fmt::format("{}: {}", key, parsed.error()));
    add_source_file(source, fmt::format("{}/{}", kube::name_of(config_map), key), std::move(parsed->declarations));
  }
  if (source.files.empty()) return std::unexpected("it has no key that ends in .toml");
  return source;
}

// Nothing if it is invalid, which the pass reports.
std::optional<declared::Source> source_in(const Spec& spec, const io::Zones* zones) {
  declared::Parsed parsed =
      declared::read_entries(Json(spec.declared_topics), {.spelling = declared::Reading::Spelling::object, .zones = zones});
  if (!parsed) return std::nullopt;
  declared::Source source;
  add_source_file(source, "spec.topics", std::move(parsed->declarations));
  return source;
}

// {"sources": {SOURCE: {FILE: TOML}}, "homes": {ENTRY: NODE_ID}}
struct SourceRecord {
  declared::Sources sources;
  declared::HomesByEntry kept_homes;
};

std::optional<SourceRecord> read_source_record(std::string_view text, declared::FileParser parser) {
  boost::system::error_code error;
  const Json root = boost::json::parse(to_json(text), error);
  if (error || kube::find(root, {"sources"}) == nullptr) return std::nullopt;
  SourceRecord record;
  for (const auto& source : members_at(root, {"sources"}))
    for (const auto& file : members_at(source.value(), {}))
      if (declared::Parsed parsed = parser(kube::text_at(file.value(), {})))
        add_source_file(record.sources[source.key()], file.key(), std::move(parsed->declarations));
  for (const auto& entry : members_at(root, {"homes"}))
    if (const auto home = kube::number_at(entry.value(), {}); home > 0)
      record.kept_homes[entry.key()] = static_cast<std::uint64_t>(*home);
  return record;
}

Object recorded_files(const declared::Source& source) {
  Object files;
  for (const declared::SourceFile& file : source.files)
    files[to_json(file.name)] = to_json(declared::file_text(file.declarations));
  return files;
}

std::string source_record_text(const declared::Agreement& agreement) {
  Object sources, homes;
  for (const auto& [name, source] : agreement.sources) sources[to_json(name)] = recorded_files(source);
  for (const auto& [entry, home] : agreement.merged.kept_homes) homes[to_json(entry)] = home;
  return boost::json::serialize(Object{{"sources", std::move(sources)}, {"homes", std::move(homes)}});
}

declared::Room room_of(const Spec& spec) {
  const Json* suffix = spec.broker_config.if_contains("queue.dead_letter_suffix");
  return {.topics_max = static_cast<std::uint64_t>(std::max<std::int64_t>(spec.topics, 0)),
          .bytes_max = kTopicsBytesMax,
          .home_max = spec.kodo.enabled ? 0 : static_cast<std::uint64_t>(std::max<std::int64_t>(spec.max_brokers, 1)),
          .dead_letter_suffix = std::string(suffix != nullptr ? kube::text_at(*suffix, {}) : declared::kDefaultDeadLetterSuffix)};
}

// Kustomize appends a hash of ten characters to the name of a generated ConfigMap, and leaves the old one behind.
bool conflicts_with_older_copy(std::string_view name, std::string_view why, const declared::Sources& in_force) {
  constexpr std::size_t kHashBytes = 10;
  if (name.size() <= kHashBytes + 1 || name[name.size() - kHashBytes - 1] != '-') return false;
  return std::ranges::any_of(in_force, [&](const auto& source) {
    const std::string& other = source.first;
    return other != name && other.size() == name.size() && other.starts_with(name.substr(0, name.size() - kHashBytes)) &&
           why.contains(other);
  });
}

SourcedTopics merge_sources(const Observation& seen, const Spec& spec, std::string_view stored, declared::FileParser parser) {
  SourcedTopics out;
  const std::optional<SourceRecord> found = read_source_record(stored, parser);
  SourceRecord record = found.value_or(SourceRecord{});
  if (found) out.had_spec_entries = record.sources.contains(std::string(kSpecSource));
  declared::Sources offered;
  const auto offer_last_valid = [&](const std::string& name) {
    if (record.sources.contains(name)) offered[name] = record.sources.at(name);
  };
  if (const std::string name(kSpecSource); !spec.declared_topics.empty()) {
    const std::optional<declared::Source> source = source_in(spec, seen.zones);
    if (source && !found) record.sources[name] = *source;  // It was there before the first ConfigMap.
    if (source) offered[name] = *source;
    if (!source) offer_last_valid(name);
  }
  for (const Json* config_map : seen.topic_sources) {
    const std::string name(kube::name_of(*config_map));
    if (SourceOrDefect source = source_in(*config_map, parser)) {
      offered[name] = std::move(*source);
    } else {
      out.refusals[name] = source.error();
      offer_last_valid(name);
    }
  }
  declared::Agreement agreement = declared::agree(record.sources, record.kept_homes, offered, room_of(spec));
  for (auto& [name, why] : agreement.refusals) {
    if (conflicts_with_older_copy(name, why, agreement.sources))
      why += ". If Kustomize has generated both, set disableNameSuffixHash, and delete the old copies";
    out.refusals.try_emplace(name, std::move(why));
  }
  for (const auto& [name, source] : agreement.sources)
    if (!record.sources.contains(name) || recorded_files(record.sources.at(name)) != recorded_files(source))
      out.changed.push_back(name);
  out.record = source_record_text(agreement);
  out.declarations = std::move(agreement.merged.declarations);
  return out;
}

}  // namespace

std::string refusal_text(std::string_view source, std::string_view why) {
  const std::string subject = source == kSpecSource ? "spec.topics" : fmt::format("ConfigMap {}", source);
  return fmt::format("{} is refused, so its last valid entries stay: {}", subject, why);
}

const SourcedTopics* TopicSources::merge(const Observation& seen) {
  const std::string_view queue = kube::name_of(seen.queue);
  const Json* config = seen.object(kube::kConfigMaps, config_name(queue));
  if (config != nullptr && !is_own(*config, queue)) config = nullptr;
  const std::string_view stored = config == nullptr ? "" : kube::text_at(*config, {"data", kTopicSourcesKey});
  if (stored.empty() && seen.topic_sources.empty()) {  // I3
    result_.reset();
    return nullptr;
  }
  RQ_CHECK(parser_ != nullptr);
  const Spec spec = read_spec(seen.queue);
  const declared::Room room = room_of(spec);
  std::string inputs = fmt::format("{} {} {} {} {}", config == nullptr ? "" : kube::version_of(*config), room.topics_max,
                                   room.home_max, room.dead_letter_suffix, boost::json::serialize(spec.declared_topics));
  for (const Json* source : seen.topic_sources) inputs += fmt::format(" {}/{}", kube::uid_of(*source), kube::version_of(*source));
  if (!result_ || inputs != inputs_) {  // I2
    result_ = merge_sources(seen, spec, stored, parser_);
    inputs_ = std::move(inputs);
    ++merges_;
  }
  return &*result_;
}

std::vector<Event> TopicSources::take_events(const Observation& seen, Instant now) {
  std::vector<Event> events;
  std::map<std::string, Told> told;
  for (const Json* source : seen.topic_sources) {
    RQ_CHECK(result_.has_value());
    const std::string name(kube::name_of(*source)), uid(kube::uid_of(*source));
    const auto refusal = result_->refusals.find(name);
    const bool refused = refusal != result_->refusals.end();
    Told verdict{std::string(kube::version_of(*source)), refused ? refusal->second : "", now};
    const auto last = told_.find(uid);
    const bool known = last != told_.end();
    const bool same = known && last->second.version == verdict.version && last->second.refusal == verdict.refusal;
    if (same && (!refused || now - last->second.at < kRepeatNs)) {
      told.insert(*last);
      continue;
    }
    if (refused) {
      events.push_back({"TopicsRefused", refusal_text(name, verdict.refusal), true, name, uid});
    } else if (known || std::ranges::contains(result_->changed, name)) {
      events.push_back(
          {"TopicsAccepted", fmt::format("its entries go to the Brokers of {}", kube::name_of(seen.queue)), false, name, uid});
    }
    told[uid] = std::move(verdict);
  }
  told_ = std::move(told);
  return events;
}

}  // namespace rq::op
