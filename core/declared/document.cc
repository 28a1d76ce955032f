#include "core/declared/document.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <ranges>
#include <set>
#include <type_traits>
#include <utility>

#include "core/base/delivery_policy.h"
#include "core/base/edit_distance.h"
#include "core/base/json_writer.h"
#include "core/base/quantities.h"
#include "core/base/text.h"
#include "core/declared/schedule.h"
#include "core/declared/sources.h"
#include "core/nsq/names.h"

namespace rq::declared {
namespace {

using Defect = std::optional<std::string>;
using Value = boost::json::value;

// A value as a message shows it: escaped, and short.
std::string shown_value(const Value& value) {
  constexpr std::size_t kShownBytesMax = 80;
  if (value.is_structured()) return value.is_array() ? "a list" : "a table";
  if (value.is_double()) return fmt::format("{}", value.get_double());
  return value.is_string() ? json_quoted(std::string_view(value.get_string()).substr(0, kShownBytesMax))
                           : boost::json::serialize(value);
}

// Helm hands large integers over as floating-point numbers, so a whole one counts.
std::optional<std::uint64_t> number_in(const Value& value, Kind kind) {
  if (const auto* text = value.if_string()) {
    if (kind == Kind::size) return parse_bytes(*text);
    if (kind != Kind::duration && text->find_first_not_of("0123456789") != boost::json::string::npos) return std::nullopt;
    return parse_seconds(*text);
  }
  boost::system::error_code error;
  const auto number = value.to_number<std::int64_t>(error);
  return error || number < 0 ? std::nullopt : std::optional(static_cast<std::uint64_t>(number));
}

Defect defect_of_name(std::string_view name, bool may_be_prefix) {
  if (nsq::ephemeral_name(name)) return "an ephemeral name cannot be declared";
  const bool prefix = may_be_prefix && name.ends_with('*');
  if (prefix) name.remove_suffix(1);
  if ((prefix && name.empty()) || (nsq::valid_name(name) && !nsq::ephemeral_name(name))) return std::nullopt;
  return fmt::format("expected 1 to 64 of A-Z a-z 0-9 . _ -{}", may_be_prefix ? ", with * only at the end" : "");
}

enum class Scope : std::uint8_t { whole, one_of_several };

class EntryReader {
 public:
  EntryReader(const Reading& reading, Scope scope, std::vector<std::string>& warnings)
      : reading_(reading), scope_(scope), warnings_(warnings) {}

  // `label` says where the list stands.
  template <class Owner>
  Defect read_list(const Value& list, const std::string& label, std::span<const Setting<Owner>> settings,
                   std::vector<Owner>& out) {
    if (list.is_null()) return std::nullopt;
    at_ = &list;
    if (!list.is_array()) return fmt::format("{}: expected a list, found {}", label, shown_value(list));
    std::set<std::string> names;
    for (const Value& item : list.get_array()) {
      at_ = &item;
      std::string place = fmt::format("{}[{}]", label, out.size());
      const Value* name = item.is_object() ? item.get_object().if_contains("name") : &item;
      if (name == nullptr) return place + ": name is missing";
      at_ = name;
      if (!name->is_string()) return fmt::format("{}: name: expected text in quotes, found {}", place, shown_value(*name));
      place += " " + shown_value(*name);
      Owner& owner = out.emplace_back();
      owner.name = std::string_view(name->get_string());
      if (const Defect defect = defect_of_name(owner.name, std::is_same_v<Owner, Entry>)) return place + ": name: " + *defect;
      if (!names.insert(owner.name).second) return place + ": name: an earlier entry has the same name";
      if (!item.is_object()) continue;  // A name alone is an entry without settings.
      if (Defect defect = read_table(item.get_object(), place, settings, owner)) return defect;
    }
    return std::nullopt;
  }

  const Value* at() const { return at_; }  // the value that a defect is about

 private:
  void warn(std::string warning) {
    if (warnings_.size() < Document::kWarningsMax) warnings_.push_back(std::move(warning));
  }

  template <class Owner>
  std::vector<std::string_view> keys_of(std::span<const Setting<Owner>> settings) const {
    std::vector<std::string_view> keys;
    for (const Setting<Owner>& setting : settings) keys.push_back(spelled(setting));
    return keys;
  }

