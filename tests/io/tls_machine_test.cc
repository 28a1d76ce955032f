// TLS over memory, both ends of it: what is read does not depend on how the records were cut.
#include <gtest/gtest.h>
#include <malloc.h>
#include <openssl/pem.h>
#include <source_dir.h>
#include <stdlib.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>

#include "core/base/check.h"
#include "core/base/random.h"
#include "io/real/tls.h"
#include "io/real/tls_context.h"
#include "tests/io/identity.h"

namespace rq::test {
namespace {

class TlsMachines : public testing::Test {
 protected:
  TlsMachines() {
    directory_ = (std::filesystem::temp_directory_path() / "rq_tls_XXXXXX").string();
    RQ_CHECK(::mkdtemp(directory_.data()) != nullptr);
    const std::string command = RQ_SOURCE_DIR "/scripts/dev-certs " + directory_ + " >/dev/null 2>&1";
    RQ_CHECK(std::system(command.c_str()) == 0);
    ::setenv("SSL_CERT_FILE", (directory_ + "/ca.pem").c_str(), 1);  // what clients trust
    real::TlsOptions options;
    options.certificate.file = directory_ + "/node-1.pem";
    options.private_key.file = directory_ + "/node-1.key";
    server_context_ = std::move(*real::tls_server_context(options));
    client_context_ = std::move(*real::tls_client_context());
    connect();
  }
  ~TlsMachines() override {
    ::unsetenv("SSL_CERT_FILE");
    std::error_code ignored;
    std::filesystem::remove_all(directory_, ignored);
  }

  // Anew, with a client that shows nothing yet.
  void serve_with(real::ClientCertificates asked, const std::string& client_ca_file = "") {
    real::TlsOptions options;
    options.certificate.file = directory_ + "/node-1.pem";
    options.private_key.file = directory_ + "/node-1.key";
    options.client_certificates = asked;
    options.ca.file = client_ca_file;
    server_context_ = std::move(*real::tls_server_context(options));
    client_context_ = std::move(*real::tls_client_context());
  }
  static void show(SSL_CTX& context, const Identity& identity) {
    const auto reading = [](const std::string& text) { return BIO_new_mem_buf(text.data(), static_cast<int>(text.size())); };
    BIO* const certificate = reading(identity.certificate);
    BIO* const key = reading(identity.key);
    X509* const own = PEM_read_bio_X509(certificate, nullptr, nullptr, nullptr);
    EVP_PKEY* const own_key = PEM_read_bio_PrivateKey(key, nullptr, nullptr, nullptr);
    EXPECT_EQ(SSL_CTX_use_certificate(&context, own), 1);
    EXPECT_EQ(SSL_CTX_use_PrivateKey(&context, own_key), 1);
    X509_free(own);
    EVP_PKEY_free(own_key);
    BIO_free_all(certificate);
    BIO_free_all(key);
  }
  void connect() {
    const std::string name = "127.0.0.1";
    server_ = std::make_unique<real::TlsMachine>(*server_context_);
    client_ = std::make_unique<real::TlsMachine>(*client_context_, &name);
  }

  static void move(real::TlsMachine& from, real::TlsMachine& to) {
    const std::size_t bytes = from.pending().size();
    to.feed(from.pending());
    if (bytes > 0) from.sent(bytes);
  }
  // True when both ends have what they asked for.
  bool shakes() {
    using Result = real::TlsMachine::Result;
    for (int i = 0; i < 10 && !(server_->established() && client_->established()); ++i) {
      if (!client_->established() && client_->handshake() == Result::failed) return false;
      move(*client_, *server_);
      if (!server_->established() && server_->handshake() == Result::failed) return false;
      move(*server_, *client_);
    }
    return server_->established() && client_->established();
  }
  void shake_hands() { ASSERT_TRUE(shakes()); }
  std::string write(const std::string& name, const std::string& text) {
    std::ofstream(directory_ + "/" + name) << text;
    return directory_ + "/" + name;
  }
  // Everything that can be read now; the last result.
  real::TlsMachine::Result read_all(std::string& into, std::size_t room) {
    std::string buffer(room, '\0');
    for (;;) {
      std::size_t got = 0;
      const auto result = server_->read(MutBuf(reinterpret_cast<std::byte*>(buffer.data()), room), got);
      if (result != real::TlsMachine::Result::done) return result;
      into.append(buffer, 0, got);
    }
  }

