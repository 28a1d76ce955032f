#include "core/wire/registry.h"

#include <algorithm>
#include <utility>

#include "core/base/hex.h"
#include "core/base/json_reader.h"
#include "core/nsq/names.h"

namespace rq::wire {
namespace {

using Need = JsonObject::Need;

constexpr const char* kBadName = "not the name of a Topic or Channel";

class Name final : public JsonTarget {
 public:
  explicit Name(std::string& out) : out_(out) {}
  const char* on_text(std::string_view text) override {
    if (!nsq::valid_name(text)) return kBadName;
    out_ = text;
    return nullptr;
  }

 private:
  std::string& out_;
};

class Port final : public JsonTarget {
 public:
  explicit Port(std::uint16_t& out) : out_(out) {}
  const char* on_unsigned(std::uint64_t value) override {
    if (value > UINT16_MAX) return kRange;
    out_ = static_cast<std::uint16_t>(value);
    return nullptr;
  }

 private:
  std::uint16_t& out_;
};

// Only grows; put in order at the end.
class Names final : public JsonTarget {
 public:
  void into(std::vector<std::string>& out) { out_ = &out; }
  const char* on_array_begin() override { return nullptr; }
  JsonTarget* element() override { return &element_; }

 private:
  struct Element final : JsonTarget {
    explicit Element(Names& names) : names_(names) {}
    const char* on_text(std::string_view text) override {
      if (!nsq::valid_name(text)) return kBadName;
      names_.out_->emplace_back(text);
      return nullptr;
    }
    Names& names_;
  };
  std::vector<std::string>* out_ = nullptr;
  Element element_{*this};
};

// One target for all elements: the members of a Topic are read into `current_`, which then joins the list.
class Topics final : public JsonTarget {
 public:
  explicit Topics(std::vector<RegistryTopic>& out) : element_(out) {}
  const char* on_array_begin() override {
    seen = true;
    return nullptr;
  }
  JsonTarget* element() override { return &element_; }
  bool seen = false;

 private:
  class Element final : public JsonTarget {
   public:
    explicit Element(std::vector<RegistryTopic>& out) : out_(out) {}
    const char* on_object_begin() override {
      current_ = {};
      mode_.clear();
      ttl_seconds_.reset();
      channels_.into(current_.channels);
      paused_channels_.into(current_.paused_channels);
      pending_channels_.into(current_.pause_pending_channels);
      return nullptr;
    }
    const char* on_key(std::string_view key, JsonTarget*& target) override {
      if (key == "name") target = &name_;
      if (key == "paused") target = &paused_;
      if (key == "channels") target = &channels_;
      if (key == "stored_messages") target = &stored_messages_;
      if (key == "delivery_mode") target = &mode_target_;
      if (key == "message_ttl_seconds") target = &ttl_target_;
      if (key == "policy_pending") target = &policy_pending_;
      if (key == "pause_pending") target = &pause_pending_;
      if (key == "paused_channels") target = &paused_channels_;
      if (key == "pause_pending_channels") target = &pending_channels_;
      return nullptr;
    }
    const char* on_object_end() override {
      if (current_.name.empty()) return "a Topic without a name";
      // A mode that this version does not know counts as not reported.
      current_.policy = DeliveryPolicy::parse(mode_, mode_ == DeliveryPolicy::kReliable ? std::nullopt : ttl_seconds_);
      if (current_.policy && !current_.policy->valid()) return "a TTL Topic without a valid TTL";
      out_.push_back(std::move(current_));
      return nullptr;
    }

   private:
    std::vector<RegistryTopic>& out_;
    RegistryTopic current_;
    Name name_{current_.name};
    JsonBool paused_{current_.paused};
    Names channels_, paused_channels_, pending_channels_;
    JsonUnsigned stored_messages_{current_.stored_messages};
    std::string mode_;
    std::optional<std::uint64_t> ttl_seconds_;
    JsonText mode_target_{mode_};
    JsonOptionalUnsigned ttl_target_{ttl_seconds_};
    JsonBool policy_pending_{current_.policy_pending}, pause_pending_{current_.pause_pending};
  };
  Element element_;
};

// The members that both documents begin with.
struct HeadTargets {
  explicit HeadTargets(RegistryHead& head)
      : numbers{JsonUnsigned(head.format, UINT8_MAX), JsonUnsigned(head.revision), JsonUnsigned(head.node_id)},
        flags{JsonBool(head.ready), JsonBool(head.publish_ready), JsonBool(head.consume_ready)},
        start_id(head.start_id) {}
  JsonUnsigned numbers[3];
  JsonBool flags[3];
  JsonText start_id;
};

void add_head(JsonObject& document, HeadTargets& head, Need readiness) {
  document.add("format", head.numbers[0]);
  document.add("revision", head.numbers[1]);
  document.add("node_id", head.numbers[2]);
  document.add("start_id", head.start_id, Need::optional);
  document.add("ready", head.flags[0]);
  document.add("publish_ready", head.flags[1], readiness);
  document.add("consume_ready", head.flags[2], readiness);
}

class CompatibilityTarget final : public JsonObject {
 public:
  CompatibilityTarget(Compatibility& out, bool& seen) : out_(out), seen_(seen) {
    binary_.add("binary_version", version_);
    binary_.add("data_format", numbers_[0]);
    binary_.add("minimum_reader_feature_level", numbers_[1]);
    binary_.add("maximum_reader_feature_level", numbers_[2]);
    binary_.add("maximum_writer_feature_level", numbers_[3]);
    storage_.add("data_format", numbers_[4]);
    storage_.add("active_writer_feature_level", numbers_[5]);
    storage_.add("minimum_reader_feature_level", numbers_[6]);
    storage_.add("generation", numbers_[7]);
    add("binary", binary_);
    add("storage", storage_);
  }
  const char* on_object_end() override {
    seen_ = true;
    return JsonObject::on_object_end();
  }

