#include "core/http/client_connection.h"

#include <utility>

#include "core/base/check.h"
#include "core/base/host_port.h"
#include "core/io/error_text.h"

namespace rq::http {

ClientConnection::ClientConnection(io::Host& host, ChunkPool& chunks, std::vector<ClientConnection*>& touched, ClientPool& pool)
    : host_(host), chunks_(chunks), touched_list_(touched), pool_(pool) {
  io::bind<&ClientConnection::on_op>(op_, this);
  io::bind<&ClientConnection::on_read>(read_, this);
}

void ClientConnection::touch() {
  if (!std::exchange(touched_, true)) touched_list_.push_back(this);
}

void ClientConnection::carry(ClientCall& call) {
  RQ_CHECK(call_ == nullptr && !closed() && call.connection == nullptr && !writing_bytes_);
  call_ = &call;
  call.connection = this;
  if (step_ == Step::open) call.reached(CallFailure::Stage::sending);
  touch();
}

void ClientConnection::settle() {
  touched_ = false;
  switch (step_) {
    case Step::connecting:
      if (op_.in_flight || connect_op_) return;
      connect_op_ = true;
      if (pool_.origin.proxy.kind != ForwardProxy::Kind::none)
        tunnel_ = std::make_unique<ProxyHandshake>(pool_.origin.proxy, pool_.origin.address);
      return host_.net.connect(op_, tunnel_ ? pool_.origin.proxy.address : pool_.origin.address,
                               call_->tcp_deadline(host_.clock.now()));
    case Step::tunnelling:
      return continue_tunnel();
    case Step::securing:
      return secure();
    case Step::open:
      break;
    case Step::closed:
      return;
  }
  if (call_ != nullptr && call_->has_output() && !op_.in_flight && !refused_) {
    writing_ = call_->output();
    std::vector<ConstBuf> pieces;
    for (const Slice& piece : writing_) {
      pieces.push_back(piece.bytes());
      writing_bytes_ += piece.size();
    }
    host_.net.write_some(op_, stream_, pieces);
  }
  if (call_ != nullptr && call_->withdrawn() && call_->sent_all() && !std::exchange(shut_, true))
    host_.net.shutdown_write(stream_);
  if (!read_.in_flight && (call_ == nullptr || call_->listens())) host_.net.read_some(read_, stream_, chunks_);
}

void ClientConnection::secure() {
  if (turn_ == Turn::none && pool_.handshakes < pool_.handshakes_max) {
    turn_ = Turn::held;
    ++pool_.handshakes;
  } else if (turn_ == Turn::none) {
    turn_ = Turn::awaited;
    pool_.unsecured.push_back(this);
  }
  if (turn_ != Turn::held || op_.in_flight) return;
  io::TlsClientOptions options = pool_.origin.tls_options;
  if (options.server_name.empty()) options.server_name = host_of(pool_.origin.address);
  host_.net.start_tls_client(op_, stream_, options, call_->connect_deadline());
}

void ClientConnection::end_turn() {
  const Turn turn = std::exchange(turn_, Turn::none);
  if (turn == Turn::awaited) std::erase(pool_.unsecured, this);
  if (turn != Turn::held) return;
  if (pool_.unsecured.empty()) {
    --pool_.handshakes;
    return;
  }
  if (step_ == Step::open) pool_.secured_at = host_.clock.now();
  ClientConnection& next = *pool_.unsecured.front();
  pool_.unsecured.erase(pool_.unsecured.begin());
  next.turn_ = Turn::held;
  next.touch();
}

// The proxy and this client take turns, so only one call is in flight.
void ClientConnection::continue_tunnel() {
  if (op_.in_flight || read_.in_flight) return;
  if (tunnel_output_.empty()) tunnel_output_ = tunnel_->take_output();
  if (tunnel_output_.empty()) return host_.net.read_some(read_, stream_, chunks_);
  const ConstBuf piece = bytes_of(tunnel_output_);
  host_.net.write_some(op_, stream_, {&piece, 1});
}

void ClientConnection::on_op(io::Op& op) {
  touch();
  if (std::exchange(connect_op_, false) && !op.error) {
    stream_ = op.stream();
    if (closed()) return close();  // given up meanwhile
    if (tunnel_) {
      step_ = Step::tunnelling;
      return tunnel_->failure().empty() ? void() : fail(tunnel_->failure());
    }
    step_ = pool_.origin.tls ? Step::securing : Step::open;
  } else if (closed()) {
    writing_.clear();
    return;
  } else if (step_ == Step::open) {
    return wrote(op);
  } else if (op.error) {
    return tunnel_ ? fail("no connection to the proxy") : lose(op.error);
  } else if (step_ == Step::tunnelling) {
    tunnel_output_.erase(0, op.value);
    return;
  } else {
    step_ = Step::open;
    end_turn();
  }
  call_->reached(step_ == Step::open ? CallFailure::Stage::sending : CallFailure::Stage::securing);
}

// A server that refuses the rest of a request may have answered before: what it said is read first. How much of a failed write
// went out is known without TLS alone: nothing.
void ClientConnection::wrote(const io::Op& op) {
  writing_.clear();
  const std::uint64_t bytes = std::exchange(writing_bytes_, 0);
  if (!op.error) return call_->took(op.value);
  refused_ = true;
  if (pool_.origin.tls) call_->may_have_taken(bytes);
  call_->refused();
}

void ClientConnection::on_read(io::ReadOp& op) {
  touch();
  const Slice data = std::move(op.data);
  if (closed()) return;
  if (call_ == nullptr) return close();
  if (step_ == Step::tunnelling) {
    if (op.error) return fail("the proxy closed the connection");
    tunnel_->feed(text_of(data.bytes()));
    if (!tunnel_->failure().empty()) return fail(tunnel_->failure());
    if (!tunnel_->done()) return;
    tunnel_.reset();
    step_ = pool_.origin.tls ? Step::securing : Step::open;
    return call_->reached(step_ == Step::open ? CallFailure::Stage::sending : CallFailure::Stage::securing);
  }
  if (op.error && op.error.code != io::Errc::eof) return lose(op.error);
  if (op.error) {
    call_->end_of_input();
    return call_->over() ? finish(false) : lose(op.error);
  }
  const bool clean = call_->take(data);
  if (call_->over()) finish(clean);
}

// The answer has ended, one way or the other.
void ClientConnection::finish(bool clean) {
  const bool keep =
      clean && call_->complete() && call_->head().keep_alive && !call_->closes() && call_->sent_all() && !op_.in_flight;
  detach();
  used_ = true;
  if (!keep) close();
}

void ClientConnection::lose(const io::Error& error) {
  ClientCall& call = detach();
  if (used_ && call.can_be_sent_again()) {
    returned_ = call.id();
  } else {
    call.fail(io::cause_of(error), error.code);
  }
  close();
}

void ClientConnection::fail(std::string_view why) {
  detach().fail(why);
  close();
}

// Of a write in flight nobody will know how much was taken.
ClientCall& ClientConnection::detach() {
  if (step_ == Step::open && op_.in_flight) call_->may_have_taken(writing_bytes_);
  call_->connection = nullptr;
  return *std::exchange(call_, nullptr);
}

void ClientConnection::drop() {
  detach();
  close();
}

void ClientConnection::close() {
  RQ_CHECK(call_ == nullptr);
  step_ = Step::closed;
  end_turn();
  touch();
  if (stream_ != io::StreamId::none) host_.net.close(std::exchange(stream_, io::StreamId::none));
}

}  // namespace rq::http