  std::string directory_;
  real::TlsContext server_context_, client_context_;
  std::unique_ptr<real::TlsMachine> server_, client_;
};

TEST_F(TlsMachines, AnIdleConnectionGivesBackTheBufferOfALargeWrite) {
  shake_hands();
  const auto heap_bytes = [] { return ::mallinfo2().uordblks + ::mallinfo2().hblkhd; };
  const std::string record(16 << 10, 'x');
  const std::size_t before = heap_bytes();
  for (int i = 0; i < 16; ++i) ASSERT_TRUE(server_->write(bytes_of(record)));
  server_->sent(server_->pending().size());
  EXPECT_LT(heap_bytes(), before + 2 * record.size());  // OpenSSL keeps room for one record.
}

TEST_F(TlsMachines, RecordsCutAnywhereAreReadWholeAndNothingIsAskedForInVain) {
  shake_hands();
  Random random(1);
  std::string sent, received;
  for (int round = 0; round < 300; ++round) {
    for (std::uint64_t records = random.between(1, 4); records > 0; --records) {
      const std::string plain(random.between(1, 20'000), static_cast<char>('a' + round % 26));
      ASSERT_TRUE(client_->write(bytes_of(plain)));
      sent += plain;
    }
    for (ConstBuf rest = client_->pending(); !rest.empty();) {
      const std::size_t part = std::min<std::size_t>(rest.size(), random.between(1, 30'000));
      server_->feed(rest.first(part));
      EXPECT_TRUE(server_->may_read());
      rest = rest.subspan(part);
      ASSERT_EQ(read_all(received, random.between(1, 70'000)), real::TlsMachine::Result::need_input);
      EXPECT_FALSE(server_->may_read());
    }
    client_->sent(client_->pending().size());
    ASSERT_EQ(received, sent);
  }
}

// As a directory service writes it: the first common names are those of folders.
TEST_F(TlsMachines, TheCommonNameOfAClientIsTheLastOfItsSubject) {
  const auto name_of = [&](const std::vector<std::pair<std::string, std::string>>& subject) {
    serve_with(real::ClientCertificates::require);
    const Identity client = make_identity({.subject = subject});
    show(*client_context_, client);
    connect();
    shake_hands();
    return server_->common_name();
  };
  EXPECT_EQ(name_of({{"DC", "com"}, {"DC", "example"}, {"CN", "Users"}, {"CN", "John Doe"}}), "John Doe");
  EXPECT_EQ(name_of({{"CN", "John Doe"}, {"O", "Example"}}), "John Doe");
  EXPECT_EQ(name_of({{"O", "Example"}}), "");
}

// Whoever trusts a department's CA need not trust the company's.
TEST_F(TlsMachines, ACaFileMayHoldAnIntermediateAlone) {
  const Identity root = make_identity({.subject = {{"CN", "root"}}, .authority = true});
  const Identity intermediate = make_identity({.subject = {{"CN", "intermediate"}}, .issuer = &root, .authority = true});
  const Identity sibling = make_identity({.subject = {{"CN", "sibling"}}, .issuer = &root, .authority = true});
  const std::string ca_file = write("intermediate.pem", intermediate.certificate);
  for (const Identity* issuer : {&intermediate, &sibling}) {
    const Identity leaf = make_identity({.subject = {{"CN", "leaf"}}, .issuer = issuer});
    const bool trusted = issuer == &intermediate;
    serve_with(real::ClientCertificates::require_verify, ca_file);
    show(*client_context_, leaf);
    connect();
    EXPECT_EQ(shakes(), trusted) << "as a client";

    real::TlsOptions options;
    options.certificate.file = write("leaf.pem", leaf.certificate);
    options.private_key.file = write("leaf.key", leaf.key);
    server_context_ = std::move(*real::tls_server_context(options));
    client_context_ = std::move(*real::tls_client_context({.ca = {.file = ca_file}}));
    connect();
    EXPECT_EQ(shakes(), trusted) << "as a server";
  }
}

TEST_F(TlsMachines, AServerOfAPrivateCaIsTrustedWithItsFileAlone) {
  ::setenv("SSL_CERT_FILE", "/dev/null", 1);
  const auto trusts = [&](real::TlsContext context) {
    client_context_ = std::move(context);
    connect();
    return shakes();
  };
  EXPECT_FALSE(trusts(std::move(*real::tls_client_context())));
  EXPECT_TRUE(trusts(std::move(*real::tls_client_context({.ca = {.file = directory_ + "/ca.pem"}}))));
  const auto missing = real::tls_client_context({.ca = {.file = directory_ + "/none.pem"}});
  ASSERT_FALSE(missing);
  EXPECT_NE(missing.error().find("none.pem"), std::string::npos);
}

TEST_F(TlsMachines, TheEndBehindARecordIsReadAfterIt) {
  shake_hands();
  ASSERT_TRUE(client_->write(bytes_of(std::string_view("last"))));
  client_->end();
  move(*client_, *server_);
  std::string received;
  EXPECT_EQ(read_all(received, 100), real::TlsMachine::Result::ended);
  EXPECT_EQ(received, "last");
  EXPECT_TRUE(server_->may_read()) << "the end can be read again";
  EXPECT_EQ(read_all(received, 100), real::TlsMachine::Result::ended);
}

TEST_F(TlsMachines, ADamagedRecordFailsBehindTheOneBeforeIt) {
  shake_hands();
  ASSERT_TRUE(client_->write(bytes_of(std::string_view("good"))));
  move(*client_, *server_);
  ASSERT_TRUE(client_->write(bytes_of(std::string_view("damaged"))));
  std::string damaged(text_of(client_->pending()));
  damaged.back() = static_cast<char>(damaged.back() ^ 1);
  server_->feed(bytes_of(damaged));
  std::string received;
  EXPECT_EQ(read_all(received, 100), real::TlsMachine::Result::failed);
  EXPECT_EQ(received, "good");
}

}  // namespace
}  // namespace rq::test
