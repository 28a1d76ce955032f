#include "sim/cluster/namer.h"

#include <fmt/format.h>

#include <utility>

#include "core/base/hex.h"
#include "core/wire/unique_ids.h"

namespace rq::sim::cluster {
namespace {
constexpr std::int64_t kNamerResponseNs = 70 * kSecond;  // longer than the proxy waits for a Broker
constexpr std::int64_t kRepeatsEndNs = 120 * kSecond;    // A home remembers a request for five minutes.
constexpr std::uint64_t kResponses = 3;
}  // namespace

Namer::Namer(Stage& stage, SimDisk& disk, std::string topic)
    : stage_(stage), caller_(stage.world, disk, "namer"), random_(stage.world.random("namer")), topic_(std::move(topic)) {
  go_on();
}

void Namer::go_on() {
  stage_.world.at(static_cast<std::int64_t>(1 + random_.below(600)) * kMillisecond, [this] {
    const Instant now = stage_.world.now();
    if (now >= stage_.aftermath_at || !stage_.publish) return;
    if (responses_ == kResponses && has_unique_id()) return look_up();
    if (number_ == 0 || responses_ >= kResponses || now - first_sent_ > kRepeatsEndNs) {
      ++number_;
      responses_ = 0;
      id_.clear();
      first_sent_ = now;
    }
    publish();
  });
}

void Namer::ask(std::string_view method, const std::string& target, const std::string& body, Caller::Then then) {
  std::vector<std::pair<std::string, std::string>> headers = {{"Authorization", "Bearer " + stage_.credentials.token}};
  if (!has_unique_id()) headers.emplace_back(wire::kRequestIdHeader, hex16(number_));
  asking_ = true;
  caller_.ask(proxy_name(random_.below(static_cast<std::uint64_t>(stage_.plan.proxies))) + ":4151",
              http_request(method, target, body, headers), kNamerResponseNs,
              [this, target, then = std::move(then)](const HttpReply& reply) {
                stage_.world.note(fmt::format("{} {} {}", target, reply.status, reply.body));
                asking_ = false;
                then(reply);
                go_on();
              });
}

void Namer::publish() {
  const std::string body = fmt::format("named-{}", number_);
  stage_.account.sent(topic_, body, true);
  ask("POST", fmt::format("/pub?topic={}{}", topic_, has_unique_id() ? "&unique_id=" + body : ""), body,
      [this, body](const HttpReply& reply) {
        if (reply.status == 400 || reply.status == 409) return fail(reply);
        if (reply.status != 200) return;
        const std::string id = reply.header("x-rustqueue-message-id");
        if (++responses_ == 1) {
          id_ = id;
          return stage_.account.acknowledged(body, stage_.world.now());
        }
        if (id != id_ || (has_unique_id() && reply.header("x-rustqueue-duplicate") != "true")) fail(reply);
      });
}

void Namer::look_up() {
  ask("GET", fmt::format("/v1/find?topic={}&unique_id=named-{}", topic_, number_), "", [this](const HttpReply& reply) {
    ++responses_;
    if (reply.status == 400 || reply.status == 409 || reply.body.contains("no job has this unique ID") ||
        (reply.status == 200 && !reply.body.contains(id_)))
      fail(reply);
  });
}

void Namer::fail(const HttpReply& reply) {
  stage_.fail(fmt::format("UC1: named-{} is the job {}, and a response says {} {} {}", number_, id_, reply.status,
                          reply.header("x-rustqueue-message-id"), reply.body));
}

}  // namespace rq::sim::cluster
