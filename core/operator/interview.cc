#include "core/operator/interview.h"

#include "core/base/bytes.h"
#include "core/base/host_port.h"
#include "core/base/json_reader.h"

namespace rq::op {
namespace {

bool rejects_token(const admin::Reply& reply) { return reply.status == 401 || reply.status == 403; }

std::string failure_of(const admin::Reply& reply) {
  if (rejects_token(reply)) return fmt::format("it rejected the token (HTTP {})", reply.status);
  return reply.failure();
}

bool names_disk_pressure(std::string_view health) {
  std::optional<std::string> reason;
  JsonObject document;
  document.add("reason", reason, JsonObject::Need::optional);
  return !read_json(bytes_of(health), document) && reason == "disk_pressure";
}

}  // namespace

std::string Interview::address_of(const std::string& ip) { return join_host_port(ip, api::kBrokerHttpPort); }

void Interview::ask(const std::vector<Pod>& brokers, const std::map<std::string, Tokens>& tokens, bool hands_over,
                    std::string_view letters_suffix) {
  letters_suffix_ = letters_suffix;
  answers_.clear();
  registry_requests_.clear();
  ready_.clear();
  for (const Pod& pod : brokers) {
    const auto own = tokens.find(pod.name);
    if (pod.ip.empty() || own == tokens.end()) continue;
    const admin::Broker broker{pod.name, address_of(pod.ip)};
    client_.start({.tag = kCapabilities, .target = "/v1/capabilities", .token = own->second.registry}, broker);
    client_.start({.tag = kDrain, .target = "/v1/drain", .token = own->second.registry}, broker);
    if (pod.ready) ready_.insert(pod.name);
    if (!pod.ready) client_.start({.tag = kHealth, .target = "/v1/health"}, broker);
    if (hands_over)
      registry_requests_.push_back({{.tag = kRegistry,
                                     .target = "/v1/registry",
                                     .token = own->second.registry,
                                     .response_bytes_max = wire::kRegistryBytesMax},
                                    broker});
  }
}

void Interview::tell(const Command& command, const std::string& ip, const Tokens& tokens) {
  refusal_.clear();
  const bool drains = command.target.empty();
  client_.start({.tag = kCommand,
                 .method = "POST",
                 .target = drains ? "/v1/drain" : command.target,
                 .body = drains ? Slice::copy_of(bytes_of(wire::drain_body(command.drain, command.freeze))) : Slice(),
                 .token = tokens.admin,
                 .idempotent = true},
                admin::Broker{command.pod, address_of(ip)});
}

void Interview::expire(Now now) {
  client_.expire(now);
  serve();
}

void Interview::settle(Now now) {
  serve();
  client_.settle(now);
}

void Interview::stop() {
  commanded_ = false;
  refusal_.clear();
  client_.cancel_all();
}

void Interview::serve() {
  while (const auto reply = client_.next()) take(*reply);
}

void Interview::take(const admin::Reply& reply) {
  if (reply.tag == kCommand) {
    commanded_ = true;
    refusal_ = failure_of(reply);
    return;
  }
  Answer& answer = answers_[reply.broker];
  const std::string_view body = text_of(reply.body.bytes());
  answer.was_ready = ready_.contains(reply.broker);
  if (reply.tag == kHealth) {
    if (reply.responded()) answer.health = wire::read_readiness(body);
    answer.disk_pressure = reply.responded() && names_disk_pressure(body);
  } else if (reply.tag == kRegistry) {
    if (auto registry = wire::read_registry(reply.body.bytes()); registry && reply.done()) answer.registry = std::move(*registry);
  } else if (!reply.done()) {
    answer.trouble = failure_of(reply);
    answer.rejects_token |= rejects_token(reply);
  } else if (reply.tag == kDrain) {
    answer.drain = wire::read_drain(body, letters_suffix_);
    if (!answer.drain) answer.trouble = "its drain status response is invalid";
    if (answer.drain && answer.drain->draining && answer.drain->empty.value_or(answer.drain->drained))
      for (auto& [request, broker] : std::exchange(registry_requests_, {})) client_.start(std::move(request), std::move(broker));
  } else if (const auto capabilities = wire::read_broker_capabilities(body)) {
    answer.binary = capabilities->binary;
    answer.format = capabilities->storage.format;
    answer.level = capabilities->storage.level;
    answer.least_reader = capabilities->storage.least_reader;
    const wire::ProcessState process = capabilities->process.value_or(wire::ProcessState{});
    answer.config_crc32c = process.config_crc32c;
    answer.users_crc32c = process.users_crc32c;
    answer.topics_crc32c = process.topics_crc32c;
    answer.topics_error = process.topics_error;
    answer.previous_token_in_use = process.previous_token_in_use;
    answer.admits_nobody = process.admits_nobody;
    answer.certificate_lacks = process.certificate_lacks;
  } else {
    answer.trouble = "its capabilities response is invalid";
  }
}

}  // namespace rq::op
