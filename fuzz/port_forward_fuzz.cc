// What an API server sends for pods/portforward: any bytes in any pieces give the same outcome. The first byte chooses the
// pieces, and whether a valid upgrade comes first.
#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/check.h"
#include "core/kube/port_forward.h"
#include "core/ws/handshake.h"

namespace {

std::string outcome(std::string_view input, std::size_t piece, bool upgraded) {
  rq::kube::PortForward forward("/", {}, rq::Random(1));
  const std::string request = forward.take_output();
  if (upgraded) {
    forward.feed("HTTP/1.1 101 Switching Protocols\r\nSec-WebSocket-Protocol: v4.channel.k8s.io\r\nSec-WebSocket-Accept: " +
                 rq::ws::accept_key(request.substr(request.find("-Key: ") + 6, 24)) + "\r\n\r\n");
    RQ_CHECK(forward.open());
  }
  for (std::size_t at = 0; at < input.size(); at += piece) forward.feed(input.substr(at, piece));
  forward.end_of_input();
  RQ_CHECK(!forward.open() && forward.end());
  const std::string data = forward.take_data();
  RQ_CHECK(data.size() <= input.size());
  return data + forward.take_output() + forward.end()->text();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size < 2) return 0;
  const std::string_view input(reinterpret_cast<const char*>(data) + 1, size - 1);
  RQ_CHECK(outcome(input, input.size(), data[0] >= 128) == outcome(input, 1 + data[0] % 16U, data[0] >= 128));
  return 0;
}