  // What the writer of an unknown key probably meant.
  std::string advice_for(std::string_view key, bool in_channel) const {
    const std::vector<std::string_view> of_topic = keys_of(entry_settings()), of_channel = keys_of(channel_settings());
    const std::vector<std::string_view>&own = in_channel ? of_channel : of_topic, &other = in_channel ? of_topic : of_channel;
    const std::string_view near = nearest_key(key, own), misplaced = nearest_key(key, other);
    if (!near.empty() && misplaced != key) return fmt::format("did you mean {}?", near);
    if (!misplaced.empty())
      return fmt::format("{} belongs to {}", misplaced,
                         in_channel ? "the Topic, above its Channels" : "a Channel in the list channels");
    return fmt::format("a {} has {}", in_channel ? "Channel" : "Topic", fmt::join(own, ", "));
  }

  template <class Owner>
  std::string_view spelled(const Setting<Owner>& setting) const {
    return reading_.spelling == Reading::Spelling::file ? setting.key : setting.field;
  }

  template <class Owner>
  Defect read_table(const boost::json::object& table, const std::string& place, std::span<const Setting<Owner>> settings,
                    Owner& owner) {
    const Value* const name = at_;
    for (const auto& member : table) {
      at_ = &member.value();
      const std::string_view key = member.key();
      const auto setting =
          std::ranges::find_if(settings, [key](const auto& each) { return each.key == key || each.field == key; });
      if (setting == settings.end())
        return fmt::format("{}: unknown key {}; {}", place, shown_value(Value(member.key())),
                           advice_for(key, std::is_same_v<Owner, Channel>));
      if (spelled(*setting) != key) return fmt::format("{}: {}: this key is spelled {} here", place, key, spelled(*setting));
      if (setting->kind == Kind::name || member.value().is_null()) continue;
      if (Defect defect = read_value(*setting, member.value(), fmt::format("{}: {}", place, key), owner)) return defect;
    }
    at_ = name;
    if constexpr (std::is_same_v<Owner, Entry>) return finish_entry(place, owner);
    return std::nullopt;
  }

  Defect finish_entry(const std::string& place, Entry& entry) {
    if (entry.overflow != Overflow::refuse && entry.max_backlog_bytes == 0)
      warn(place + ": overflow has no effect without a size limit");
    const Defect defect = entry.has_home() || scope_ == Scope::one_of_several ? std::nullopt : defect_without_home(entry);
    return defect ? Defect(fmt::format("{}: home is missing: {}", place, *defect)) : std::nullopt;
  }

  Defect read_value(const Setting<Channel>& setting, const Value& value, const std::string& place, Channel& channel) {
    if (setting.kind != Kind::rate) return read_number(setting, value, place, channel);
    const std::optional<Rate> rate = value.is_string() ? parse_rate(value.get_string()) : std::nullopt;
    if (!rate) return fmt::format("{}: expected {}, found {}", place, kRateExpected, shown_value(value));
    channel.*setting.rate = *rate;
    return std::nullopt;
  }

  Defect read_schedule(const Value& value, const std::string& place, Entry& entry) const {
    if (!value.is_string() || value.get_string().empty())
      return fmt::format(R"({}: expected a cron expression such as "*/5 * * * *", found {})", place, shown_value(value));
    if (!entry.exact()) return place + ": only an exact name can have a schedule";
    entry.schedule = std::string_view(value.get_string());
    const auto parsed = Schedule::parse(entry.schedule, reading_.zones);
    if (!parsed) return fmt::format("{}: {} is invalid: {}", place, shown_value(value), parsed.error());
    entry.ticks = *parsed;
    return std::nullopt;
  }

