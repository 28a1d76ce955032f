#include "sim/cluster/security.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/users/users.h"
#include "sim/cluster/held_fault.h"
#include "sim/kit/client.h"
#include "sim/kit/http_text.h"

namespace rq::sim::cluster {
namespace {

constexpr const char *kUsersFile = "users.toml", *kHttpTokenFile = "http.token";
constexpr std::string_view kSecretMark = "s3cret";  // Every secret and token begins with it.

std::shared_ptr<const std::string> secret_of(std::string_view owner) {
  return std::make_shared<const std::string>(fmt::format("{}-{}.", kSecretMark, owner));
}

std::string token_beside(const std::string& secret) { return secret + "token"; }

std::string user_entry(std::string_view name, const std::vector<std::string>& secrets, std::string_view publish,
                       std::string_view subscribe) {
  std::string hashes, tokens;
  for (const std::string& secret : secrets) {
    hashes += fmt::format(R"("{}",)", users::hash_text(users::digest_of(secret)));
    tokens += fmt::format(R"("{}",)", users::hash_text(users::digest_of(token_beside(secret))));
  }
  return fmt::format("[[users]]\nname = '{0}'\nsecrets = [{1}]\ntokens = [{2}]\npublish = ['{3}']\nsubscribe = ['{4}/*']\n", name,
                     hashes, tokens, publish, subscribe);
}

}  // namespace

Security::Security(Stage& stage, Members& members) : stage_(stage), members_(members) {
  const bool tls = stage.credentials.tls = stage.plan.tls > 0;
  if (stage.plan.auth == 1) {
    server_ = std::make_unique<WebServer>(stage.world, stage.world.make_disk("auth"), "auth", "0.0.0.0:80");
    server_->answer = [this](const std::string& request) { return answer(request); };
    server_->start();
  }
  for (Members::Broker& broker : members.brokers()) {
    auto& security = broker.process->config.security;
    security.tls.required = tls;
    security.tls.present = stage.plan.has_certificates();
    if (security.tls.present) {
      Certificate& certificate = broker.process->process().tls.certificate.emplace(good_certificate());
      certificate.only_name = broker.process->config.node.broadcast_address;
    }
    if (stage.plan.auth == 1) {
      security.auth_http_addresses = {server_->process().ip() + ":80"};
      // An auth server isn't asked about HTTP, so the application keeps its first token, which opens those routes.
      security.publish_token_file = security.admin_token_file = kHttpTokenFile;
      broker.disk.put(kHttpTokenFile, token_beside(*secret_of("0")));
    }
    if (stage.plan.auth == 2) security.users_file = kUsersFile;
  }
  for (Members::Program& proxy : members.proxies())
    if (stage.plan.has_certificates()) proxy.process->process().tls.certificate = good_certificate();
  if (stage.plan.auth == 0) return;

  Random draws = stage.world.random("security");
  secrets_ = {*secret_of("0")};
  stage.credentials = {tls, secret_of("0"), token_beside(secrets_.front())};
  stage.leaver = {tls, secret_of("leaver"), token_beside(*secret_of("leaver"))};
  const std::shared_ptr<const std::string> tried[] = {nullptr, secret_of("stranger"), secret_of("guessed")};
  stage.stranger = {tls, tried[draws.below(std::size(tried))], "", true};
  if (stage.stranger.secret != nullptr) stage.stranger.token = token_beside(*stage.stranger.secret);
  write_users();
  stage.world.set_log(
      [this](std::string_view, io::Level, std::string_view event, std::string_view fields) { look_for_secrets(event, fields); });
  stage.world.at(static_cast<std::int64_t>(draws.below(30)) * kSecond, [this] { rotate(); });
  stage.world.at(static_cast<std::int64_t>(draws.below(50)) * kSecond, [this] {
    has_leaver_ = false;
    write_users();
    after_reload([this] { stage_.leaver.void_by_now = true; });
  });
}

// --- who may do what

std::string Security::answer(const std::string& request) const {
  if (stage_.world.now() < server_fails_until_) return server_hangs_ ? "" : WebServer::status(500);
  const auto shows = [&](const std::string& secret) { return request.find(secret) != std::string::npos; };
  const bool all = std::ranges::any_of(secrets_, shows) || (has_leaver_ && shows(*stage_.leaver.secret));
  if (!all && !shows(*secret_of("stranger"))) return WebServer::status(403);
  return WebServer::document(fmt::format(
      R"({{"ttl":4,"identity":"a","authorizations":[{{"topic":"{}","channels":[".*"],"permissions":["publish","subscribe"]}}]}})",
      all ? ".*" : "^elsewhere$"));
}

void Security::write_users() {
  std::string text = user_entry("application", secrets_, misspelt_ ? "topic*" : "*", "*");
  if (stage_.plan.newcomer > 0) text += "admin = true\n";  // for the pause and the deletion in that trial
  text += user_entry("stranger", {*secret_of("stranger")}, "elsewhere", "elsewhere");
  if (has_leaver_) text += user_entry("leaver", {*stage_.leaver.secret}, "topic*", "topic*");
  for (Members::Broker& broker : members_.brokers()) broker.disk.put(kUsersFile, text);
}

void Security::misspell_grant(bool misspelt) {
  misspelt_ = misspelt;
  write_users();
}

// A Broker that stands still, or whose disk hangs, cannot read the file.
void Security::after_reload(const std::function<void()>& next) {
  stage_.world.at(kReloadNs, [this, next] {
    const auto troubled = [this](const std::string& part) {
      return stage_.availability.faults.troubled(part, stage_.world.now() + -kReloadNs, stage_.world.now());
    };
    troubled("volumes") || std::ranges::any_of(members_.brokers(), troubled, &Members::Broker::name) ? after_reload(next)
                                                                                                     : next();
  });
}

void Security::rotate() {
  if (stage_.calm) return;
  secrets_.push_back(*secret_of(std::to_string(++generation_)));
  write_users();
  after_reload([this] {
    remove_once_unused(stage_.credentials.secret);
    stage_.credentials.secret = std::make_shared<const std::string>(secrets_.back());
    if (server_ == nullptr) stage_.credentials.token = token_beside(secrets_.back());
  });
}

// The wait is also for the HTTP requests that are under way.
void Security::remove_once_unused(const std::weak_ptr<const std::string>& old) {
  stage_.world.at(Availability::kSettleNs, [this, old] {
    if (!old.expired()) return remove_once_unused(old);
    secrets_.erase(secrets_.begin());
    write_users();
    rotate();
  });
}

void Security::fail_auth_server(Random& draws) {
  if (server_ == nullptr || stage_.world.now() <= server_fails_until_) return;
  fail_auth_server(static_cast<std::int64_t>(draws.below(12'000)) * kMillisecond, draws);
}

void Security::fail_auth_server(std::int64_t outage_ns, Random& draws) {
  server_fails_until_ = stage_.world.now() + outage_ns;
  stage_.availability.faults.add("auth", stage_.world.now(), server_fails_until_);
  server_hangs_ = draws.below(2) == 0;
  if (draws.below(3) > 0) return;
  server_->process().kill();
  stage_.world.at(outage_ns, [this] { server_->start(); });
}

// --- secrecy

void Security::look_for_secrets(std::string_view where, std::string_view text) {
  if (text.find(kSecretMark) != std::string_view::npos || text.find("sha256:") != std::string_view::npos)
    stage_.fail(fmt::format("CS2: {} shows a secret", where));
}

void Security::read_statuses() {
  if (stage_.plan.auth == 0) return;
  Client reader(stage_.world, stage_.world.make_disk("reader"), "reader");
  for (const char* target : {"/stats?format=json", "/v1/stats", "/v1/observe", "/metrics", "/info", "/v1/proxy"}) {
    for (const std::string& host : {broker_name(0), proxy_name(0)}) {
      reader.connect(host + ":4151", http_request("GET", target, "", {{"Connection", "close"}}));
      reader.wait_closed(1'000);
      look_for_secrets(target, reader.raw());
    }
  }
}

}  // namespace rq::sim::cluster
