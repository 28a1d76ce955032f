// How streams become TLS: at once for a server, and for a client that trusts whom everybody here trusts and shows nothing. What
// another client needs is read and made by a worker first, while its deadline already runs.
//
// Workers compute each step of a handshake. In a storm of connections the begun handshakes go first, and then the newest one.
// Clients give up after a time, go-nsq after 1 s, so in the order of arrival every answer would come too late.
// The process's own dials never wait, because its clients are served only once those are through.
#include <poll.h>

#include <iterator>
#include <utility>

#include "io/real/net.h"
#include "io/real/tls_context.h"

namespace rq::real {
namespace {

constexpr io::Error kUnusable{io::Errc::tls, 0, "tls"};
constexpr std::size_t kHandshakeJobsMax = 16;  // New handshakes then wait here, where they can be overtaken and dropped.

bool has_hung_up(int fd) {
  pollfd question{fd, POLLRDHUP, 0};
  return ::poll(&question, 1, 0) > 0;
}

bool is_common(const io::TlsClientOptions& options) {
  return options.verify && options.roots.empty() && options.certificate.empty();
}

}  // namespace

struct RealNet::ClientPreparation final : Job {
  ClientPreparation(RealNet& net_, io::StreamId stream_, const io::TlsClientOptions& options_, TlsContext common_)
      : net(net_), stream(stream_), options(options_), common(std::move(common_)) {}
  void execute() noexcept override {
    for (io::Pem* pem : {&options.roots, &options.certificate, &options.private_key}) {
      if ((error = read_pem(*pem))) return;
    }
    if (common == nullptr) common = tls_client_context().value_or(nullptr);
    if (common != nullptr) context = is_common(options) ? share(*common) : tls_client_context(options, *common).value_or(nullptr);
    if (context != nullptr) return;
    const bool roots_usable = common != nullptr && tls_client_context({.roots = options.roots}, *common).has_value();
    error = {io::Errc::tls, 0,
             roots_usable ? "tls: the client certificate or its key is unusable, or they do not belong together"
                          : "tls: the CA certificate is unusable"};
  }
  void finish() override {
    net.finish_preparation(*this);
    delete this;
  }

  RealNet& net;
  const io::StreamId stream;
  io::TlsClientOptions options;
  TlsContext common, context;
  io::Error error{};
};

struct RealNet::HandshakeJob final : Job {
  HandshakeJob(RealNet& net_, io::StreamId stream_, std::unique_ptr<TlsMachine> machine_)
      : net(net_), stream(stream_), machine(std::move(machine_)) {
    lane = Lane::handshake;
  }
  void execute() noexcept override { machine->handshake(); }
  void finish() override {
    net.finish_handshake_job(*this);
    delete this;
  }

  RealNet& net;
  const io::StreamId stream;
  std::unique_ptr<TlsMachine> machine;
};

std::optional<io::Validity> RealNet::certificate_validity() const {
  return tls_server_ == nullptr ? std::nullopt : real::certificate_validity(*tls_server_);
}

bool RealNet::certificate_proves(std::string_view host) const {
  return tls_server_ != nullptr && real::certificate_proves(*tls_server_, std::string(host));
}

void RealNet::start_tls(io::Op& op, io::StreamId id, std::span<const ConstBuf> leftover, io::ClientCertificate asked,
                        Instant deadline) {
  io::submit(op);
  Slot* slot = find_stream(id);
  if (slot == nullptr) return stale(op, "tls");
  if (tls_server_ == nullptr || pool_ == nullptr) return turn_.complete(op, kUnusable);
  expect_handshake(*slot, op, deadline);
  auto machine = std::make_unique<TlsMachine>(*tls_server_);
  if (asked == io::ClientCertificate::not_asked) machine->ask_for_no_certificate();
  for (const ConstBuf piece : leftover) machine->feed(piece);
  begin_handshake(*slot, std::move(machine));
}

void RealNet::start_tls_client(io::Op& op, io::StreamId id, const io::TlsClientOptions& options, Instant deadline) {
  io::submit(op);
  Slot* slot = find_stream(id);
  if (slot == nullptr) return stale(op, "tls");
  if (pool_ == nullptr) return turn_.complete(op, kUnusable);
  expect_handshake(*slot, op, deadline);
  if (tls_client_ != nullptr && is_common(options))
    return begin_handshake(*slot, std::make_unique<TlsMachine>(*tls_client_, &options.server_name));
  pool_->submit(*new ClientPreparation(*this, id, options, tls_client_ == nullptr ? nullptr : share(*tls_client_)));
}

void RealNet::finish_preparation(ClientPreparation& preparation) {
  if (tls_client_ == nullptr) tls_client_ = std::move(preparation.common);
  Slot* slot = find_handshake(preparation.stream);
  if (slot == nullptr) return;
  if (preparation.error) return handshake_done(slot->endpoint, preparation.error, nullptr);
  begin_handshake(*slot, std::make_unique<TlsMachine>(*preparation.context, &preparation.options.server_name));
}

void RealNet::expect_handshake(Slot& slot, io::Op& op, Instant deadline) {
  RQ_CHECK(slot.read == nullptr && slot.write == nullptr && slot.handshake == nullptr);
  slot.handshake = &op;
  slot.deadline = deadline;
  handshaking_.emplace(deadline, id_of(slot));
}

// The machine keeps its context for as long as it needs it.
void RealNet::begin_handshake(Slot& slot, std::unique_ptr<TlsMachine> machine) {
  order(slot, {Call::Kind::handshake, nullptr, nullptr, std::move(machine)});
}

RealNet::Slot* RealNet::find_handshake(io::StreamId id) {
  Slot* slot = find_stream(id);
  return slot != nullptr && slot->handshake != nullptr ? slot : nullptr;
}

void RealNet::compute_handshake(Endpoint& endpoint, std::unique_ptr<TlsMachine> machine) {
  const Slot& slot = slot_of(endpoint);
  if (slot.handshake == nullptr) return;
  const bool goes_first = machine->begun() || !machine->is_server();
  if (handshake_jobs_ < kHandshakeJobsMax || goes_first) return start_handshake_job(id_of(slot), std::move(machine));
  handshake_work_.emplace(Handshake{slot.deadline, id_of(slot)}, std::move(machine));
}

void RealNet::start_handshake_job(io::StreamId id, std::unique_ptr<TlsMachine> machine) {
  ++handshake_jobs_;
  pool_->submit(*new HandshakeJob(*this, id, std::move(machine)));
}

void RealNet::finish_handshake_job(HandshakeJob& job) {
  if (Slot* slot = find_handshake(job.stream)) order(*slot, {Call::Kind::handshake, nullptr, nullptr, std::move(job.machine)});
  --handshake_jobs_;
  while (handshake_jobs_ < kHandshakeJobsMax && !handshake_work_.empty()) {
    auto next = handshake_work_.extract(std::prev(handshake_work_.end()));
    Slot& slot = *find(next.key().second);
    if (has_hung_up(slot.fd)) {
      handshake_done(slot.endpoint, {io::Errc::eof, 0, "tls"}, nullptr);
    } else {
      start_handshake_job(id_of(slot), std::move(next.mapped()));
    }
  }
}

}  // namespace rq::real
