#include "sim/kube/port_forwards.h"

#include <fmt/format.h>

#include <string>
#include <utility>

#include "core/base/host_port.h"
#include "core/base/text.h"
#include "core/ws/frame.h"
#include "core/ws/handshake.h"

namespace rq::sim {

class PortForwards::Forward {
 public:
  static constexpr std::string_view kProtocol = "v4.channel.k8s.io";
  static constexpr std::int64_t kDialNs = 30 * kSecond;

  Forward(io::Host& host, ChunkPool& chunks, io::StreamId client, std::string_view key, std::string_view ip, std::uint16_t port,
          Now now)
      : host_(host), chunks_(chunks), port_(port) {
    io::bind<&Forward::on_connect>(connect_, this);
    io::bind<&Forward::on_client>(client_.read, this);
    io::bind<&Forward::on_pod>(pod_.read, this);
    client_.stream = client;
    client_.output = fmt::format(
        "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Accept: {}\r\n"
        "Sec-WebSocket-Protocol: {}\r\n\r\n",
        ws::accept_key(key), kProtocol);
    for (const char channel : {'\0', '\1'}) send(channel, std::string{static_cast<char>(port), static_cast<char>(port >> 8)});
    host.net.connect(connect_, join_host_port(ip, port), now.mono + kDialNs);
  }

  // False: it is over.
  bool settle() {
    if (client_.ended || (pod_.ended && client_.output.empty() && client_.writing.empty())) {
      for (End* end : {&client_, &pod_})
        if (end->stream != io::StreamId::none) host_.net.close(std::exchange(end->stream, io::StreamId::none));
      return connect_.in_flight || client_.busy() || pod_.busy();
    }
    for (End* end : {&client_, &pod_}) {
      if (end->stream == io::StreamId::none || end->ended) continue;
      if (!end->read.in_flight) host_.net.read_some(end->read, end->stream, chunks_);
      if (end->write.in_flight) continue;
      if (end->writing.empty()) std::swap(end->writing, end->output);
      const ConstBuf piece = bytes_of(end->writing);
      if (!piece.empty()) host_.net.write_some(end->write, end->stream, {&piece, 1});
    }
    return true;
  }

 private:
  struct End {
    End() { io::bind<&End::on_write>(write, this); }
    void on_write(io::Op& op) { writing.erase(0, op.error ? writing.size() : op.value); }  // The read notices an error too.
    bool busy() const { return read.in_flight || write.in_flight; }

    io::StreamId stream = io::StreamId::none;
    io::ReadOp read;
    io::Op write;
    std::string output, writing;
    bool ended = false;
  };

  void send(char channel, std::string_view bytes) {
    ws::put_frame(client_.output, ws::Opcode::binary, std::string(1, channel).append(bytes));
  }

  void on_connect(io::Op& op) {
    pod_.ended = static_cast<bool>(op.error);
    if (!op.error) pod_.stream = op.stream();
    if (op.error)
      send('\1', fmt::format("error forwarding port {0} to pod: dial tcp4 127.0.0.1:{0}: connect: {1}", port_,
                             io::errc_name(op.error.code)));
  }

  void on_pod(io::ReadOp& op) {
    const Slice data = std::move(op.data);
    pod_.ended = static_cast<bool>(op.error);
    pod_.ended ? ws::put_close(client_.output, 1000, {}) : send('\0', rq::text_of(data.bytes()));
  }

  void on_client(io::ReadOp& op) {
    const Slice data = std::move(op.data);
    for (ConstBuf rest = data.bytes(); !rest.empty() && frames_.failure() == 0;) {
      rest = rest.subspan(frames_.feed(rest));
      const ws::Incoming message = frames_.take();
      if (message.kind == ws::Incoming::Kind::binary && message.payload.starts_with('\0')) pod_.output.append(message.payload, 1);
    }
    client_.ended = op.error || frames_.failure() != 0;
  }

  io::Host& host_;
  ChunkPool& chunks_;
  const std::uint16_t port_;
  io::Op connect_;
  End client_, pod_;
  ws::FrameParser frames_{32 << 20};
};

PortForwards::PortForwards(io::Host& host) : host_(host) {}
PortForwards::~PortForwards() = default;

std::optional<Outcome> PortForwards::take(http::Server& server, http::ExchangeId id, const ApiRequest& asked, const Store& store,
                                          Now now) {
  const Outcome found = store.get(asked.place);
  if (found.status != 200) return found;
  const http::Request& request = server.request(id);
  const std::string key(request.header("Sec-WebSocket-Key"));
  const int refused = ws::offer_status({.connection = request.header("Connection"),
                                        .upgrade = request.header("Upgrade"),
                                        .key = key,
                                        .version = request.header("Sec-WebSocket-Version"),
                                        .protocols = {}});
  const auto port = parse_decimal(asked.parameter("ports"));
  if (refused != 0 || !port || !ws::list_has(request.header("Sec-WebSocket-Protocol"), Forward::kProtocol, false))
    return refusal(400, "BadRequest", "Upgrade request required");
  const std::string_view ip = kube::text_at(found.body, {"status", "podIP"});
  if (ip.empty()) return refusal(500, "InternalError", "the Pod has no sandbox");
  forwards_.push_back(
      std::make_unique<Forward>(host_, chunks_, server.hand_over(id).stream, key, ip, static_cast<std::uint16_t>(*port), now));
  return std::nullopt;
}

void PortForwards::settle() {
  std::erase_if(forwards_, [](const auto& forward) { return !forward->settle(); });
}

}  // namespace rq::sim