  Defect read_value(const Setting<Entry>& setting, const Value& value, const std::string& place, Entry& entry) {
    if (setting.kind == Kind::channels) {
      if (value.is_array() && value.get_array().size() > kEntryChannelsMax)
        return fmt::format("{}: a Topic has at most {} Channels", place, kEntryChannelsMax);
      return read_list(value, place, channel_settings(), entry.channels);
    }
    if (setting.kind == Kind::schedule) return read_schedule(value, place, entry);
    if (setting.kind == Kind::overflow) {
      const auto* name = std::ranges::find(kOverflowNames, value.is_string() ? std::string_view(value.get_string()) : "");
      if (name == std::end(kOverflowNames))
        return fmt::format("{}: expected {} or {}, found {}", place, kOverflowNames[0], kOverflowNames[1], shown_value(value));
      entry.overflow = static_cast<Overflow>(name - std::begin(kOverflowNames));
      return std::nullopt;
    }
    if (Defect defect = read_number(setting, value, place, entry)) return defect;
    if (entry.ttl_seconds && !entry.exact()) return place + ": only an exact name can have a TTL";
    return std::nullopt;
  }

  template <class Owner>
  Defect read_number(const Setting<Owner>& setting, const Value& value, const std::string& place, Owner& owner) {
    const std::optional<std::uint64_t> number = number_in(value, setting.kind);
    const auto expected = [&](const std::string& what) {
      return fmt::format("{}: expected {}, found {}", place, what, shown_value(value));
    };
    if (setting.kind == Kind::size && (!number || (*number > 0 && *number < reading_.backlog_bytes_min)))
      return expected(R"(a size of at least 8MiB, such as "10GiB")");
    if (setting.kind == Kind::duration && (!number || *number > DeliveryPolicy::kTtlSecondsMax))
      return expected(R"(whole seconds or a duration such as "90s", "24h" or "7d")");
    if (setting.kind == Kind::count && (!number || *number > kDeliveriesMax))
      return expected(fmt::format("a number from 0 to {}", kDeliveriesMax));
    if (setting.kind == Kind::slots && (!number || *number == 0 || *number > kRunningMax))
      return expected(fmt::format("a number from 1 to {}", kRunningMax));
    if (setting.kind == Kind::node && (!number || *number == 0 || *number > kHomeMax))
      return expected(fmt::format("a Broker's node ID, from 1 to {}", kHomeMax));
    if (setting.kind == Kind::duration && value.is_string())
      if (const std::string doubt = duration_doubt(value.get_string()); !doubt.empty()) return place + ": " + doubt;
    setting.set(owner, number.value_or(0));
    return std::nullopt;
  }

