#include "io/real/tls_context.h"

#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <initializer_list>
#include <limits>

#include "io/real/errors.h"

namespace rq::real {
namespace {

struct FreeBio {
  void operator()(BIO* bio) const { BIO_free_all(bio); }
};
using BioPtr = std::unique_ptr<BIO, FreeBio>;

BioPtr reading(const io::Pem& pem) { return BioPtr(BIO_new_mem_buf(pem.text.data(), static_cast<int>(pem.text.size()))); }

std::string openssl_error() {
  const unsigned long code = ERR_peek_last_error();
  const char* reason = code == 0 ? nullptr : ERR_reason_error_string(code);
  ERR_clear_error();
  return reason == nullptr ? "not usable" : reason;
}

std::unexpected<std::string> failure(const io::Pem& pem, const std::string& why) {
  return std::unexpected((pem.file.empty() ? "PEM text" : pem.file) + ": " + why);
}
std::unexpected<std::string> failure(const io::Pem& pem) { return failure(pem, openssl_error()); }

// A key with a passphrase is an error, not a question on the terminal.
int no_passphrase(char*, int, int, void*) { return 0; }
int any_certificate(int, X509_STORE_CTX*) { return 1; }

// Of a text from which certificates were read until there was none: nothing in it was broken.
bool at_end() {
  if (ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE) return false;
  ERR_clear_error();
  return true;
}

bool use_chain(SSL_CTX& context, const io::Pem& pem) {
  const BioPtr text = reading(pem);
  X509* own = PEM_read_bio_X509(text.get(), nullptr, no_passphrase, nullptr);
  if (own == nullptr) return false;
  const bool used = SSL_CTX_use_certificate(&context, own) == 1;
  X509_free(own);
  if (!used) return false;
  while (X509* issuer = PEM_read_bio_X509(text.get(), nullptr, no_passphrase, nullptr)) {
    const bool added = SSL_CTX_add0_chain_cert(&context, issuer) == 1;
    if (!added) X509_free(issuer);
    if (!added) return false;
  }
  return at_end();
}

bool use_key(SSL_CTX& context, const io::Pem& pem) {
  EVP_PKEY* key = PEM_read_bio_PrivateKey(reading(pem).get(), nullptr, no_passphrase, nullptr);
  if (key == nullptr) return false;
  const bool used = SSL_CTX_use_PrivateKey(&context, key) == 1 && SSL_CTX_check_private_key(&context) == 1;
  EVP_PKEY_free(key);
  return used;
}

// With `named`, peers are told that these are asked for. False without a single certificate.
bool trust(SSL_CTX& context, const io::Pem& pem, bool named) {
  const BioPtr text = reading(pem);
  std::size_t count = 0;
  while (X509* signer = PEM_read_bio_X509_AUX(text.get(), nullptr, no_passphrase, nullptr)) {
    const bool added = X509_STORE_add_cert(SSL_CTX_get_cert_store(&context), signer) == 1 &&
                       (!named || SSL_CTX_add_client_CA(&context, signer) == 1);
    X509_free(signer);
    if (!added) return false;
    ++count;
  }
  return count > 0 && at_end();
}

void ask_for_certificates(SSL_CTX& context, ClientCertificates asked) {
  constexpr int kNeeded = SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
  switch (asked) {
    case ClientCertificates::none:
      return;
    case ClientCertificates::request:
      return SSL_CTX_set_verify(&context, SSL_VERIFY_PEER, any_certificate);
    case ClientCertificates::require:
      return SSL_CTX_set_verify(&context, kNeeded, any_certificate);
    case ClientCertificates::require_verify:
      return SSL_CTX_set_verify(&context, kNeeded, nullptr);
  }
}

TlsContext common_context(const SSL_METHOD* method) {
  TlsContext context(SSL_CTX_new(method));
  if (context == nullptr) return context;
  SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION);
  SSL_CTX_set_mode(context.get(), SSL_MODE_RELEASE_BUFFERS | SSL_MODE_AUTO_RETRY);
  SSL_CTX_set_options(context.get(), SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION | SSL_OP_IGNORE_UNEXPECTED_EOF);
  SSL_CTX_set_session_cache_mode(context.get(), SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context.get(), 0);
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context.get()), X509_V_FLAG_PARTIAL_CHAIN);
  return context;
}

// What this side shows, once it was read.
std::expected<void, std::string> show(SSL_CTX& context, const io::Pem& certificate, const io::Pem& private_key) {
  if (!use_chain(context, certificate)) return failure(certificate);
  if (!use_key(context, private_key)) return failure(private_key);
  return {};
}

std::expected<void, std::string> read_all(std::initializer_list<io::Pem*> all) {
  for (io::Pem* pem : all) {
    if (const io::Error error = read_pem(*pem)) return failure(*pem, std::strerror(error.os));
  }
  return {};
}

