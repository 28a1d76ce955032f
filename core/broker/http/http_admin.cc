#include "core/broker/http/http_admin.h"

#include "core/base/host_port.h"
#include "core/base/json_reader.h"
#include "core/broker/http/http_arguments.h"
#include "core/broker/http/http_options.h"
#include "core/config/values.h"
#include "core/http/url_secrets.h"
#include "core/nsq/names.h"
#include "core/wire/fields.h"
#include "core/wire/narrowing.h"
#include "core/wire/tail.h"

namespace rq::broker {
namespace {

AdminParse admin_refused(int status, std::string_view code) { return {http::error_response(status, code), {}, {}, {}}; }

// Routes on which a malformed name counts as a Topic that is not there.
bool any_name(queue::Admin action) {
  return action == queue::Admin::delete_topic || action == queue::Admin::pause_topic || action == queue::Admin::unpause_topic;
}

// A 404 tells a client that repeats a deletion that it is done. That is true only once the first one is durable, so the second
// one queues behind it.
bool waits_its_turn(const AdminParse& request, const queue::Engine& engine, std::string_view topic,
                    std::string_view channel = {}) {
  const bool deletes = request.action == queue::Admin::delete_topic || request.action == queue::Admin::delete_channel;
  return deletes && engine.is_changing(topic, channel);
}

AdminParse parse_topic(AdminParse out, const http::Query& query, const queue::Engine& engine) {
  const std::string* topic = query.find("topic");
  if (topic == nullptr) return admin_refused(400, "MISSING_ARG_TOPIC");
  const bool valid = nsq::valid_name(*topic);
  if (!valid && !any_name(out.action)) return admin_refused(400, "INVALID_TOPIC");
  if (!valid || (out.action != queue::Admin::create_topic && !engine.has_topic(*topic) && !waits_its_turn(out, engine, *topic)))
    return admin_refused(404, "TOPIC_NOT_FOUND");
  out.topic = *topic;
  return out;
}

AdminParse parse_channel(AdminParse out, const http::Query& query, const queue::Engine& engine) {
  const std::string* topic = query.find("topic");
  if (topic == nullptr) return admin_refused(400, "MISSING_ARG_TOPIC");
  if (!nsq::valid_name(*topic)) return admin_refused(400, "INVALID_ARG_TOPIC");
  const std::string* channel = query.find("channel");
  if (channel == nullptr) return admin_refused(400, "MISSING_ARG_CHANNEL");
  if (!nsq::valid_name(*channel)) return admin_refused(400, "INVALID_ARG_CHANNEL");
  if (!waits_its_turn(out, engine, *topic, *channel)) {
    if (!engine.has_topic(*topic)) return admin_refused(404, "TOPIC_NOT_FOUND");
    if (out.action != queue::Admin::create_channel && !engine.has_channel(*topic, *channel))
      return admin_refused(404, "CHANNEL_NOT_FOUND");
  }
  out.topic = *topic;
  out.channel = *channel;
  return out;
}

bool on_channel(queue::Admin action) { return action >= queue::Admin::create_channel; }

// Other arguments are ignored, as nsqd ignores them.
std::optional<std::string_view> unimplemented_argument(queue::Admin action, const http::Query& query) {
  switch (action) {
    case queue::Admin::delete_topic:
      return narrowing_argument(query, {});
    case queue::Admin::empty_topic:
      return narrowing_argument(query, {"tail"});
    case queue::Admin::delete_channel:
      return narrowing_argument(query, {"channel", "if_tail"});
    case queue::Admin::empty_channel:
      return narrowing_argument(query, {"channel", "tail"});
    default:
      return std::nullopt;
  }
}

// A list of "host:port".
class Addresses final : public JsonTarget {
 public:
  explicit Addresses(std::vector<std::string>& out) : element_(out) {}
  const char* on_array_begin() override { return nullptr; }
  JsonTarget* element() override { return &element_; }

