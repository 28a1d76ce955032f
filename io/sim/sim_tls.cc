// TLS as the simulator models it: its round trips, its failures and what it proves, over plain bytes. OpenSSL draws its own
// random numbers and would make a seed's trace different each time, so it stays in io/real.
//
//   client   "\x16TLS from <common name>\n", the name empty without a certificate
//   server   "TLS ready\n"; then plain bytes in both directions
//
// Anything else from the client, or no name where NetFaults::tls_name_needed asks for one, fails the handshake: "TLS alert\n".
// So does a certificate that the client rejects. The server's side works that out, so scripted clients verify too.
#include <algorithm>

#include "core/base/check.h"
#include "core/io/error_text.h"
#include "core/io/turn.h"
#include "io/sim/sim_net.h"

namespace rq::sim {
namespace {

constexpr std::string_view kHello = "\x16TLS from ", kReady = "TLS ready\n", kAlert = "TLS alert\n";
constexpr std::size_t kLineBytesMax = 256;

// A certificate is the common name in it, as text; one that is in a file is called like the file.
std::string name_in(const io::Pem& certificate) {
  const std::string& name = certificate.text.empty() ? certificate.file : certificate.text;
  return name.substr(0, std::min(name.find('\n'), kLineBytesMax - kHello.size()));
}

// How each side explains it, in the words of io/real.
struct Rejection {
  const char *client, *server;
};

std::optional<Rejection> verify(const std::optional<Certificate>& shown, const std::string& trusted_ca, std::string_view name,
                                WallTime now) {
  if (!shown) return std::nullopt;
  if (shown->ca != trusted_ca)
    return Rejection{io::kServerUntrusted, "tls: the client does not trust the CA of the server's certificate"};
  if (shown->validity.expires <= now)
    return Rejection{"tls: the server's certificate has expired or is not valid yet",
                     "tls: the client says that the server's certificate has expired"};
  if (shown->has_names && (shown->only_name.empty() || name.empty() || name == shown->only_name)) return std::nullopt;
  return Rejection{"tls: the server's certificate is not valid for this name or address",
                   "tls: the client rejected the server's certificate; check its names, dates and CA"};
}

}  // namespace

void SimNet::start_tls(Station station, io::Op& op, io::StreamId id, std::span<const ConstBuf> leftover,
                       io::ClientCertificate asked, Instant deadline) {
  io::submit(op);
  Endpoint* endpoint = mine(station, id);
  if (endpoint == nullptr || endpoint->listener) return stale(station, op, "tls");
  endpoint->asks_for_certificate = asked == io::ClientCertificate::as_configured;
  std::string front;
  for (const ConstBuf piece : leftover) put_bytes(front, piece);
  endpoint->in.bytes.insert(endpoint->in.taken, front);
  endpoint->in.arrived += front.size();
  begin_handshake(*endpoint, op, deadline);
}

void SimNet::start_tls_client(Station station, io::Op& op, io::StreamId id, const io::TlsClientOptions& options,
                              Instant deadline) {
  io::submit(op);
  Endpoint* endpoint = mine(station, id);
  if (endpoint == nullptr || endpoint->listener) return stale(station, op, "tls");
  endpoint->tls_client = true;
  endpoint->server_name = options.server_name;
  say(*endpoint, std::string(kHello) + name_in(options.certificate) + "\n");
  begin_handshake(*endpoint, op, deadline);
}

void SimNet::begin_handshake(Endpoint& endpoint, io::Op& op, Instant deadline) {
  RQ_CHECK(endpoint.read == nullptr && endpoint.write == nullptr && endpoint.handshake == nullptr);
  endpoint.handshake = &op;
  kernel_.push(deadline, *this, kTlsDeadline, handle_of(endpoint));
  if (endpoint.in.reset) return finish_handshake(endpoint, io::Errc::reset);
  try_handshake(endpoint);
}

// A line to the peer, past the buffers: handshakes are small.
void SimNet::say(Endpoint& endpoint, std::string_view line) {
  Endpoint* peer = find(endpoint.peer);
  if (peer == nullptr) return;
  peer->in.bytes.append(line);
  kernel_.push(arrival(*peer), *this, kArrive, endpoint.peer, line.size());
}

void SimNet::try_handshake(Endpoint& endpoint) {
  Pipe& in = endpoint.in;
  const std::string_view arrived = std::string_view(in.bytes).substr(in.taken, in.arrived - in.taken);
  const std::string_view expected = endpoint.tls_client ? kReady : kHello;
  const std::size_t feed = arrived.find('\n');
  const bool wrong = arrived.substr(0, expected.size()) != expected.substr(0, arrived.size());
  if (!wrong && feed == std::string_view::npos && arrived.size() <= kLineBytesMax) {
    if (in.end && in.unread() == 0) finish_handshake(endpoint, io::Errc::eof);
    return;
  }
  if (endpoint.asks_for_certificate && !wrong && feed != std::string_view::npos) {
    endpoint.common_name = arrived.substr(kHello.size(), feed - kHello.size());
  }
  const bool nameless = endpoint.asks_for_certificate && kernel_.net.tls_name_needed && endpoint.common_name.empty();
  // The server has responded in HTTP.
  if (endpoint.tls_client && arrived.starts_with('H')) return finish_handshake(endpoint, io::Errc::tls, io::kServerLacksTls);
  if (wrong || feed == std::string_view::npos || nameless) {
    if (!endpoint.tls_client) say(endpoint, kAlert);
    return finish_handshake(endpoint, io::Errc::tls, endpoint.rejection != nullptr ? endpoint.rejection : "tls");
  }
  const WallTime now{kernel_.options.wall_start_ns + kernel_.now.ns};
  Endpoint* client = find(endpoint.peer);
  const auto rejection = verify(certificate(endpoint.station), stations_[endpoint.peer_station].tls->trusted_ca,
                                client != nullptr ? std::string_view(client->server_name) : std::string_view(), now);
  if (!endpoint.tls_client && rejection) {
    if (client != nullptr) client->rejection = rejection->client;
    say(endpoint, kAlert);
    return finish_handshake(endpoint, io::Errc::tls, rejection->server);
  }
  in.taken += feed + 1;
  endpoint.tls = true;
  if (!endpoint.tls_client) say(endpoint, kReady);
  finish_handshake(endpoint, io::Errc::ok);
}

void SimNet::finish_handshake(Endpoint& endpoint, io::Errc code, const char* cause) {
  io::Op& op = *std::exchange(endpoint.handshake, nullptr);
  kernel_.trace("net.tls", endpoint.local, static_cast<std::uint64_t>(code));
  complete(endpoint.station, op, code, cause);
}

io::PeerInfo SimNet::info(Station station, io::StreamId id) const {
  const Endpoint* endpoint = const_cast<SimNet*>(this)->mine(station, id);
  io::PeerInfo info;
  if (endpoint == nullptr) return info;
  info.address = endpoint->remote;
  info.tls = endpoint->tls;
  if (!endpoint->tls) return info;
  info.tls_version = "TLS1.3";
  info.tls_cipher = "Unknown 4865";
  info.common_name = endpoint->common_name;
  return info;
}

}  // namespace rq::sim