 private:
  Compatibility& out_;
  bool& seen_;
  JsonText version_{out_.binary_version};
  JsonUnsigned numbers_[8] = {JsonUnsigned(out_.binary_data_format),       JsonUnsigned(out_.reader_level_min),
                              JsonUnsigned(out_.reader_level_max),         JsonUnsigned(out_.writer_level_max),
                              JsonUnsigned(out_.storage_data_format),      JsonUnsigned(out_.active_writer_level),
                              JsonUnsigned(out_.storage_reader_level_min), JsonUnsigned(out_.generation)};
  JsonObject binary_, storage_;
};

template <class List, class NameOf>
void put_in_order(List& list, NameOf name) {
  const auto less = [&](const auto& a, const auto& b) { return name(a) < name(b); };
  if (!std::is_sorted(list.begin(), list.end(), less)) std::stable_sort(list.begin(), list.end(), less);
  const auto equal = [&](const auto& a, const auto& b) { return name(a) == name(b); };
  list.erase(std::unique(list.begin(), list.end(), equal), list.end());
}

void sort_topics(std::vector<RegistryTopic>& topics) {
  for (RegistryTopic& topic : topics) {
    for (std::vector<std::string>* names : {&topic.channels, &topic.paused_channels, &topic.pause_pending_channels})
      put_in_order(
          *names, [](const std::string& name) -> const auto& { return name; });
    for (std::vector<std::string>* some : {&topic.paused_channels, &topic.pause_pending_channels})
      std::erase_if(*some, [&](const std::string& name) { return !std::ranges::binary_search(topic.channels, name); });
  }
  put_in_order(
      topics, [](const RegistryTopic& topic) -> const auto& { return topic.name; });
}

}  // namespace

tl::expected<RegistryHead, std::string> read_registry_head(ConstBuf json) {
  if (json.size() > kRegistryHeadBytesMax) return tl::unexpected<std::string>("longer than 64 KiB");
  RegistryHead head;
  HeadTargets targets(head);
  JsonObject document;
  add_head(document, targets, Need::required);
  if (const JsonDefect defect = read_json(json, document)) return tl::unexpected(*defect);
  return head;
}

tl::expected<Registry, std::string> read_registry(ConstBuf json) {
  if (json.size() > kRegistryBytesMax) return tl::unexpected<std::string>("longer than 16 MiB");
  Registry registry;
  HeadTargets head(registry.head);
  JsonText address(registry.broadcast_address);
  Port tcp_port(registry.tcp_port), http_port(registry.http_port);
  JsonUnsigned stored(registry.stored_messages), depth(registry.depth), in_flight(registry.in_flight);
  std::string tail;
  JsonText tail_target(tail);
  Topics topics(registry.topics);
  JsonBool channel_pauses(registry.channel_pauses);
  CompatibilityTarget compatibility(registry.compatibility, registry.has_compatibility);
  JsonObject document;
  add_head(document, head, Need::optional);
  document.add("broadcast_address", address);
  document.add("tcp_port", tcp_port);
  document.add("http_port", http_port);
  document.add("stored_messages", stored, Need::optional);
  document.add("depth", depth, Need::optional);
  document.add("in_flight", in_flight, Need::optional);
  document.add("tail", tail_target, Need::optional);
  document.add("topics", topics);
  document.add("channel_pauses", channel_pauses, Need::optional);
  document.add("compatibility", compatibility, Need::optional);
  if (const JsonDefect defect = read_json(json, document)) return tl::unexpected(*defect);
  if (parse_hex16(tail)) registry.tail = std::move(tail);
  sort_topics(registry.topics);
  return registry;
}

tl::expected<Owners, std::string> read_owners(ConstBuf json) {
  constexpr std::uint64_t kAgeMsMax = 86'400'000;
  if (json.size() > kRegistryBytesMax) return tl::unexpected<std::string>("longer than 16 MiB");
  Owners owners;
  std::vector<RegistryTopic> list;
  JsonUnsigned revision(owners.revision), age(owners.age_ms, kAgeMsMax);
  JsonBool complete(owners.complete), channel_pauses(owners.channel_pauses);
  Topics topics(list);
  JsonObject document;
  document.add("revision", revision);
  document.add("complete", complete);
  document.add("age_ms", age);
  document.add("topics", topics, Need::optional);
  document.add("channel_pauses", channel_pauses, Need::optional);
  if (const JsonDefect defect = read_json(json, document)) return tl::unexpected(*defect);
  sort_topics(list);
  if (topics.seen) owners.topics = std::move(list);
  return owners;
}

}  // namespace rq::wire
