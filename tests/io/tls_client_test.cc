// Streams that become TLS as a client, against a server that asks for a certificate: on the loop and on threads.
#include <gtest/gtest.h>
#include <stdlib.h>

#include <filesystem>
#include <fstream>
#include <future>

#include "io/real/runtime.h"
#include "tests/io/identity.h"
#include "tests/io/port_world.h"

namespace rq::test {
namespace {

using io::Errc;

class TlsClients : public testing::TestWithParam<unsigned> {
 protected:
  TlsClients() {
    directory_ = (std::filesystem::temp_directory_path() / "rq_tls_client_XXXXXX").string();
    RQ_CHECK(::mkdtemp(directory_.data()) != nullptr);
    real::RuntimeOptions options;
    options.log.fd = 2;
    options.net.threads = GetParam();
    runtime_ = std::make_unique<real::Runtime>(options);
    real::TlsOptions tls;
    tls.certificate.text = server_.certificate;
    tls.private_key.text = server_.key;
    tls.ca.text = authority_.certificate;
    tls.client_certificates = real::ClientCertificates::require_verify;
    net().use_tls(std::move(*real::tls_server_context(tls)));
    WaitOp op;
    net().listen(op, "127.0.0.1:0");
    RQ_CHECK(run_until([&] { return !op.in_flight; }) && !op.error);
    listener_ = op.stream();
  }
  ~TlsClients() override {
    runtime_.reset();
    std::error_code ignored;
    std::filesystem::remove_all(directory_, ignored);
  }

  real::RealNet& net() { return runtime_->net(); }
  Instant in_seconds(std::int64_t seconds) { return runtime_->loop().now() + seconds * kSecond; }
  bool run_until(const std::function<bool()>& condition) {
    const Instant limit = in_seconds(60);
    while (!condition()) {
      if (runtime_->loop().now() >= limit) return false;
      runtime_->loop().step(shard_, limit);
    }
    return true;
  }
  std::string write(const std::string& name, const std::string& text) {
    std::ofstream(directory_ + "/" + name) << text;
    return directory_ + "/" + name;
  }
  void connect(WaitOp& accept, WaitOp& connecting) {
    net().accept(accept, listener_);
    net().connect(connecting, net().local_address(listener_), in_seconds(60));
    ASSERT_TRUE(run_until([&] { return !accept.in_flight && !connecting.in_flight; }));
    ASSERT_FALSE(accept.error || connecting.error);
  }
  // What the server's and the client's side of a new connection end with, and whom the server saw.
  struct Outcome {
    Errc server, client;
    std::string name;
  };
  Outcome shake(const io::TlsClientOptions& options) {
    WaitOp accept, connecting, server, client;
    connect(accept, connecting);
    net().start_tls(server, accept.stream(), {}, io::ClientCertificate::as_configured, in_seconds(60));
    net().start_tls_client(client, connecting.stream(), options, in_seconds(60));
    EXPECT_TRUE(run_until([&] { return !client.in_flight; }));
    if (client.error) net().close(connecting.stream());
    EXPECT_TRUE(run_until([&] { return !server.in_flight; }));
    const std::string name = net().info(accept.stream()).common_name;
    net().close(connecting.stream());
    net().close(accept.stream());
    return {server.error.code, client.error.code, name};
  }
  io::TlsClientOptions good() const {
    io::TlsClientOptions options{.server_name = "127.0.0.1"};
    options.roots.text = authority_.certificate;
    options.certificate.text = client_.certificate;
    options.private_key.text = client_.key;
    return options;
  }

