#include "core/kube/pod_connection.h"

#include <fmt/format.h>

#include <utility>

#include "core/io/error_text.h"
#include "core/kube/request.h"

namespace rq::kube {

PodConnection::PodConnection(io::Host& host, const Config& config, ChunkPool& chunks, PodPort to, Random random, Now now)
    : host_(host),
      config_(config),
      chunks_(chunks),
      to_(std::move(to)),
      random_(random),
      open_by_(now.mono + kOpenNs),
      credential_(config.credentials != nullptr
                      ? config.credentials->current()
                      : CredentialSource::Credential{config.token, config.tls.certificate, config.tls.private_key}),
      token_file_(config.token_file) {
  io::bind<&PodConnection::on_op>(op_, this);
  io::bind<&PodConnection::on_read>(read_, this);
  if (config.proxy.kind != http::ForwardProxy::Kind::none) tunnel_.emplace(config.proxy, config.server.address());
  if (config.token_file.empty() || config.credentials != nullptr) {
    step_ = Step::connecting;
  } else {
    token_file_.begin();
  }
}

void PodConnection::settle(Now now) {
  if (now.mono >= next_deadline()) close({.message = http::kTimedOut});
  if (step_ == Step::token && !op_.in_flight) read_token();
  if (step_ == Step::connecting && !op_.in_flight) {
    connect_op_ = true;
    host_.net.connect(op_, tunnel_ ? config_.proxy.address : config_.server.address(), open_by_);
  }
  // The proxy and this client take turns, so no call is in flight when TLS begins.
  if (step_ == Step::tunnelling && !op_.in_flight && !read_.in_flight) {
    write();
    if (!op_.in_flight) host_.net.read_some(read_, stream_, chunks_);
  }
  if (step_ == Step::securing && !op_.in_flight) secure();
  if (step_ != Step::forwarding) return;
  if (!op_.in_flight) write();
  if (!read_.in_flight) host_.net.read_some(read_, stream_, chunks_);
}

void PodConnection::read_token() {
  if (!token_file_.poll({host_.disk, op_})) return;
  credential_.token = token_file_.token().value_or(credential_.token);
  step_ = Step::connecting;
  if (credential_.token.empty())
    close({.kind = Failure::Kind::denied, .message = "token file " + config_.token_file + " " + token_file_.defect()});
}

void PodConnection::secure() {
  if (!config_.server.https) return begin_forwarding();
  io::TlsClientOptions options = config_.tls;
  options.certificate = credential_.certificate;
  options.private_key = credential_.private_key;
  if (options.server_name.empty()) options.server_name = config_.server.host;
  host_.net.start_tls_client(op_, stream_, options, open_by_);
}

void PodConnection::begin_forwarding() {
  http::Headers headers;
  headers.add("Host", config_.server.authority);
  headers.add("User-Agent", config_.user_agent);
  if (!credential_.token.empty()) headers.add("Authorization", "Bearer " + credential_.token);
  for (const http::Header& header : config_.headers) headers.add(header.name, header.value);
  const std::string& prefix = config_.server.target;
  const Request request{
      .resource = {"", "v1", "pods"}, .name_space = to_.name_space, .name = to_.pod, .subresource = "portforward"};
  forward_.emplace(
      fmt::format("{}{}?ports={}", prefix.substr(0, prefix.find_last_not_of('/') + 1), target_of(request, {}), to_.port), headers,
      random_);
  step_ = Step::forwarding;
}

void PodConnection::write() {
  if (written_ == output_.size()) {
    output_ = forward_ ? forward_->take_output() : tunnel_->take_output();
    written_ = 0;
  }
  const ConstBuf piece = bytes_of(output_).subspan(written_);
  if (!piece.empty() && !refused_) host_.net.write_some(op_, stream_, {&piece, 1});
}

void PodConnection::on_op(io::Op& op) {
  if (std::exchange(connect_op_, false) && !op.error) stream_ = op.stream();
  switch (step_) {
    case Step::token:
      return read_token();
    case Step::connecting:
      if (op.error) return tunnel_ ? close({.message = "no connection to the proxy"}) : lose(op.error);
      if (tunnel_ && !tunnel_->failure().empty()) return close({.message = std::string(tunnel_->failure())});
      step_ = tunnel_ ? Step::tunnelling : Step::securing;
      return;
    case Step::securing:
      return op.error ? lose(op.error) : begin_forwarding();
    case Step::tunnelling:
    case Step::forwarding:
      refused_ = static_cast<bool>(op.error);
      if (!refused_) written_ += op.value;
      return;
    case Step::closed:
      return close({});  // the stream of a connect that was given up
  }
}

void PodConnection::on_read(io::ReadOp& op) {
  const Slice data = std::move(op.data);
  if (step_ == Step::closed) return;
  if (step_ == Step::tunnelling) {
    if (op.error) return close({.message = "the proxy closed the connection"});
    tunnel_->feed(text_of(data.bytes()));
    if (!tunnel_->failure().empty()) return close({.message = std::string(tunnel_->failure())});
    if (tunnel_->done()) step_ = Step::securing;
    return;
  }
  if (op.error && op.error.code != io::Errc::eof) return lose(op.error);
  op.error ? forward_->end_of_input() : forward_->feed(text_of(data.bytes()));
  if (!forward_->end()) return;
  if (forward_->end()->status == 401 && config_.credentials != nullptr) config_.credentials->rejected();
  close(*forward_->end());
}

void PodConnection::lose(const io::Error& error) { close(failure_of(http::CallFailure{.reason = io::cause_of(error)}, false)); }

void PodConnection::close(Failure why) {
  if (std::exchange(step_, Step::closed) != Step::closed) end_ = std::move(why);
  if (stream_ != io::StreamId::none) host_.net.close(std::exchange(stream_, io::StreamId::none));
}

}  // namespace rq::kube
