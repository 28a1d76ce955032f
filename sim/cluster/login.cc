#include "sim/cluster/login.h"

#include <fmt/format.h>

#include "sim/kit/client.h"

namespace rq::sim::cluster {

std::string Credentials::identify() const {
  return identify_command(fmt::format(R"({{"user_agent":"application","feature_negotiation":true,"tls_v1":{}}})", tls));
}

bool Login::run(Link& link, Instant now) {
  constexpr std::string_view kReady = "TLS ready\n";
  while (!done()) {
    if (step_ == Step::handshake) {
      if (!link.inbox.starts_with(kReady)) return false;
      link.inbox.erase(0, kReady.size());
      step_ = Step::tls;
    }
    bool broken = false;
    const auto frame = take_frame(link.inbox, now, broken);
    RQ_CHECK(!broken);
    if (!frame) return false;
    if (frame->type != 0) {
      error_ = frame->payload;
      link.close();
      return false;
    }
    RQ_CHECK(step_ == Step::tls ? frame->payload == "OK" : frame->payload.starts_with('{'));
    if (step_ == Step::identify && tls_) {
      RQ_CHECK(frame->payload.find(R"("tls_v1":true)") != std::string::npos);
      link.send(Client::tls_hello());
      step_ = Step::handshake;
    } else if (step_ != Step::auth && secret_ != nullptr) {
      std::string command = "AUTH\n";
      put32(command, static_cast<std::uint32_t>(secret_->size()));
      link.send(command + *secret_);
      step_ = Step::auth;
    } else {
      step_ = Step::done;
    }
  }
  return true;
}

}  // namespace rq::sim::cluster