  const Identity authority_ = make_identity({.subject = {{"CN", "authority"}}, .authority = true});
  const Identity server_ = make_identity({.subject = {{"CN", "server"}}, .issuer = &authority_});
  const Identity client_ = make_identity({.subject = {{"CN", "client"}}, .issuer = &authority_});
  std::string directory_;
  QuietShard shard_;
  ChunkPool chunks_;
  std::unique_ptr<real::Runtime> runtime_;
  io::StreamId listener_{};
};
INSTANTIATE_TEST_SUITE_P(IoThreads, TlsClients, testing::Values(0, 2), testing::PrintToStringParamName());

TEST_P(TlsClients, ShowTheCertificateOfTheirOptions) {
  const Outcome shown = shake(good());
  EXPECT_EQ(shown.client, Errc::ok);
  EXPECT_EQ(shown.server, Errc::ok);
  EXPECT_EQ(shown.name, "client");

  io::TlsClientOptions none = good();
  none.certificate = none.private_key = {};
  EXPECT_EQ(shake(none).server, Errc::tls);
}

TEST_P(TlsClients, ReadFilesForEachConnection) {
  io::TlsClientOptions options{.server_name = "127.0.0.1"};
  options.roots.file = write("ca.pem", authority_.certificate);
  options.certificate.file = write("client.pem", client_.certificate);
  options.private_key.file = write("client.key", client_.key);
  EXPECT_EQ(shake(options).name, "client");
  const Identity renewed = make_identity({.subject = {{"CN", "renewed"}}, .issuer = &authority_});
  write("client.pem", renewed.certificate);
  EXPECT_EQ(shake(options).client, Errc::tls) << "a certificate of another key";
  write("client.key", renewed.key);
  EXPECT_EQ(shake(options).name, "renewed");
  options.certificate.file = directory_ + "/none.pem";
  EXPECT_EQ(shake(options).client, Errc::not_found);
}

TEST_P(TlsClients, BelieveTheirRootsAlone) {
  const Identity stranger = make_identity({.subject = {{"CN", "stranger"}}, .authority = true});
  io::TlsClientOptions options = good();
  options.roots.text = stranger.certificate;
  EXPECT_EQ(shake(options).client, Errc::tls);
  options.roots.text = "no certificate";
  EXPECT_EQ(shake(options).client, Errc::tls);
  options = good();
  options.server_name = "localhost";  // the certificate is one of 127.0.0.1
  EXPECT_EQ(shake(options).client, Errc::tls);
  options.verify = false;
  EXPECT_EQ(shake(options).name, "client");
  options.roots = {};
  EXPECT_EQ(shake(options).name, "client");
}

TEST_P(TlsClients, WithoutRootsOfTheirOwnBelieveWhomEverybodyHereDoes) {
  io::TlsClientOptions options = good();
  options.roots = {};
  EXPECT_EQ(shake(options).client, Errc::tls);
  net().use_client_tls(std::move(*real::tls_client_context({.ca = {.text = authority_.certificate}})));
  EXPECT_EQ(shake(options).name, "client");
}

// While a worker still reads their certificates, too.
TEST_P(TlsClients, EndWithTheirStreamOrAtTheirDeadline) {
  WaitOp accepts[2], connects[2], closed, late;
  for (int i = 0; i < 2; ++i) connect(accepts[i], connects[i]);
  net().start_tls_client(closed, connects[0].stream(), good(), in_seconds(60));
  net().start_tls_client(late, connects[1].stream(), good(), in_seconds(0));  // the server never begins
  net().close(connects[0].stream());
  ASSERT_TRUE(run_until([&] { return !closed.in_flight && !late.in_flight; }));
  EXPECT_EQ(closed.error.code, Errc::cancelled);
  EXPECT_EQ(late.error.code, Errc::timed_out);
  net().close(connects[1].stream());
  EXPECT_EQ(shake(good()).name, "client");
  EXPECT_EQ(closed.deliveries + late.deliveries, 2);
}

struct BlockedHandshakeWorker final : real::Job {
  explicit BlockedHandshakeWorker(std::future<void> until) : released(std::move(until)) { lane = real::Lane::handshake; }
  void execute() noexcept override { released.wait(); }
  void finish() override { delete this; }
  std::future<void> released;
};

TEST_P(TlsClients, HandshakesThatWaitForAWorkerCanBeClosedTimeOutOrGoOn) {
  struct Pair {
    WaitOp accept, connecting, server, client;
  };
  std::promise<void> release;
  runtime_->pool().submit(*new BlockedHandshakeWorker(release.get_future()));
  std::deque<Pair> pairs(45);
  for (std::size_t i = 0; i < pairs.size(); ++i) {
    connect(pairs[i].accept, pairs[i].connecting);
    net().start_tls(pairs[i].server, pairs[i].accept.stream(), {}, io::ClientCertificate::as_configured, in_seconds(60));
    net().start_tls_client(pairs[i].client, pairs[i].connecting.stream(), good(), in_seconds(i % 3 == 0 ? 1 : 60));
  }
  EXPECT_TRUE(run_until([&] { return !pairs[42].client.in_flight; }));
  for (std::size_t i = 0; i < pairs.size(); ++i) {
    EXPECT_TRUE(pairs[i].server.in_flight) << "the loop has computed a handshake";
    if (i % 3 != 2) net().close(pairs[i].connecting.stream());
  }
  release.set_value();
  for (std::size_t i = 0; i < pairs.size(); ++i) {
    EXPECT_TRUE(run_until([&] { return !pairs[i].client.in_flight && !pairs[i].server.in_flight; }));
    EXPECT_EQ(pairs[i].client.error.code, i % 3 == 0 ? Errc::timed_out : i % 3 == 1 ? Errc::cancelled : Errc::ok) << i;
    EXPECT_EQ(pairs[i].server.error.code, i % 3 == 2 ? Errc::ok : Errc::eof) << i;
  }
}

// The second blocked job holds up every handshake that is still queued in the net by then.
TEST_P(TlsClients, ADialGoesBeforeTheClientsThatWait) {
  const auto run_for_a_second = [&] {
    const Instant later = in_seconds(1);
    while (runtime_->loop().now() < later) runtime_->loop().step(shard_, later);
  };
  std::promise<void> first, second;
  runtime_->pool().submit(*new BlockedHandshakeWorker(first.get_future()));
  std::deque<WaitOp> servers(40);
  for (WaitOp& server : servers) {
    WaitOp accept, connecting;
    connect(accept, connecting);
    const ConstBuf hello = bytes_of("this is no hello");
    net().start_tls(server, accept.stream(), {&hello, 1}, io::ClientCertificate::as_configured, in_seconds(60));
  }
  run_for_a_second();
  WaitOp accept, connecting, dial;
  connect(accept, connecting);
  net().start_tls_client(dial, connecting.stream(), {.server_name = "127.0.0.1"}, in_seconds(60));
  run_for_a_second();
  runtime_->pool().submit(*new BlockedHandshakeWorker(second.get_future()));
  first.set_value();

  WaitRead hello;
  net().read_some(hello, accept.stream(), chunks_);
  EXPECT_TRUE(run_until([&] { return !hello.in_flight; }));
  EXPECT_FALSE(hello.error);
  EXPECT_TRUE(std::ranges::any_of(servers, &io::Op::in_flight));

  second.set_value();
  net().close(connecting.stream());
  EXPECT_TRUE(
      run_until([&] { return !dial.in_flight && !hello.in_flight && std::ranges::none_of(servers, &io::Op::in_flight); }));
}

// The worker would answer these bytes with the error `tls`.
TEST_P(TlsClients, NoHandshakeIsBegunForAClientThatLeftWhileItWaited) {
  std::promise<void> release;
  runtime_->pool().submit(*new BlockedHandshakeWorker(release.get_future()));
  std::deque<WaitOp> servers(40);
  for (WaitOp& server : servers) {
    WaitOp accept, connecting;
    connect(accept, connecting);
    net().close(connecting.stream());
    const ConstBuf hello = bytes_of("this is no hello");
    net().start_tls(server, accept.stream(), {&hello, 1}, io::ClientCertificate::as_configured, in_seconds(60));
  }
  const Instant later = in_seconds(1);
  while (runtime_->loop().now() < later) runtime_->loop().step(shard_, later);
  release.set_value();
  EXPECT_TRUE(run_until([&] { return std::ranges::none_of(servers, &io::Op::in_flight); }));
  EXPECT_GT(std::ranges::count_if(servers, [](const WaitOp& op) { return op.error.code == Errc::eof; }), 0);
}

}  // namespace
}  // namespace rq::test
