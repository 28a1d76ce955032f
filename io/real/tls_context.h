// What TLS connections have in common, made from certificates and keys in PEM: how a server shows itself and whom it lets in,
// what a client trusts and shows. No session tickets, no renegotiation, no ALPN.
//
// Every certificate among those that are trusted is an anchor by itself: one that has a signer needs no chain up to a root.
#pragma once

#include <openssl/ssl.h>

#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>

#include "core/io/ports.h"

namespace rq::real {

inline constexpr std::size_t kPemBytesMax = 16 << 20;  // of one file

enum class ClientCertificates : std::uint8_t { none, request, require, require_verify };

struct TlsOptions {
  io::Pem ca{};              // who signs the peers: clients under require_verify; servers beside those that the system trusts
  bool tls1_3_only = false;  // otherwise 1.2 and 1.3
  // Of a server alone.
  io::Pem certificate{};  // the own first, then its chain
  io::Pem private_key{};  // the first one in it
  ClientCertificates client_certificates = ClientCertificates::none;
  bool operator==(const TlsOptions&) const = default;
};

struct FreeTlsContext {
  void operator()(SSL_CTX* context) const { SSL_CTX_free(context); }
};
using TlsContext = std::unique_ptr<SSL_CTX, FreeTlsContext>;
TlsContext share(SSL_CTX& context);  // one more owner of the same

// Gives it the text of its file, when it has one and no text yet. Blocks.
io::Error read_pem(io::Pem& pem);

// Both read what was not read. The error names the file and says what is wrong with it.
std::expected<TlsContext, std::string> tls_server_context(TlsOptions options);
std::expected<TlsContext, std::string> tls_client_context(TlsOptions options = {});
// For one connection. Whom to trust, where the options do not say it, and the versions are as in `common`, a client's context.
std::expected<TlsContext, std::string> tls_client_context(io::TlsClientOptions options, SSL_CTX& common);

// Of the first to expire among the certificates that it shows; nothing when it shows none.
std::optional<io::Validity> certificate_validity(SSL_CTX& context);
// Whether a client that verifies would accept the names in its certificate for this host name or IP address.
bool certificate_proves(SSL_CTX& context, const std::string& host);

}  // namespace rq::real
