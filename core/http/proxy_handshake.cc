#include "core/http/proxy_handshake.h"

#include <fmt/format.h>

#include <utility>

#include "core/base/base64.h"
#include "core/base/host_port.h"

namespace rq::http {
namespace {

constexpr char kSocksVersion = 5, kSocksNoLogin = 0, kSocksPassword = 2;
constexpr char kSocksIpv4 = 1, kSocksName = 3, kSocksIpv6 = 4;
constexpr std::size_t kSocksTextBytesMax = 255;
constexpr std::string_view kProxyWantsLogin = "the proxy requires a valid user and password in its URL";
constexpr std::string_view kProxyForbids = "the proxy does not allow connections to this server";
constexpr std::string_view kProxyCannotConnect = "the proxy could not connect to the server";
constexpr std::string_view kNotSocks = "the proxy does not speak SOCKS5";

std::string with_length(std::string_view text) { return static_cast<char>(text.size()) + std::string(text); }

}  // namespace

ProxyHandshake::ProxyHandshake(const ForwardProxy& proxy, std::string_view server) : proxy_(proxy), server_(server) {
  if (proxy.kind == ForwardProxy::Kind::http) {
    output_ = fmt::format("CONNECT {0} HTTP/1.1\r\nHost: {0}\r\n", server);
    if (!proxy.user.empty())
      output_ += fmt::format("Proxy-Authorization: Basic {}\r\n", to_base64(proxy.user + ":" + proxy.password));
    output_ += "\r\n";
    return;
  }
  step_ = Step::socks_method;
  output_ = proxy.user.empty() ? std::string{kSocksVersion, 1, kSocksNoLogin}
                               : std::string{kSocksVersion, 2, kSocksNoLogin, kSocksPassword};
  const bool fits = proxy.user.size() <= kSocksTextBytesMax && proxy.password.size() <= kSocksTextBytesMax &&
                    server.size() <= kSocksTextBytesMax;
  if (!fits || !is_host_port(server)) fail("the server's name, the user or the password does not fit SOCKS5");
}

std::string ProxyHandshake::take_output() { return std::exchange(output_, {}); }

void ProxyHandshake::feed(std::string_view input) {
  if (step_ == Step::failed) return;
  input_ += input.substr(0, kAnswerBytesMax + 1 - input_.size());
  for (bool more = true; more;) {
    switch (step_) {
      case Step::connect_answer:
        more = take_connect_answer();
        break;
      case Step::socks_method:
        more = take_socks_method();
        break;
      case Step::socks_login:
        more = take_socks_login();
        break;
      case Step::socks_reply:
        more = take_socks_reply();
        break;
      case Step::done:
        more = !input_.empty() && fail("the proxy sent data before the server was asked");
        break;
      case Step::failed:
        return;
    }
  }
}

bool ProxyHandshake::take_connect_answer() {
  constexpr std::string_view kStart = "HTTP/1.";
  if (!kStart.starts_with(std::string_view(input_).substr(0, kStart.size()))) return fail("the proxy does not speak HTTP");
  const std::size_t end = std::string_view(input_).substr(0, kAnswerBytesMax).find("\r\n\r\n");
  if (end == std::string::npos) return input_.size() >= kAnswerBytesMax && fail("the proxy's response is too long");
  const std::string_view status = std::string_view(input_).substr(0, end).substr(std::min(end, kStart.size() + 2), 3);
  if (status == "407") return fail(kProxyWantsLogin);
  if (!status.starts_with('2')) return fail(status.starts_with('5') ? kProxyCannotConnect : kProxyForbids);
  input_.erase(0, end + 4);
  step_ = Step::done;
  return true;
}

bool ProxyHandshake::take_socks_method() {
  if (input_.size() < 2) return false;
  if (input_[0] != kSocksVersion) return fail(kNotSocks);
  const char method = input_[1];
  input_.erase(0, 2);
  if (method == kSocksNoLogin) {
    request_socks_tunnel();
    return true;
  }
  if (method != kSocksPassword || proxy_.user.empty()) return fail(kProxyWantsLogin);
  output_ += "\1" + with_length(proxy_.user) + with_length(proxy_.password);
  step_ = Step::socks_login;
  return true;
}

bool ProxyHandshake::take_socks_login() {
  if (input_.size() < 2) return false;
  if (input_[1] != 0) return fail(kProxyWantsLogin);
  input_.erase(0, 2);
  request_socks_tunnel();
  return true;
}

// An IP address is sent as a name too. Proxies pass names to their resolver, which accepts addresses.
void ProxyHandshake::request_socks_tunnel() {
  const HostPort server = *split_host_port(server_);
  output_ += std::string{kSocksVersion, 1, 0, kSocksName} + with_length(server.host);
  output_ += {static_cast<char>(server.port >> 8), static_cast<char>(server.port & 0xff)};
  step_ = Step::socks_reply;
}

// The reply is version, result, 0, address type, the address that the proxy bound, and its port.
bool ProxyHandshake::take_socks_reply() {
  if (input_.size() < 5) return false;
  if (input_[0] != kSocksVersion) return fail(kNotSocks);
  if (input_[1] != 0) return fail(input_[1] == 2 ? kProxyForbids : kProxyCannotConnect);
  const char type = input_[3];
  if (type != kSocksIpv4 && type != kSocksIpv6 && type != kSocksName) return fail(kNotSocks);
  const std::size_t address_bytes = type == kSocksIpv4   ? 4u
                                    : type == kSocksIpv6 ? 16u
                                                         : 1u + static_cast<unsigned char>(input_[4]);
  if (input_.size() < 4 + address_bytes + 2) return false;
  input_.erase(0, 4 + address_bytes + 2);
  step_ = Step::done;
  return true;
}

bool ProxyHandshake::fail(std::string_view why) {
  step_ = Step::failed;
  failure_ = why;
  return false;
}

}  // namespace rq::http