std::int64_t seconds_of(const ASN1_TIME* time) {
  int days = 0, seconds = 0;
  const std::unique_ptr<ASN1_TIME, decltype(&ASN1_TIME_free)> epoch(ASN1_TIME_set(nullptr, 0), &ASN1_TIME_free);
  if (ASN1_TIME_diff(&days, &seconds, epoch.get(), time) != 1) return 0;
  return std::int64_t{days} * 86'400 + seconds;
}

}  // namespace

TlsContext share(SSL_CTX& context) {
  SSL_CTX_up_ref(&context);
  return TlsContext(&context);
}

io::Error read_pem(io::Pem& pem) {
  if (pem.file.empty() || !pem.text.empty()) return {};
  const int fd = ::open(pem.file.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (fd < 0) return error_from(errno, "open");
  std::string text;
  char buffer[16 * 1024];
  ssize_t got = 0;
  while ((got = ::read(fd, buffer, sizeof buffer)) > 0 && text.size() <= kPemBytesMax) {
    text.append(buffer, static_cast<std::size_t>(got));
  }
  const int os = got < 0 ? errno : text.size() > kPemBytesMax ? EFBIG : 0;
  ::close(fd);
  if (os != 0) return error_from(os, "read");
  pem.text = std::move(text);
  return {};
}

std::expected<TlsContext, std::string> tls_server_context(TlsOptions options) {
  ERR_clear_error();
  if (auto read = read_all({&options.certificate, &options.private_key, &options.ca}); !read)
    return std::unexpected(read.error());
  TlsContext context = common_context(TLS_server_method());
  if (context == nullptr) return std::unexpected("OpenSSL: " + openssl_error());
  if (options.tls1_3_only) SSL_CTX_set_min_proto_version(context.get(), TLS1_3_VERSION);
  if (auto shown = show(*context, options.certificate, options.private_key); !shown) return std::unexpected(shown.error());
  ask_for_certificates(*context, options.client_certificates);
  const bool verifies = options.client_certificates == ClientCertificates::require_verify;
  if (verifies && !trust(*context, options.ca, true)) return failure(options.ca);
  return context;
}

std::expected<TlsContext, std::string> tls_client_context(TlsOptions options) {
  ERR_clear_error();
  if (auto read = read_all({&options.ca}); !read) return std::unexpected(read.error());
  TlsContext context = common_context(TLS_client_method());
  if (context == nullptr || SSL_CTX_set_default_verify_paths(context.get()) != 1)
    return std::unexpected("OpenSSL: " + openssl_error());
  if (options.tls1_3_only) SSL_CTX_set_min_proto_version(context.get(), TLS1_3_VERSION);
  SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
  if (!options.ca.empty() && !trust(*context, options.ca, false)) return failure(options.ca);
  return context;
}

std::expected<TlsContext, std::string> tls_client_context(io::TlsClientOptions options, SSL_CTX& common) {
  ERR_clear_error();
  if (auto read = read_all({&options.roots, &options.certificate, &options.private_key}); !read)
    return std::unexpected(read.error());
  TlsContext context = common_context(TLS_client_method());
  if (context == nullptr) return std::unexpected("OpenSSL: " + openssl_error());
  SSL_CTX_set_min_proto_version(context.get(), static_cast<int>(SSL_CTX_get_min_proto_version(&common)));
  SSL_CTX_set_verify(context.get(), options.verify ? SSL_VERIFY_PEER : SSL_VERIFY_NONE, nullptr);
  if (options.roots.empty()) SSL_CTX_set1_cert_store(context.get(), SSL_CTX_get_cert_store(&common));
  if (!options.roots.empty() && !trust(*context, options.roots, false)) return failure(options.roots);
  if (options.certificate.empty()) return context;
  if (auto shown = show(*context, options.certificate, options.private_key); !shown) return std::unexpected(shown.error());
  return context;
}

std::optional<io::Validity> certificate_validity(SSL_CTX& context) {
  const X509* first = SSL_CTX_get0_certificate(&context);
  if (first == nullptr) return std::nullopt;
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(&context, &chain);
  for (int i = 0; i < sk_X509_num(chain); ++i) {
    const X509* signer = sk_X509_value(chain, i);
    if (seconds_of(X509_get0_notAfter(signer)) < seconds_of(X509_get0_notAfter(first))) first = signer;
  }
  const auto time_of = [](const ASN1_TIME* time) {
    return WallTime{std::clamp<std::int64_t>(seconds_of(time), 0, std::numeric_limits<std::int64_t>::max() / kSecond) * kSecond};
  };
  return io::Validity{time_of(X509_get0_notBefore(first)), time_of(X509_get0_notAfter(first))};
}

bool certificate_proves(SSL_CTX& context, const std::string& host) {
  constexpr int kNotAnAddress = -2;
  X509* own = SSL_CTX_get0_certificate(&context);
  if (own == nullptr) return false;
  const int as_address = X509_check_ip_asc(own, host.c_str(), 0);
  return (as_address == kNotAnAddress ? X509_check_host(own, host.data(), host.size(), 0, nullptr) : as_address) == 1;
}

}  // namespace rq::real
