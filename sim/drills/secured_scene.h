// A proxy that ends TLS, in front of Brokers whose security a drill changes. The scene watches what the proxy writes to them.
//
//  T1 The secret, and the bodies that marked() makes, leave the proxy only inside TLS that verified the Broker's name, and only
//     for a Broker that has a certificate and asks for none. A tunnel carries the client's own TLS, which the proxy does not
//     write.
#pragma once

#include <memory>

#include "sim/drills/proxy_scene.h"

namespace rq::sim::drills {

class SecuredScene : public ProxyScene {
 public:
  enum class Transport : std::uint8_t { clear, tls, mutual_tls, untrusted_tls };
  struct Security {
    Transport transport = Transport::tls;
    bool users = true;  // The user shop may publish to the Topic t.
  };
  static constexpr Text kWantsTls = R"({"feature_negotiation":true,"tls_v1":true})";

  explicit SecuredScene(World& its_world);
  ~SecuredScene();

  void start(Number brokers, Security security);
  void restart(Node& node, Security security);  // without a drain
  void audit();

  Client& identify(Text wishes = kWantsTls);
  // Goes on as a library does. False: the client was refused or closed, or has closed because it was offered no TLS.
  bool log_in(Client& client, Number limit = 20'000);
  static std::string auth_command();
  std::string marked() { return "private-" + body(); }
  Number dials() const;                  // of the proxy, to the NSQ ports
  Number connections_with_the_secret();  // as the Brokers report them to `rustqueuectl users`
  void check_the_wire();

 private:
  class Tap;
  void configure(Node& node, Security security);

  std::map<std::string, Transport> transports_;  // by Broker
  std::unique_ptr<Tap> tap_;
};

}  // namespace rq::sim::drills
