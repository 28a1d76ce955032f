#include "sim/console/person.h"

#include <fmt/format.h>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <utility>

#include "core/base/fingerprint.h"

namespace rq::sim::desk {
namespace {

constexpr std::int64_t kPersonNs = 60 * kSecond;  // then nobody waits for an answer any more

}  // namespace

Person::Person(Site& site, const Plan& plan, Journal& journal, SimDisk& disk, std::string name)
    : site_(site), plan_(plan), journal_(journal), draws_(site.world().random(name)), caller_(site.world(), disk, name) {}

void Person::rest() {
  const auto pause = static_cast<std::int64_t>(draws_.below(static_cast<std::uint64_t>(plan_.change_ms) * 2 + 1)) * kMillisecond;
  site_.world().at(pause, [this] {
    if (!site_.calm) act();
  });
}

void Person::act() {
  if (csrf_.empty()) {
    unlock();
  } else {
    preview();
  }
}

void Person::post(std::string_view what, const boost::json::object& body, Caller::Then then) {
  caller_.ask("console:4180",
              http_request("POST", "/api/v1/management/" + std::string(what), boost::json::serialize(body),
                           {{"Host", "console:4180"},
                            {"Origin", "http://console:4180"},
                            {"Content-Type", "application/json"},
                            {"Cookie", cookie_},
                            {"X-RustQueue-CSRF", csrf_}}),
              kPersonNs, std::move(then));
}

bool Person::is_locked(const HttpReply& reply) {
  if (reply.status != 401 && reply.status != 0) return false;
  csrf_.clear();
  return true;
}

void Person::unlock() {
  post("unlock", {{"confirmation", fmt::format("default/{}", kQueue)}}, [this](const HttpReply& reply) {
    if (reply.status == 200) {
      const std::string cookie = reply.header("set-cookie");
      cookie_ = cookie.substr(0, cookie.find(';'));
      csrf_ = kube::text_at(boost::json::parse(reply.body), {"csrf_token"});
      if (!site_.calm) return preview();
    }
    rest();
  });
}

// What failed is mostly tried again, as the page offers it.
boost::json::object Person::draw_request() {
  const std::string topic = fmt::format("t{}", draws_.below(static_cast<std::uint64_t>(plan_.topics)));
  const std::string channel = fmt::format("c{}", draws_.below(static_cast<std::uint64_t>(plan_.channels)));
  const bool on_channel = draws_.chance(512), again = draws_.chance(900);
  constexpr std::string_view kActions[] = {"create", "create", "pause", "unpause", "empty", "empty", "delete", "configure"};
  std::string_view action = kActions[draws_.below(on_channel ? 7 : 8)];
  const bool discards = draws_.chance(512);
  const manage::Resource* there = site_.find({topic, on_channel ? channel : std::string()});
  if (there != nullptr && there->phase == manage::Phase::failed && again) action = "retry";
  boost::json::object request{{"kind", on_channel ? "channel" : "topic"}, {"action", std::string(action)}, {"topic", topic}};
  if (on_channel) request["channel"] = channel;
  if (!on_channel && (action == "configure" || (action == "create" && discards))) {
    request["delivery_mode"] = discards ? "TTL_DISCARD" : "RELIABLE";
    if (discards) request["message_ttl_seconds"] = 100'000 + draws_.below(3);  // nothing gets that old
  }
  return request;
}

void Person::preview() {
  request_ = draw_request();
  post("preview", request_, [this](const HttpReply& reply) { on_preview(reply); });
}

void Person::on_preview(const HttpReply& reply) {
  if (is_locked(reply) || reply.status != 200 || site_.calm) return rest();
  const kube::Json preview = boost::json::parse(reply.body);
  const std::string token(kube::text_at(preview, {"action_token"}));
  boost::json::object order = request_;
  order["action_token"] = token;
  if (const std::string_view typed = kube::text_at(preview, {"confirmation_required"}); !typed.empty())
    order["confirmation"] = std::string(typed);
  // What is tried again keeps its name.
  const bool again = request_.at("action") == "retry";
  if (!again) journal_.on_order("op-" + fingerprint(token), std::string(kube::text_at(request_, {"topic"})));
  post("apply", order, [this, again, name = "op-" + fingerprint(token)](const HttpReply& answer) {
    is_locked(answer);
    if (answer.status == 202)
      journal_.on_answer(std::string(kube::text_at(boost::json::parse(answer.body), {"operation_id"})), 202);
    if (!again) journal_.on_answer(name, answer.status);
    rest();
  });
}

}  // namespace rq::sim::desk
