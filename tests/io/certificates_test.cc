// Certificates that are renewed while a program runs, on real files and sockets.
#include "io/real/certificates.h"

#include <gtest/gtest.h>
#include <poll.h>
#include <stdlib.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "io/real/runtime.h"
#include "tests/io/identity.h"
#include "tests/io/port_world.h"

namespace rq::test {
namespace {

using io::Errc;

class CertificatesTest : public testing::Test {
 protected:
  CertificatesTest() {
    directory_ = (std::filesystem::temp_directory_path() / "rq_certificates_XXXXXX").string();
    RQ_CHECK(::mkdtemp(directory_.data()) != nullptr);
    RQ_CHECK(::pipe(log_) == 0);
    real::RuntimeOptions options;
    options.log.fd = log_[1];
    options.certificates_period_ns = kMillisecond;
    runtime_ = std::make_unique<real::Runtime>(options);
    WaitOp op;
    net().listen(op, "127.0.0.1:0");
    RQ_CHECK(run_until([&] { return !op.in_flight; }) && !op.error);
    listener_ = op.stream();
  }
  ~CertificatesTest() override {
    runtime_.reset();
    ::close(log_[0]);
    ::close(log_[1]);
    std::error_code ignored;
    std::filesystem::remove_all(directory_, ignored);
  }

  real::RealNet& net() { return runtime_->net(); }
  bool run_until(const std::function<bool()>& condition) {
    const Instant limit = runtime_->loop().now() + 60 * kSecond;
    while (!condition()) {
      if (runtime_->loop().now() >= limit) return false;
      runtime_->loop().step(shard_, limit);
    }
    return true;
  }
  std::string file(const std::string& name) const { return directory_ + "/" + name; }
  // In place of the old one at once, as tools that renew certificates do it.
  void write(const std::string& name, const std::string& text) {
    std::ofstream(file(name + ".new")) << text;
    std::filesystem::rename(file(name + ".new"), file(name));
  }
  void write(const Identity& identity) {
    write("key", identity.key);
    write("certificate", identity.certificate);
  }
  // Waits for one more line of this event.
  void wait_for_line(const std::string& event) {
    const auto line = [&] {
      const std::size_t at = lines_.find(event);
      return at != std::string::npos && lines_.find('\n', at) != std::string::npos;
    };
    while (!line()) {
      ASSERT_TRUE(run_until([&] {
        runtime_->log().flush();
        pollfd readable{log_[0], POLLIN, 0};
        return ::poll(&readable, 1, 0) == 1;
      })) << event;
      char buffer[4096];
      const ssize_t got = ::read(log_[0], buffer, sizeof buffer);
      ASSERT_GT(got, 0);
      lines_.append(buffer, static_cast<std::size_t>(got));
    }
    lines_.erase(0, lines_.find('\n', lines_.find(event)) + 1);
  }
  // Of a new connection: how both sides end, and who the server says it is.
  struct Outcome {
    Errc server, client;
    std::string name;
  };
  Outcome shake(const io::TlsClientOptions& options) {
    WaitOp accept, connect, server, client;
    const Instant deadline = runtime_->loop().now() + 60 * kSecond;
    net().accept(accept, listener_);
    net().connect(connect, net().local_address(listener_), deadline);
    EXPECT_TRUE(run_until([&] { return !accept.in_flight && !connect.in_flight; }));
    net().start_tls(server, accept.stream(), {}, io::ClientCertificate::as_configured, deadline);
    net().start_tls_client(client, connect.stream(), options, deadline);
    EXPECT_TRUE(run_until([&] { return !client.in_flight; }));
    const std::string name = net().info(connect.stream()).common_name;
    if (client.error) net().close(connect.stream());
    EXPECT_TRUE(run_until([&] { return !server.in_flight; }));
    net().close(connect.stream());
    net().close(accept.stream());
    return {server.error.code, client.error.code, name};
  }
  // Or which error its client has.
  std::string server_name() {
    const Outcome outcome = shake({.server_name = "127.0.0.1"});
    return outcome.client == Errc::ok ? outcome.name : io::errc_name(outcome.client);
  }
  std::string server_name(const Identity& trusted) {
    net().use_client_tls(std::move(*real::tls_client_context({.ca = {.text = trusted.certificate}})));
    return server_name();
  }
  real::TlsOptions options() const {
    return {.certificate = {.file = file("certificate")}, .private_key = {.file = file("key")}};
  }

