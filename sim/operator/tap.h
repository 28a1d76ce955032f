// A process's way into the network that shows each HTTP request in the moment in which it leaves. What the network does with it
// afterwards, and how long that takes, is not the doing of the process.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/io/ports.h"

namespace rq::sim::ops {

class Tap final : public io::Net {
 public:
  struct Request {
    std::string_view method, target, token, body, host;
  };

  Tap(const io::Host& host, std::function<void(const Request&)> on_request)
      : net_(host.net),
        host_{host.clock, host.waker, host.disk, *this, host.offload, host.log, host.random, host.chaos},
        on_request_(std::move(on_request)) {}
  Tap(const Tap&) = delete;

  io::Host& host() { return host_; }  // for the program

  void write_some(io::Op& op, io::StreamId stream, std::span<const ConstBuf> pieces) override;

  void listen(io::Op& op, std::string_view address) override { net_.listen(op, address); }
  void accept(io::Op& op, io::StreamId listener) override { net_.accept(op, listener); }
  void connect(io::Op& op, std::string_view address, Instant deadline) override { net_.connect(op, address, deadline); }
  void look_up(io::Op& op, std::string_view address, Instant deadline, std::vector<std::string>& out) override {
    net_.look_up(op, address, deadline, out);
  }
  void read_some(io::ReadOp& op, io::StreamId stream, ChunkPool& pool) override { net_.read_some(op, stream, pool); }
  void relay(io::Op& op, io::StreamId from, io::StreamId to) override { net_.relay(op, from, to); }
  void start_tls(io::Op& op, io::StreamId stream, std::span<const ConstBuf> leftover, io::ClientCertificate asked,
                 Instant deadline) override {
    net_.start_tls(op, stream, leftover, asked, deadline);
  }
  void start_tls_client(io::Op& op, io::StreamId stream, const io::TlsClientOptions& options, Instant deadline) override {
    net_.start_tls_client(op, stream, options, deadline);
  }
  io::PeerInfo info(io::StreamId stream) const override { return net_.info(stream); }
  bool peer_closed(io::StreamId stream) const override { return net_.peer_closed(stream); }
  std::string local_address(io::StreamId stream) const override { return net_.local_address(stream); }
  std::optional<io::Validity> certificate_validity() const override { return net_.certificate_validity(); }
  bool certificate_proves(std::string_view host) const override { return net_.certificate_proves(host); }
  void shutdown_write(io::StreamId stream) override { net_.shutdown_write(stream); }
  void close(io::StreamId stream) override { net_.close(stream); }

 private:
  io::Net& net_;
  io::Host host_;
  const std::function<void(const Request&)> on_request_;
};

}  // namespace rq::sim::ops
