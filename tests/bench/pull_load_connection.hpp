// The HTTP client of pull_load.cpp. It shares its cores with the servers, so it reads each response in place and copies nothing.
#pragma once
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <unistd.h>

#include <charconv>
#include <cstdio>
#include <cstdlib>
#include <optional>
#include <string>
#include <string_view>

namespace pull_load {

[[noreturn]] inline void fail(std::string_view what, std::string_view text = {}) {
  std::fprintf(stderr, "pull_load: %s %s\n", std::string(what).c_str(), std::string(text.substr(0, 400)).c_str());
  std::exit(1);
}

inline std::size_t number_in(std::string_view text) {
  std::size_t number = 0;
  if (std::from_chars(text.data(), text.data() + text.size(), number).ec != std::errc()) fail("no number:", text);
  return number;
}

struct Response {
  std::string_view head, body;

  // `name` includes the colon and the space. A missing header is empty.
  std::string_view header(std::string_view name) const {
    const std::size_t at = head.find(name);
    if (at == std::string_view::npos) return {};
    const std::string_view rest = head.substr(at + name.size());
    return rest.substr(0, rest.find('\r'));
  }
};

// A kept connection to a loopback port, with one request at a time. With a context it speaks TLS, and verifies nothing.
class Connection {
 public:
  Connection(int port, SSL_CTX* context) : fd_(socket(AF_INET, SOCK_STREAM, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(port);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    if (connect(fd_, reinterpret_cast<sockaddr*>(&address), sizeof address) != 0) fail("cannot connect");
    const int on = 1;
    setsockopt(fd_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    if (context == nullptr) return;
    tls_ = SSL_new(context);
    SSL_set_fd(tls_, fd_);
    if (SSL_connect(tls_) != 1) fail("the TLS handshake has failed");
  }

  int fd() const { return fd_; }

  void post(std::string_view target, std::string_view body = {}) {
    request_.assign("POST ").append(target).append(" HTTP/1.1\r\nHost: proxy\r\nContent-Length: ");
    request_.append(std::to_string(body.size())).append("\r\n\r\n").append(body);
    const ssize_t count = tls_ != nullptr ? SSL_write(tls_, request_.data(), static_cast<int>(request_.size())) : write(fd_, request_.data(), request_.size());
    if (count != std::ssize(request_)) fail("cannot write");
  }

  // Reads what has arrived. A complete response must be a 200, and is valid until the next call.
  std::optional<Response> take_response() {
    std::optional<Response> response = read_some();
    while (!response && tls_ != nullptr && SSL_has_pending(tls_) == 1) response = read_some();  // epoll doesn't know of those bytes.
    return response;
  }

 private:
  std::optional<Response> read_some() {
    char* const into = input_.data() + filled_;
    const std::size_t room = input_.size() - filled_;
    const ssize_t count = tls_ != nullptr ? SSL_read(tls_, into, static_cast<int>(room)) : read(fd_, into, room);
    if (count <= 0) fail("the connection has ended");
    filled_ += count;
    const std::string_view input(input_.data(), filled_);
    const std::size_t head_end = input.find("\r\n\r\n");
    if (head_end == std::string_view::npos) return std::nullopt;
    if (!input.starts_with("HTTP/1.1 200")) fail("unexpected response:", input);
    const Response response{.head = input.substr(0, head_end), .body = input.substr(head_end + 4)};
    const std::size_t size = head_end + 4 + number_in(response.header("Content-Length: "));
    if (filled_ < size) {
      if (input_.size() < size) input_.resize(size);
      return std::nullopt;
    }
    filled_ = 0;
    return response;
  }

  int fd_;
  SSL* tls_ = nullptr;
  std::string request_;
  std::string input_ = std::string(4096, '\0');
  std::size_t filled_ = 0;
};

}  // namespace pull_load
