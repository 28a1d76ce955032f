// One connection of a Client: connects, shakes hands, and carries one call after another.
//
//   connecting -> (tunnelling) -> (securing) -> open -> closed
//
//  I1 A read is in flight while it is idle, so that a server which ends it is noticed before the next request leaves. What comes
//     then was asked by nobody and ends it, too.
//  I2 It is kept only when both sides have said all: the whole request was taken, the answer ended where its head said, and
//     nothing stands behind it.
//  I3 It lives until no Op of it is in flight; the bytes of a write in flight are its own.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "core/base/deadline_lanes.h"
#include "core/http/client_call.h"
#include "core/http/proxy_handshake.h"
#include "core/io/ports.h"

namespace rq::http {

class ClientConnection final : public DeadlineNode {  // armed while it is idle
 public:
  // `touched` gets it whenever something happened to it.
  ClientConnection(io::Host& host, ChunkPool& chunks, std::vector<ClientConnection*>& touched, ClientPool& pool);

  void carry(ClientCall& call);
  void drop();  // its call was given up: closes
  void close();
  void touch();
  void settle();  // starts what can be started

  ClientPool& pool() const { return pool_; }
  ClientCall* call() const { return call_; }
  bool closed() const { return step_ == Step::closed; }
  bool connecting() const { return connect_op_; }
  bool writing() const { return writing_bytes_ > 0; }
  bool over() const { return closed() && !op_.in_flight && !read_.in_flight; }
  bool counted = true;  // as one that is open. The Client's, as what follows
  bool idle = false;

  // The call under which this connection ended, when it may be sent again.
  CallId take_returned() { return std::exchange(returned_, CallId::none); }

 private:
  enum class Step : std::uint8_t { connecting, tunnelling, securing, open, closed };
  enum class Turn : std::uint8_t { none, awaited, held };  // at shaking hands
  void on_op(io::Op& op);
  void on_read(io::ReadOp& op);
  void wrote(const io::Op& op);
  void continue_tunnel();
  void secure();
  void end_turn();
  void lose(const io::Error& error);
  void fail(std::string_view why);
  void finish(bool clean);
  ClientCall& detach();

  io::Host& host_;
  ChunkPool& chunks_;
  std::vector<ClientConnection*>& touched_list_;
  ClientPool& pool_;
  io::Op op_;  // connect, handshake, writes
  io::ReadOp read_;
  io::StreamId stream_ = io::StreamId::none;
  Step step_ = Step::connecting;
  Turn turn_ = Turn::none;
  bool connect_op_ = false;  // op_ is a connect
  bool touched_ = false;
  bool used_ = false;           // it has carried a call to its end
  bool refused_ = false;        // the server takes no more of the request
  bool shut_ = false;           // our half
  std::vector<Slice> writing_;  // in flight
  std::uint64_t writing_bytes_ = 0;
  std::unique_ptr<ProxyHandshake> tunnel_;  // while tunnelling
  std::string tunnel_output_;               // in flight, or not yet written
  ClientCall* call_ = nullptr;
  CallId returned_ = CallId::none;
};

}  // namespace rq::http
