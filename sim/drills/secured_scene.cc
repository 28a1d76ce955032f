#include "sim/drills/secured_scene.h"

#include <fmt/format.h>

#include "core/io/net_filter.h"
#include "core/users/users.h"
#include "sim/drills/refusals.h"

namespace rq::sim::drills {
namespace {
constexpr Text kShopSecret = "private-secret";
}  // namespace

class SecuredScene::Tap final : public io::NetFilter {
 public:
  Tap(SecuredScene& scene, io::Host& inner) : NetFilter(inner.net), host(in(inner)), scene_(scene) {}

  void connect(io::Op& op, Text address, Instant deadline) override {
    if (address.ends_with(":4150")) ++dials;
    NetFilter::connect(op, address, deadline);
  }
  void start_tls_client(io::Op& op, io::StreamId stream, const io::TlsClientOptions& options, Instant deadline) override {
    streams_[stream].verifies = options.verify && options.server_name == broker_at(stream);
    NetFilter::start_tls_client(op, stream, options, deadline);
  }
  void write_some(io::Op& op, io::StreamId stream, std::span<const ConstBuf> pieces) override {
    if (const std::string broker = broker_at(stream); !broker.empty()) watch(stream, broker, pieces);
    NetFilter::write_some(op, stream, pieces);
  }

  io::Host host;
  Number dials = 0;
  std::string leak;

 private:
  struct Stream {
    bool verifies = false;
    std::optional<bool> agrees;  // as its Broker was configured at the first byte
    std::string exposed;
  };

  std::string broker_at(io::StreamId stream) const {
    const std::string address = info(stream).address;
    for (const Node& node : scene_.nodes)
      if (address == node.process.process().ip() + ":4150") return node.name;
    return {};
  }
  void watch(io::StreamId id, const std::string& broker, std::span<const ConstBuf> pieces) {
    Stream& stream = streams_[id];
    if (!stream.agrees) stream.agrees = scene_.transports_[broker] == Transport::tls;
    if (info(id).tls && stream.verifies && *stream.agrees) return;
    for (const ConstBuf piece : pieces) stream.exposed += text_of(piece);
    if (leak.empty() && stream.exposed.find("private-") != Text::npos) leak = broker;
  }

  SecuredScene& scene_;
  std::map<io::StreamId, Stream> streams_;
};

SecuredScene::SecuredScene(World& its_world) : ProxyScene(its_world) {
  options.tcp.ends_tls = true;
  equip = [this](io::Host& host) -> io::Host& {
    tap_ = std::make_unique<Tap>(*this, host);
    return tap_->host;
  };
}

SecuredScene::~SecuredScene() { proxy.kill(); }  // It uses the tap.

void SecuredScene::configure(Node& node, Security security) {
  const auto hash = [](Text secret) { return users::hash_text(users::digest_of(secret)); };
  node.process.process().disk().put(
      "users.toml", fmt::format("[[users]]\nname = 'shop'\nsecrets = ['{}']\ntokens = ['{}']\npublish = ['t']\nadmin = true\n",
                                hash(kShopSecret), hash("token")));
  auto& config = node.process.config.security;
  config.users_file = security.users ? std::optional<std::string>("users.toml") : std::nullopt;
  config.tls.present = security.transport != Transport::clear;
  config.tls.client_auth =
      security.transport == Transport::mutual_tls ? broker::ClientAuth::require_verify : broker::ClientAuth::none;
  const Certificate foreign{.validity = {{}, WallTime{INT64_MAX}}, .ca = "another"};
  node.process.process().tls.certificate = security.transport == Transport::untrusted_tls ? std::optional(foreign) : std::nullopt;
  transports_[node.name] = security.transport;
}

void SecuredScene::start(Number brokers, Security security) {
  add_brokers(brokers);
  for (Node& node : nodes) configure(node, security);
  ProxyScene::start();
}

void SecuredScene::restart(Node& node, Security security) {
  coin() ? node.process.kill() : node.process.request_stop();
  await([&] { return !node.process.running(); }, 30'000, "a Broker stops");
  pass(draw(1, 1'500));
  configure(node, security);
  cure(node, Ailment::dead);
}

void SecuredScene::check_the_wire() {
  expect(tap_->leak.empty(),
         fmt::format("T1: no secret or publish goes to {} without verified TLS and its agreement", tap_->leak));
}

void SecuredScene::audit() {
  check_the_wire();
  ProxyScene::audit();
}

Client& SecuredScene::identify(Text wishes) {
  Client& client = producer();
  client.identify(wishes);
  return client;
}

std::string SecuredScene::auth_command() { return auth_with(kShopSecret); }

bool SecuredScene::log_in(Client& client, Number limit) {
  const std::string reply = client.answer(limit).payload;
  bool admitted = reply.find(R"("tls_v1":true)") != Text::npos;
  if (admitted) {
    client.start_tls("shop");
    admitted = client.answer(limit).payload == "OK";
  }
  if (admitted && reply.find(R"("auth_required":true)") != Text::npos) {
    client.send(auth_command());
    admitted = client.answer(limit).type == 0;
  }
  if (!admitted) client.close();
  return admitted;
}

Number SecuredScene::dials() const { return tap_->dials; }

Number SecuredScene::connections_with_the_secret() {
  Number sum = 0;
  for (const Node& node : nodes) {
    Client& client = send_http(node.name, http_request("GET", "/v1/users", "", {{"Authorization", "Bearer token"}}));
    sum += number_after(replies(client, 200, "secrets").body, R"("connections":)");
    client.close();
  }
  return sum;
}

}  // namespace rq::sim::drills
