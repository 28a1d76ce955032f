// A Net that passes every call on to another one. A subclass overrides those that it changes.
#pragma once

#include "core/io/ports.h"

namespace rq::io {

class NetFilter : public Net {
 public:
  explicit NetFilter(Net& inner) : inner_(inner) {}

  // `host` with this filter as its network.
  Host in(const Host& host) {
    return {host.clock, host.waker, host.disk, *this, host.offload, host.log, host.random, host.chaos};
  }

  void listen(Op& op, std::string_view address) override { inner_.listen(op, address); }
  void accept(Op& op, StreamId listener) override { inner_.accept(op, listener); }
  void connect(Op& op, std::string_view address, Instant deadline) override { inner_.connect(op, address, deadline); }
  void look_up(Op& op, std::string_view address, Instant deadline, std::vector<std::string>& out) override {
    inner_.look_up(op, address, deadline, out);
  }
  void read_some(ReadOp& op, StreamId stream, ChunkPool& chunks) override { inner_.read_some(op, stream, chunks); }
  void write_some(Op& op, StreamId stream, std::span<const ConstBuf> pieces) override { inner_.write_some(op, stream, pieces); }
  void relay(Op& op, StreamId from, StreamId to) override { inner_.relay(op, from, to); }
  void start_tls(Op& op, StreamId stream, std::span<const ConstBuf> leftover, ClientCertificate asked,
                 Instant deadline) override {
    inner_.start_tls(op, stream, leftover, asked, deadline);
  }
  void start_tls_client(Op& op, StreamId stream, const TlsClientOptions& options, Instant deadline) override {
    inner_.start_tls_client(op, stream, options, deadline);
  }
  PeerInfo info(StreamId stream) const override { return inner_.info(stream); }
  std::string local_address(StreamId stream) const override { return inner_.local_address(stream); }
  bool peer_closed(StreamId stream) const override { return inner_.peer_closed(stream); }
  std::optional<Validity> certificate_validity() const override { return inner_.certificate_validity(); }
  bool certificate_proves(std::string_view host) const override { return inner_.certificate_proves(host); }
  void shutdown_write(StreamId stream) override { inner_.shutdown_write(stream); }
  void close(StreamId stream) override { inner_.close(stream); }

 protected:
  ~NetFilter() = default;

 private:
  Net& inner_;
};

}  // namespace rq::io
