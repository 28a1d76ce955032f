// A worker's network, on which some Brokers look like 0.17.0: their response to IDENTIFY has no "give_back".
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/text.h"
#include "core/io/net_filter.h"

namespace rq::sim::worker {

class OldBrokers final : public io::NetFilter {
 public:
  OldBrokers(io::Host& inner, std::set<std::string> addresses)
      : NetFilter(inner.net), host(in(inner)), addresses_(std::move(addresses)) {}

  void read_some(io::ReadOp& op, io::StreamId stream, ChunkPool& chunks) override {
    if (is_old(stream)) {
      Link& link = links_[stream];
      link.done = op.done;
      link.self = op.self;
      io::bind<&Link::on_read>(op, &link);
    }
    NetFilter::read_some(op, stream, chunks);
  }
  void write_some(io::Op& op, io::StreamId stream, std::span<const ConstBuf> pieces) override {
    got_ret = got_ret || (is_old(stream) && text_of(pieces.front()).contains("RET "));
    NetFilter::write_some(op, stream, pieces);
  }

  io::Host host;
  bool got_ret = false;  // A real one would have closed the connection.

 private:
  static constexpr std::string_view kKey = "give_back";

  struct Link {
    // The key may come in several pieces, so its last letter is the one to change.
    void on_read(io::ReadOp& op) {
      if (!op.error && !received.contains(kKey)) {
        std::string piece(text_of(op.data.bytes()));
        const std::size_t before = received.size();
        received += piece;
        if (const std::size_t at = received.find(kKey); at != std::string::npos) {
          piece[at + kKey.size() - 1 - before] = '_';
          op.data = Slice::copy_of(rq::bytes_of(piece));
        }
      }
      op.done = done;
      op.self = self;
      op.done(op);
    }

    void (*done)(io::Op&) noexcept = nullptr;  // the worker's own, with `self`
    void* self = nullptr;
    std::string received;  // until the key has come
  };

  bool is_old(io::StreamId stream) const { return !addresses_.empty() && addresses_.contains(info(stream).address); }

  const std::set<std::string> addresses_;
  std::map<io::StreamId, Link> links_;
};

}  // namespace rq::sim::worker