 private:
  struct Element final : JsonTarget {
    explicit Element(std::vector<std::string>& addresses) : out(addresses) {}
    const char* on_text(std::string_view value) override {
      if (!is_host_port(value)) return "not host:port";
      if (out.size() == kLookupServersMax) return "too many addresses";
      out.emplace_back(value);
      return nullptr;
    }
    std::vector<std::string>& out;
  };
  Element element_;
};

http::Response json_number(std::uint64_t value) { return http::json_response(std::to_string(value)); }
http::Response json_bool(bool value) { return http::json_response(value ? "true" : "false"); }
http::Response json_list(const std::vector<std::string>& items) { return http::json_response(wire::json_of(items)); }

std::uint64_t nanoseconds(std::uint64_t ms) { return ms * 1'000'000; }  // validate() bounds durations so that this fits

}  // namespace

AdminParse parse_admin(Route route, std::string_view text, const queue::Engine& engine) {
  const auto query = http::Query::parse(text);
  if (!query) return admin_refused(400, "INVALID_REQUEST");
  AdminParse out;
  out.action = admin_action(route).value();
  if (const auto argument = unimplemented_argument(out.action, *query))
    return {http::error_response(400, "E_BAD_ARGUMENT", wire::narrowing_refusal(*argument)), {}, {}, {}};
  const bool empties = out.action == queue::Admin::empty_topic || out.action == queue::Admin::empty_channel;
  const std::string key = empties ? "tail" : "if_tail";
  if (const std::string* text_of_tail = query->find(key);
      text_of_tail && (empties || out.action == queue::Admin::delete_channel)) {
    std::optional<storage::MessageId>& tail = empties ? out.tail : out.if_tail;
    const std::optional<wire::Tail> parsed = wire::parse_tail(*text_of_tail);
    if (!parsed)
      return {http::error_response(400, "E_BAD_ARGUMENT", key + " must be " + std::string(wire::kTailSyntax)), {}, {}, {}};
    tail = parsed->id;
    out.tail_start = parsed->start;
  }
  return on_channel(out.action) ? parse_channel(std::move(out), *query, engine) : parse_topic(std::move(out), *query, engine);
}

http::Response config_option(const Config& c, const LookupRegistration& lookups, std::string_view option) {
  if (auto answer = given_option(c, option)) return std::move(*answer);
  const std::pair<std::string_view, const std::string*> texts[] = {
      {"tcp_address", &c.network.tcp_address},
      {"http_address", &c.network.http_address},
      {"broadcast_address", &c.node.broadcast_address},
      {"data_path", &c.storage.data_path},
  };
  for (const auto& [name, value] : texts)
    if (name == option) return http::text_response(*value);
  const std::pair<std::string_view, std::uint64_t> numbers[] = {
      {"id", c.node.id},
      {"broadcast_tcp_port", c.network.advertised_tcp_port},
      {"broadcast_http_port", c.network.advertised_http_port},
      {"max_bytes_per_file", c.storage.max_segment_bytes},
      {"msg_timeout", nanoseconds(c.queue.message_timeout_ms)},
      {"max_msg_timeout", nanoseconds(c.queue.max_message_timeout_ms)},
      {"max_msg_size", c.queue.max_message_bytes},
      {"max_body_size", c.limits.max_body_bytes},
      {"max_req_timeout", nanoseconds(c.queue.max_defer_ms)},
      {"max_heartbeat_interval", nanoseconds(c.limits.max_heartbeat_interval_ms)},
      {"max_rdy_count", c.limits.max_rdy_count},
      {"max_output_buffer_size", c.limits.max_output_buffer_size},
      {"max_output_buffer_timeout", nanoseconds(c.limits.max_output_buffer_timeout_ms)},
      {"min_output_buffer_timeout", nanoseconds(c.limits.min_output_buffer_timeout_ms)},
      {"output_buffer_timeout", nanoseconds(c.limits.output_buffer_timeout_ms)},
      {"max_channel_consumers", c.limits.max_channel_consumers},
      {"max_deflate_level", c.network.max_deflate_level},
  };
  for (const auto& [name, value] : numbers)
    if (name == option) return json_number(value);
  if (option == "deflate") return json_bool(c.network.deflate_enabled);
  if (option == "snappy") return json_bool(c.network.snappy_enabled);
  if (option == "nsqlookupd_tcp_addresses") return json_list(lookups.addresses());
  if (option == "auth_http_addresses") {
    std::vector<std::string> shown;
    for (const std::string& address : c.security.auth_http_addresses) shown.push_back(http::without_secrets(address));
    return json_list(shown);
  }
  if (auto answer = further_option(c, option)) return std::move(*answer);
  return http::error_response(400, "INVALID_OPTION");
}

// One option can be changed while the Broker runs. An empty value is refused before the name is looked at.
http::Response set_config_option(LookupRegistration& lookups, std::string_view option, ConstBuf body) {
  if (body.empty()) return http::error_response(413, "INVALID_VALUE");
  if (option != "nsqlookupd_tcp_addresses") return http::error_response(400, "INVALID_OPTION");
  std::vector<std::string> addresses;
  Addresses document(addresses);
  if (const JsonDefect defect = read_json(body, document)) return http::error_response(400, "INVALID_VALUE", *defect);
  lookups.set_addresses(std::move(addresses));
  return json_list(lookups.addresses());
}

}  // namespace rq::broker
