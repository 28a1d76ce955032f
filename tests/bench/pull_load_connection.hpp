// The HTTP client of pull_load.cpp. It shares its cores with the servers, so it reads each response in place and copies nothing.
#pragma once
#include <arpa/inet.h>
#include <netinet/tcp.h>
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

// A kept connection to a loopback port, with one request at a time.
class Connection {
 public:
  explicit Connection(int port) : fd_(socket(AF_INET, SOCK_STREAM, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(port);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    if (connect(fd_, reinterpret_cast<sockaddr*>(&address), sizeof address) != 0) fail("cannot connect");
    const int on = 1;
    setsockopt(fd_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  }

  int fd() const { return fd_; }

  void post(std::string_view target, std::string_view body = {}) {
    request_.assign("POST ").append(target).append(" HTTP/1.1\r\nHost: proxy\r\nContent-Length: ");
    request_.append(std::to_string(body.size())).append("\r\n\r\n").append(body);
    if (write(fd_, request_.data(), request_.size()) != std::ssize(request_)) fail("cannot write");
  }

  // Reads what has arrived. A complete response must be a 200, and is valid until the next call.
  std::optional<Response> take_response() {
    const ssize_t count = read(fd_, input_.data() + filled_, input_.size() - filled_);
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

 private:
  int fd_;
  std::string request_;
  std::string input_ = std::string(4096, '\0');
  std::size_t filled_ = 0;
};

}  // namespace pull_load
