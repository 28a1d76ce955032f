// The network as the proxy's ports see it. Its connect() reaches a Broker also while discovery or DNS is down.
//
//   resolving -> for each address: (verifying) -> connecting
//
//  I1 An address is remembered if discovery has missed a poll or lost it, or DNS has not just confirmed it. It may belong to
//     another queue by now, so each connect to it follows an /info of its own that names the listed Broker.
//  I2 A connect ends by its deadline, and is delivered only in expire(), which runs before that of its owner.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/http/client.h"
#include "core/io/net_filter.h"
#include "core/proxy/address_book.h"

namespace rq::proxy {

class Dialer final : public io::NetFilter {
 public:
  static constexpr std::int64_t kConfirmedNs = 3 * kSecond;  // one poll of discovery, and time for its responses
  static constexpr std::int64_t kLogNs = 60 * kSecond;       // between two lines about strangers

  Dialer(io::Host& host, const Inventory& inventory, AddressBook& addresses);

  void connect(io::Op& op, std::string_view address, Instant deadline) override;

  void expire(Now now);
  Instant next_deadline() const { return std::min(due_at_, client_.next_deadline()); }
  void abandon();  // The owners of the running connects are going away without another turn.

 private:
  enum class Step : std::uint8_t { starting, resolving, choosing, verifying, connecting, done };
  struct Dial : io::Op {
    io::Op* caller = nullptr;
    wire::Producer broker;
    std::uint16_t port = 0;
    Step step = Step::starting;
    AddressBook::Question question;
    AddressBook::Answer left;  // to try
    std::string ip;            // that is being tried
    Instant deadline, share_ends;
    io::Error failure;  // the first one
  };

  bool list_is_remembered(Instant now) const { return now - inventory_.confirmed_at() > kConfirmedNs; }
  void resolve(Dial& dial, Instant now);
  void choose(Dial& dial, Now now);
  void on_info(Dial& dial, const http::CallEvent& event, Now now);
  void begin_connect(Dial& dial);
  void on_connect(Dial& dial);
  static void fail_address(Dial& dial, io::Errc code, const char* why = "connect");

  io::Host& host_;
  const Inventory& inventory_;
  AddressBook& addresses_;
  http::Client client_;
  std::vector<std::unique_ptr<Dial>> dials_;  // bounded by the connection limits of both ports
  std::map<http::CallId, Dial*> verifying_;
  Instant due_at_ = Instant::never(), log_at_;
};

}  // namespace rq::proxy
