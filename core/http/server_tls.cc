// How a connection of the server becomes TLS. That waits for the client's first byte, so a silent client costs no TLS state, and
// one port can serve both kinds.
#include <utility>

#include "core/base/check.h"
#include "core/http/server_connection.h"
#include "core/io/handshake_log.h"

namespace rq::http {

void Server::Connection::take_first_byte() {
  RQ_CHECK(phase_ == Phase::head && !parser_.started() && !read_.in_flight && !write_.in_flight);
  heard_ = true;
  const ConstBuf received = input_.bytes();
  if (received.front() == io::kTlsFirstByte && (on_tls_port_ || shared_.limits.tls_on_plain_port)) {
    const auto asked = on_tls_port_ ? io::ClientCertificate::as_configured : io::ClientCertificate::not_asked;
    shared_.host.net.start_tls(handshake_, stream_, {&received, 1}, asked, deadline());
    input_ = Slice();
  } else if (on_tls_port_) {
    note_failed_handshake({io::Errc::tls, 0, "tls: the client does not speak TLS"});
    Response refusal = error_response(400, "E_BAD_REQUEST", "this port needs TLS; use https://");
    refusal.close = true;
    respond(std::move(refusal));
  }
}

void Server::Connection::on_handshake(io::Op& op) {
  mark_dirty();
  if (phase_ == Phase::closed) return;
  if (!op.error) return shared_.handshakes.push_back({});
  lost_ = true;
  if (op.error.code == io::Errc::tls) note_failed_handshake(op.error);
}

void Server::Connection::note_failed_handshake(const io::Error& error) {
  ++shared_.failed_handshakes;
  std::string peer = shared_.host.net.info(stream_).address;
  const std::string_view cause = io::log_failed_handshake(shared_.host.log, peer, error);
  shared_.handshakes.push_back({std::move(peer), cause});
}

}  // namespace rq::http