  const Reading& reading_;
  const Scope scope_;
  std::vector<std::string>& warnings_;
  const Value* at_ = nullptr;
};

std::expected<Document, RootError> read_document(const Value& list, const Reading& reading, Scope scope) {
  Document document;
  std::vector<Entry> entries;
  EntryReader reader(reading, scope, document.warnings);
  if (Defect defect = reader.read_list(list, "topics", entry_settings(), entries))
    return std::unexpected(RootError{std::move(*defect), reader.at()});
  document.declarations = Declarations(std::move(entries));
  if (reading.dev && scope == Scope::whole) document.declarations = on_dev_broker(document.declarations);
  return document;
}

std::expected<Document, RootError> read_root(const Value& root, const Reading& reading, Scope scope) {
  const auto refuse = [](const Value& at, std::string text) { return std::unexpected(RootError{std::move(text), &at}); };
  for (const auto& member : root.as_object())
    if (member.key() != "topics")
      return refuse(member.value(), fmt::format("unknown key {}; the file holds only entries that begin with [[topics]]",
                                                shown_value(Value(member.key()))));
  const Value* topics = root.as_object().if_contains("topics");
  // A template that has failed leaves such a file, which must not lift every limit.
  if (topics == nullptr) return refuse(root, "it is empty; write topics = [] to declare no Topics");
  if (topics->is_object()) return refuse(*topics, "topics: each entry begins with [[topics]], not [topics]");
  return read_document(*topics, reading, scope);
}

}  // namespace

// Otherwise every Broker would apply them, and a scale-up would multiply a limit or a tick.
std::optional<std::string> defect_without_home(const Entry& entry) {
  constexpr std::string_view kFix = "needs a home for the Topic, such as home = 1, or each Broker would apply it separately";
  if (!entry.schedule.empty()) return fmt::format("its schedule {}", kFix);
  if (entry.unique_seconds) return fmt::format("a window for unique IDs {}", kFix);
  for (const Channel& channel : entry.channels)
    if (channel.has_limit()) return fmt::format("the limit of Channel \"{}\" {}", channel.name, kFix);
  return std::nullopt;
}

Parsed read_entries(const boost::json::value& list, const Reading& reading) {
  auto document = read_document(list, reading, Scope::whole);
  if (!document) return std::unexpected(std::move(document.error().text));
  return std::move(*document);
}

std::expected<Document, RootError> read_file_root(const boost::json::value& root, const Reading& reading) {
  return read_root(root, reading, Scope::whole);
}

std::expected<Document, RootError> read_source_root(const boost::json::value& root, const Reading& reading) {
  return read_root(root, reading, Scope::one_of_several);
}

void warn_of_delays(Document& document, std::uint64_t feature_level) {
  constexpr std::uint64_t kCompactingLevel = 3;
  for (const Entry& entry : document.declarations.entries()) {
    const auto warn = [&](std::string_view what) {
      if (document.warnings.size() < Document::kWarningsMax)
        document.warnings.push_back(fmt::format("\"{}\": max_defer_seconds: {}", entry.name, what));
    };
    if (entry.max_defer_seconds > 0 && feature_level < kCompactingLevel)
      warn("below feature level 3, one delayed message keeps all later segments on disk");
    if (entry.ttl_seconds > 0u && entry.max_defer_seconds > entry.ttl_seconds)
      warn("a message that is delayed beyond ttl_seconds is discarded before it is due");
  }
}

constexpr std::string_view kOriginsComment = "# from ";

void read_origins(std::string_view text, Declarations& declarations) {
  if (!text.starts_with(kOperatorsComment)) return;
  constexpr std::string_view kName = "name = ";
  std::string_view entry;
  for (const auto part : std::views::split(text, '\n')) {
    const std::string_view line(part);
    if (line.starts_with(kName)) entry = trimmed(line.substr(kName.size()), "\"");
    if (!line.starts_with(kOriginsComment)) continue;
    std::vector<std::string> names;
    for (const auto name : std::views::split(line.substr(kOriginsComment.size()), ' '))
      names.emplace_back(std::string_view(name));
    declarations.set_origins(entry, std::move(names));
  }
  declarations.set_missing_origins("spec.topics");
}

// Valid names need no escapes, and neither do those of ConfigMaps and their keys.
std::string file_text(const Declarations& declarations) {
  if (declarations.entries().empty()) return "topics = []\n";
  std::string text;
  for (const Entry& entry : declarations.entries()) {
    text += fmt::format("[[topics]]\nname = \"{}\"\n", entry.name);
    if (!entry.origins.names.empty()) text += fmt::format("{}{}\n", kOriginsComment, fmt::join(entry.origins.names, " "));
    for (const Setting<Entry>& setting : entry_settings())
      if (const auto value = setting.get != nullptr ? setting.get(entry) : std::nullopt)
        text += fmt::format("{} = {}\n", setting.key, *value);
    if (entry.overflow != Overflow::refuse)
      text += fmt::format("overflow = \"{}\"\n", kOverflowNames[static_cast<std::size_t>(entry.overflow)]);
    if (!entry.schedule.empty()) text += fmt::format("schedule = {}\n", json_quoted(entry.schedule));
    if (entry.channels.empty()) continue;
    text += "channels = [";
    for (const Channel& channel : entry.channels) {
      text += fmt::format("{}{{ name = \"{}\"", &channel == &entry.channels.front() ? "" : ", ", channel.name);
      for (const Setting<Channel>& setting : channel_settings())
        if (const auto value = setting.get != nullptr ? setting.get(channel) : std::nullopt)
          text += fmt::format(", {} = {}", setting.key, *value);
      for (const Setting<Channel>& setting : channel_settings())
        if (setting.rate != nullptr && (channel.*setting.rate).runs > 0)
          text += fmt::format(", {} = \"{}\"", setting.key, rate_text(channel.*setting.rate));
      text += " }";
    }
    text += "]\n";
  }
  return text;
}

}  // namespace rq::declared
