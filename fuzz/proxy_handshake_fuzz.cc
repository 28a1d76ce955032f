// Answers of a forward proxy: any bytes in any pieces give the same outcome. The first byte chooses the pieces and the protocol.
#include <cstdint>
#include <string_view>

#include "core/base/check.h"
#include "core/http/proxy_handshake.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using rq::http::ForwardProxy;
  if (size < 2) return 0;
  const std::string_view text(reinterpret_cast<const char*>(data) + 1, size - 1);
  const ForwardProxy proxy{data[0] >= 128 ? ForwardProxy::Kind::socks5 : ForwardProxy::Kind::http, "proxy:1", "jane", "secret"};
  rq::http::ProxyHandshake whole(proxy, "api:443"), cut(proxy, "api:443");
  whole.feed(text);
  const std::size_t piece = 1 + data[0] % 16u;
  for (std::size_t at = 0; at < text.size(); at += piece) cut.feed(text.substr(at, piece));
  RQ_CHECK(whole.done() == cut.done() && whole.failure().empty() == cut.failure().empty());
  RQ_CHECK(whole.take_output() == cut.take_output());
  return 0;
}
