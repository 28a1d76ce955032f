// Callers that publish over HTTP, or workers that receive and finish, each on a kept connection. pull.py runs it.
//   pull_load publish|work PORT CONNECTIONS SECONDS
// It prints one JSON object. A worker's latency is that of a receive together with its finish.
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <string_view>
#include <vector>

namespace {

struct Caller {
  int fd = -1;
  std::string input;
  double began = 0;
};

double now() { return std::chrono::duration<double>(std::chrono::steady_clock::now().time_since_epoch()).count(); }

[[noreturn]] void fail(const std::string& what) {
  std::fprintf(stderr, "pull_load: %s\n", what.substr(0, 300).c_str());
  std::exit(1);
}

int connect_to(int port) {
  const int fd = socket(AF_INET, SOCK_STREAM, 0), on = 1;
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  if (connect(fd, reinterpret_cast<sockaddr*>(&address), sizeof address) != 0) fail("cannot connect");
  setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  return fd;
}

void post(const Caller& caller, const std::string& target, const std::string& body = {}) {
  const std::string request =
      "POST " + target + " HTTP/1.1\r\nHost: proxy\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
  if (write(caller.fd, request.data(), request.size()) != std::ssize(request)) fail("cannot write");
}

std::string header(std::string_view response, std::string_view name) {
  const std::size_t at = response.find(name);
  if (at == std::string_view::npos) return {};
  const std::string_view rest = response.substr(at + name.size());
  return std::string(rest.substr(0, rest.find('\r')));
}

// Empty while the response is incomplete.
std::string take_response(Caller& caller) {
  char buffer[4096];
  const ssize_t count = read(caller.fd, buffer, sizeof buffer);
  if (count <= 0) fail("the connection has ended");
  caller.input.append(buffer, count);
  const std::size_t head_end = caller.input.find("\r\n\r\n");
  if (head_end == std::string::npos) return {};
  if (!caller.input.starts_with("HTTP/1.1 200")) fail(caller.input);
  if (caller.input.size() < head_end + 4 + std::stoul(header(caller.input, "Content-Length: "))) return {};
  std::string response;
  response.swap(caller.input);
  return response;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 5) fail("usage: pull_load publish|work PORT CONNECTIONS SECONDS");
  const bool publishes = std::string_view(argv[1]) == "publish";
  const auto begin = [publishes, body = std::string(1024, 'x')](Caller& caller) {
    caller.began = now();
    publishes ? post(caller, "/pub?topic=t", body) : post(caller, "/v1/receive?topic=t&channel=c");
  };
  const int epoll = epoll_create1(0);
  std::vector<Caller> callers(std::stoul(argv[3]));
  for (Caller& caller : callers) {
    caller.fd = connect_to(std::stoi(argv[2]));
    epoll_event event{.events = EPOLLIN, .data = {.ptr = &caller}};
    epoll_ctl(epoll, EPOLL_CTL_ADD, caller.fd, &event);
  }
  const double began = now(), end = began + std::stod(argv[4]);
  for (Caller& caller : callers) begin(caller);
  std::vector<double> latencies;
  for (std::size_t active = callers.size(); active > 0;) {
    epoll_event events[64];
    const int count = epoll_wait(epoll, events, 64, 60'000);
    if (count <= 0) fail("no response for a minute");
    for (int i = 0; i < count; ++i) {
      Caller& caller = *static_cast<Caller*>(events[i].data.ptr);
      const std::string response = take_response(caller);
      if (response.empty()) continue;
      if (const std::string receipt = header(response, "X-RustQueue-Receipt: "); !receipt.empty()) {
        post(caller, "/v1/finish?topic=t&channel=c&receipt=" + receipt);
        continue;
      }
      latencies.push_back(1e3 * (now() - caller.began));
      now() < end ? begin(caller) : void(--active);
    }
  }
  std::sort(latencies.begin(), latencies.end());
  std::printf("{\"rate\": %f, \"p50\": %f, \"p99\": %f}\n", static_cast<double>(latencies.size()) / (now() - began),
              latencies[latencies.size() / 2], latencies[latencies.size() * 99 / 100]);
}
