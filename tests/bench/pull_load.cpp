// Callers that publish over HTTP, or workers that receive and finish, each on a kept connection. It prints one JSON object.
//   pull_load publish|work PORT CONNECTIONS SECONDS   for pull.py; a worker's latency is that of a receive with its finish
//   pull_load drain PORT CONNECTIONS JOBS MAX         for backlog.py; MAX is the batch size, or 0 for single jobs
//   pull_load drain-https ...                         the same over TLS
#include <sys/epoll.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>
#include <string>
#include <string_view>
#include <vector>

#include "pull_load_backlog.hpp"
#include "pull_load_connection.hpp"

namespace pull_load {
namespace {

struct Caller {
  Connection connection;
  double began = 0;
  std::size_t finishing = 0;  // receipts in the request that is under way
};

double now() { return std::chrono::duration<double>(std::chrono::steady_clock::now().time_since_epoch()).count(); }

template <typename OnResponse, typename Done>
void serve(std::vector<Caller>& callers, OnResponse on_response, Done done) {
  const int epoll = epoll_create1(0);
  for (Caller& caller : callers) {
    epoll_event event{.events = EPOLLIN, .data = {.ptr = &caller}};
    epoll_ctl(epoll, EPOLL_CTL_ADD, caller.connection.fd(), &event);
  }
  std::array<epoll_event, 64> events{};
  while (!done()) {
    const int count = epoll_wait(epoll, events.data(), events.size(), 60'000);
    if (count <= 0) fail("no response for a minute");
    for (int i = 0; i < count; ++i) {
      Caller& caller = *static_cast<Caller*>(events[i].data.ptr);
      if (const auto response = caller.connection.take_response()) on_response(caller, *response);
    }
  }
}

void run_for(std::vector<Caller>& callers, bool publishes, double seconds) {
  const auto begin = [publishes, body = std::string(1024, 'x')](Caller& caller) {
    caller.began = now();
    publishes ? caller.connection.post("/pub?topic=t", body) : caller.connection.post("/v1/receive?topic=t&channel=c");
  };
  const double began = now();
  std::vector<double> latencies;
  std::size_t active = callers.size();
  const auto on_response = [&](Caller& caller, const Response& response) {
    if (const std::string_view receipt = response.header("X-RustQueue-Receipt: "); !receipt.empty()) {
      caller.connection.post("/v1/finish?topic=t&channel=c&receipt=" + std::string(receipt));
      return;
    }
    latencies.push_back(1e3 * (now() - caller.began));
    now() < began + seconds ? begin(caller) : void(--active);
  };
  for (Caller& caller : callers) begin(caller);
  serve(callers, on_response, [&] { return active == 0; });
  std::sort(latencies.begin(), latencies.end());
  std::printf("{\"rate\": %f, \"p50\": %f, \"p99\": %f}\n", static_cast<double>(latencies.size()) / (now() - began),
              latencies[latencies.size() / 2], latencies[latencies.size() * 99 / 100]);
}

// If a job never arrives, the receives end with a 204, which fails the run.
void drain(std::vector<Caller>& callers, std::size_t jobs, std::size_t max) {
  const bool batches = max > 0;
  const std::string receive = "/v1/receive?topic=t&channel=c" + (batches ? "&max=" + std::to_string(max) : "");
  Backlog backlog(jobs, batches);
  std::string finish;
  std::size_t receives = 0;
  const auto on_response = [&](Caller& caller, const Response& response) {
    if (caller.finishing > 0) {
      batches ? backlog.finished_batch(response, caller.finishing) : backlog.finished_single();
      caller.finishing = 0;
      caller.connection.post(receive);
      return;
    }
    ++receives;
    finish.assign("/v1/finish?topic=t&channel=c").append(batches ? "&receipts=" : "&receipt=");
    caller.finishing = batches ? backlog.take_batch(response, finish) : backlog.take_single(response, finish);
    caller.connection.post(finish);
  };
  const double began = now();
  for (Caller& caller : callers) caller.connection.post(receive);
  serve(callers, on_response, [&] { return backlog.complete(); });
  std::printf("{\"seconds\": %f, \"receives\": %zu}\n", now() - began, receives);
}

}  // namespace
}  // namespace pull_load

int main(int argc, char** argv) {
  using pull_load::number_in;
  const std::string_view kind = argc > 1 ? argv[1] : "";
  if (argc != (kind.starts_with("drain") ? 6 : 5))
    pull_load::fail("usage: pull_load publish|work PORT CONNECTIONS SECONDS, or drain[-https] PORT CONNECTIONS JOBS MAX");
  SSL_CTX* context = kind == "drain-https" ? SSL_CTX_new(TLS_client_method()) : nullptr;
  if (context != nullptr) {  // One read then takes a whole batch, as it does without TLS.
    SSL_CTX_set_default_read_buffer_len(context, 128 * 1024);
    SSL_CTX_set_read_ahead(context, 1);
  }
  std::vector<pull_load::Caller> callers;
  while (callers.size() < number_in(argv[3]))
    callers.push_back({.connection = pull_load::Connection(std::stoi(argv[2]), context)});
  if (kind.starts_with("drain")) {
    pull_load::drain(callers, number_in(argv[4]), number_in(argv[5]));
  } else {
    pull_load::run_for(callers, kind == "publish", std::stod(argv[4]));
  }
}