  int log_[2];
  std::string lines_;
  std::string directory_;
  QuietShard shard_;
  std::unique_ptr<real::Runtime> runtime_;
  io::StreamId listener_{};
};

TEST_F(CertificatesTest, RenewedFilesCountForNewConnectionsAndBadOnesChangeNothing) {
  const Identity old = make_identity({.subject = {{"CN", "old"}}, .seconds_left = 1'000});
  const Identity renewed = make_identity({.subject = {{"CN", "renewed"}}, .seconds_left = 1'000'000});
  write(old);
  EXPECT_EQ(net().certificate_validity(), std::nullopt);
  ASSERT_TRUE(runtime_->certificates().serve(options()));
  const auto seconds_left = [&] { return (net().certificate_validity()->expires.ns - runtime_->loop().wall().ns) / kSecond; };
  EXPECT_NEAR(static_cast<double>(seconds_left()), 1'000, 60);
  EXPECT_EQ(server_name(old), "old");

  write("certificate", "-----BEGIN CERTIFICATE-----\nhalf of");
  wait_for_line("certificates_unusable");
  EXPECT_EQ(server_name(old), "old");
  write("certificate", renewed.certificate);  // of another key
  wait_for_line("certificates_unusable");
  EXPECT_EQ(server_name(old), "old");
  std::filesystem::remove(file("key"));
  wait_for_line("certificates_unusable");
  EXPECT_EQ(server_name(old), "old");
  EXPECT_NEAR(static_cast<double>(seconds_left()), 1'000, 60);

  write("key", renewed.key);
  wait_for_line("certificates_reloaded");
  EXPECT_EQ(server_name(renewed), "renewed");
  EXPECT_NEAR(static_cast<double>(seconds_left()), 1'000'000, 60);
  EXPECT_EQ(lines_.find("certificates_"), std::string::npos) << "each is said once: " << lines_;
}

TEST_F(CertificatesTest, WhomClientsBelieveIsReadAgainToo) {
  const Identity first = make_identity({.subject = {{"CN", "first"}}, .authority = true});
  const Identity second = make_identity({.subject = {{"CN", "second"}}, .authority = true});
  write(make_identity({.subject = {{"CN", "server"}}, .issuer = &second}));
  write("ca", first.certificate);
  ASSERT_TRUE(runtime_->certificates().serve(options()));
  ASSERT_TRUE(runtime_->certificates().trust({.ca = {.file = file("ca")}}));
  EXPECT_EQ(server_name(), "tls");
  write("ca", first.certificate + second.certificate);
  wait_for_line("certificates_reloaded");
  EXPECT_EQ(server_name(), "server");
  write("ca", "");
  wait_for_line("certificates_unusable");
  EXPECT_EQ(server_name(), "server");
}

TEST_F(CertificatesTest, ARenewedCaLetsItsClientsIn) {
  const Identity first = make_identity({.subject = {{"CN", "first"}}, .authority = true});
  const Identity second = make_identity({.subject = {{"CN", "second"}}, .authority = true});
  const Identity client = make_identity({.subject = {{"CN", "client"}}, .issuer = &second});
  write(make_identity({.subject = {{"CN", "server"}}, .issuer = &first}));
  write("ca", first.certificate);
  real::TlsOptions asking = options();
  asking.ca.file = file("ca");
  asking.client_certificates = real::ClientCertificates::require_verify;
  ASSERT_TRUE(runtime_->certificates().serve(asking));
  const io::TlsClientOptions shown{.server_name = "127.0.0.1",
                                   .roots = {.text = first.certificate},
                                   .certificate = {.text = client.certificate},
                                   .private_key = {.text = client.key}};
  EXPECT_EQ(shake(shown).server, Errc::tls);
  write("ca", first.certificate + second.certificate);
  wait_for_line("certificates_reloaded");
  EXPECT_EQ(shake(shown).server, Errc::ok);
}

TEST_F(CertificatesTest, TheStartNamesTheFileThatIsWrong) {
  write(make_identity({.subject = {{"CN", "server"}}}));
  write("key", make_identity({.subject = {{"CN", "other"}}}).key);
  const auto mismatch = runtime_->certificates().serve(options());
  ASSERT_FALSE(mismatch);
  EXPECT_TRUE(mismatch.error().starts_with(file("key") + ": ")) << mismatch.error();
  std::filesystem::remove(file("certificate"));
  const auto missing = runtime_->certificates().serve(options());
  ASSERT_FALSE(missing);
  EXPECT_EQ(missing.error(), file("certificate") + ": No such file or directory");
}

// An expired certificate of the chain keeps clients away as much as the server's own.
TEST(TlsContext, ExpiresWithTheFirstOfItsChain) {
  const Identity root = make_identity({.subject = {{"CN", "root"}}, .authority = true, .seconds_left = 1'000});
  const Identity leaf = make_identity({.subject = {{"CN", "leaf"}}, .issuer = &root, .seconds_left = 2'000});
  const auto expiry = [](const std::string& chain, const std::string& key) {
    const auto context = real::tls_server_context({.certificate = {.text = chain}, .private_key = {.text = key}});
    RQ_CHECK(context.has_value());
    return real::certificate_validity(**context)->expires.ns / kSecond;
  };
  EXPECT_NEAR(static_cast<double>(expiry(leaf.certificate, leaf.key) - expiry(leaf.certificate + root.certificate, leaf.key)),
              1'000, 5);
}

TEST(TlsContext, ProvesOnlyTheHostsThatAClientWouldAccept) {
  const Identity own = make_identity({.subject = {{"CN", "server"}}});
  const auto context = real::tls_server_context({.certificate = {.text = own.certificate}, .private_key = {.text = own.key}});
  ASSERT_TRUE(context);
  EXPECT_TRUE(real::certificate_proves(**context, "127.0.0.1"));
  for (const char* host : {"broker-0", "127.0.0.2", "::2", ""}) EXPECT_FALSE(real::certificate_proves(**context, host)) << host;
}

}  // namespace
}  // namespace rq::test
