// The proxy answers an IDENTIFY itself, and a Broker then refuses it. What the producer gets depends on what it has sent since.
#include <fmt/format.h>

#include "sim/drills/secured_scene.h"
#include "sim/kit/unasked.h"

namespace rq::sim::drills {

// With TLS the proxy answers from what an earlier client was granted. Without, it answers when no Broker has for 3.5 s.
void a_late_refusal_answers_only_commands(SecuredScene& s) {
  constexpr Text kRefusal = "E_BAD_BODY IDENTIFY heartbeat interval (30000) is invalid";
  s.add_brokers(1);
  ProxyScene::Node& node = s.nodes[0];
  node.process.config.limits.heartbeat_interval_ms = 10'000;
  node.process.config.limits.max_heartbeat_interval_ms = 20'000;
  const bool tls = s.coin();
  s.start(0, {SecuredScene::Transport::tls, false});
  s.expect(s.log_in(s.identify()), "a login within the limits");

  s.freeze(node, tls ? 1'000 : 4'500);
  Client& client = s.identify(fmt::format(R"({{"feature_negotiation":true,"tls_v1":{},"heartbeat_interval":30000}})", tls));
  s.answers(client, "max_rdy_count", 0, 3'500 + kAtOnce);
  if (tls) {
    client.start_tls();
    s.answers(client, "OK");
  }
  Number asked = s.one_of({0, 0, 1, 3});
  for (Number i = 0; i < asked; ++i) client.pub("t", "m");
  const Number last = s.draw(0, 3);
  if (last == 0) client.nop();
  if (last == 1) client.send(pub_command("t", s.body(100)).substr(0, static_cast<std::size_t>(s.draw(6, 100))));
  if (last == 2 && tls) client.send(SecuredScene::auth_command());
  if (last == 1 || (last == 2 && tls)) ++asked;

  for (; asked > 0; --asked) s.answers(client, kRefusal, 0, 3'000);
  const Frame further = client.answer(3'000);
  s.expect(further.type < 0, unasked_failure(further));
  s.expect(client.closed(), "a close");
  s.equal(s.lines("proxy client_error"), 1, "lines that name the refusal");
}

}  // namespace rq::sim::drills
