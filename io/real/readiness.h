// Which sockets have become readable or writable: one epoll set, edge-triggered, each socket added once and never re-armed.
// A turn costs one call however many sockets are ready. A wait in Asio for each socket and message would cost an epoll_ctl each.
#pragma once

#include <sys/epoll.h>

#include <cstdint>

namespace rq::real {

class Readiness {
 public:
  static constexpr int kBatch = 256;
  static constexpr int kForever = -1;

  Readiness();
  ~Readiness();
  Readiness(const Readiness&) = delete;
  Readiness& operator=(const Readiness&) = delete;

  int fd() const { return epoll_; }
  bool add(int fd, std::uint64_t tag);  // false: errno is set. Closing the descriptor removes it.
  void remove(int fd);
  // Up to kBatch events; waits for the first one for up to `wait_ms`, and may come back without one.
  int take(epoll_event (&events)[kBatch], int wait_ms = 0);

 private:
  int epoll_;
};

}  // namespace rq::real
