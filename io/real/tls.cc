#include "io/real/tls.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include "core/base/check.h"
#include "core/base/free_buffer.h"
#include "core/io/error_text.h"

namespace rq::real {
namespace {

constexpr std::size_t kIdleOutputBytes = 4'096;  // A connection keeps a buffer of this size between its writes.

const char* explain_client_failure(const SSL& ssl) {
  switch (ERR_GET_REASON(ERR_peek_error())) {
    case SSL_R_CERTIFICATE_VERIFY_FAILED:
      break;
    case SSL_R_WRONG_VERSION_NUMBER:
      return io::kServerLacksTls;
    case SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED:
      return "tls: the server requires a client certificate";
    case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
      return "tls: the client certificate has expired";
    case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN:
    case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
      return "tls: the server rejected the client certificate";
    default:
      return "tls";
  }
  switch (SSL_get_verify_result(&ssl)) {
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
      return "tls: the server's certificate is not valid for this name or address";
    case X509_V_ERR_CERT_HAS_EXPIRED:
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return "tls: the server's certificate has expired or is not valid yet";
    default:
      return io::kServerUntrusted;
  }
}

const char* explain_server_failure(const SSL& ssl) {
  switch (ERR_GET_REASON(ERR_peek_error())) {
    case SSL_R_CERTIFICATE_VERIFY_FAILED:
      break;
    case SSL_R_WRONG_VERSION_NUMBER:
    case SSL_R_HTTP_REQUEST:
      return "tls: the client does not speak TLS";
    case SSL_R_UNSUPPORTED_PROTOCOL:
    case SSL_R_NO_SHARED_CIPHER:
      return "tls: the client offers no acceptable version or cipher";
    case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
      return "tls: the client sent no certificate";
    case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
      return "tls: the client says that the server's certificate has expired";
    case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
      return "tls: the client does not trust the CA of the server's certificate";
    case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN:
      return "tls: the client rejected the server's certificate; check its names, dates and CA";
    default:
      return "tls";
  }
  switch (SSL_get_verify_result(&ssl)) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return "tls: the client's certificate has expired or is not valid yet";
    case X509_V_ERR_INVALID_PURPOSE:
      return "tls: the client's certificate is not meant for clients";
    default:
      return "tls: the client's certificate is not signed by a trusted CA";
  }
}

}  // namespace

TlsMachine::TlsMachine(SSL_CTX& context, const std::string* server_name)
    : ssl_(SSL_new(&context)), in_(BIO_new(BIO_s_mem())), out_(BIO_new(BIO_s_mem())) {
  RQ_CHECK(ssl_ != nullptr && in_ != nullptr && out_ != nullptr);
  BIO_set_mem_eof_return(in_, -1);
  SSL_set_bio(ssl_, in_, out_);  // owned by ssl_ from here on
  if (server_name == nullptr) {
    SSL_set_accept_state(ssl_);
    return;
  }
  SSL_set_connect_state(ssl_);
  has_work_ = true;
  // An address is proved by its own kind of name and never sent.
  if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl_), server_name->c_str()) == 1) return;
  ERR_clear_error();
  failed_ = X509_VERIFY_PARAM_set1_host(SSL_get0_param(ssl_), server_name->c_str(), 0) != 1 ||
            SSL_set_tlsext_host_name(ssl_, server_name->c_str()) != 1;
}

TlsMachine::~TlsMachine() { SSL_free(ssl_); }

void TlsMachine::ask_for_no_certificate() { SSL_set_verify(ssl_, SSL_VERIFY_NONE, nullptr); }

void TlsMachine::feed(ConstBuf received) {
  if (!established_) {
    handshake_bytes_ += received.size();
    failed_ = failed_ || handshake_bytes_ > kHandshakeBytesMax;
  }
  if (failed_ || received.empty()) return;
  drained_ = false;
  has_work_ = !established_;
  RQ_CHECK(BIO_write(in_, received.data(), static_cast<int>(received.size())) == static_cast<int>(received.size()));
}

TlsMachine::Result TlsMachine::handshake() {
  has_work_ = false;
  if (failed_) return Result::failed;
  ERR_clear_error();
  const int result = SSL_do_handshake(ssl_);
  const int error = SSL_get_error(ssl_, result);
  collect();
  if (result == 1) {
    established_ = true;
    return Result::done;
  }
  if (error == SSL_ERROR_WANT_READ) return Result::need_input;
  return fail();
}

TlsMachine::Result TlsMachine::read(MutBuf out, std::size_t& got) {
  got = 0;
  if (failed_) return Result::failed;
  if (drained_) return Result::need_input;
  int result = 1, error = SSL_ERROR_NONE;
  // Record after record: clients send each small command in one of its own.
  while (result == 1 && got < out.size() && !drained_) {
    std::size_t part = 0;
    ERR_clear_error();
    result = SSL_read_ex(ssl_, out.data() + got, out.size() - got, &part);
    error = SSL_get_error(ssl_, result);
    got += part;
    drained_ = result == 1 ? SSL_pending(ssl_) == 0 && BIO_pending(in_) == 0 : error == SSL_ERROR_WANT_READ;
  }
  collect();
  if (got > 0) return Result::done;  // what ended it comes again
  if (error == SSL_ERROR_WANT_READ) return Result::need_input;
  if (error == SSL_ERROR_ZERO_RETURN) return Result::ended;
  return fail();
}

bool TlsMachine::peer_has_ended() const { return (SSL_get_shutdown(ssl_) & SSL_RECEIVED_SHUTDOWN) != 0; }

TlsMachine::Result TlsMachine::fail() {
  failure_ = SSL_is_server(ssl_) ? explain_server_failure(*ssl_) : explain_client_failure(*ssl_);
  ERR_clear_error();
  failed_ = true;
  return Result::failed;
}

bool TlsMachine::write(ConstBuf plain) {
  if (failed_) return false;
  ERR_clear_error();
  std::size_t written = 0;
  const int result = SSL_write_ex(ssl_, plain.data(), plain.size(), &written);
  collect();
  failed_ = result != 1 || written != plain.size();  // memory takes everything
  if (failed_) ERR_clear_error();
  return !failed_;
}

void TlsMachine::end() {
  if (failed_ || !established_) return;
  ERR_clear_error();
  SSL_shutdown(ssl_);
  ERR_clear_error();
  collect();
}

void TlsMachine::collect() {
  char* data = nullptr;
  const long bytes = BIO_get_mem_data(out_, &data);
  if (bytes <= 0) return;
  outgoing_.append(data, static_cast<std::size_t>(bytes));
  BIO_reset(out_);
}

ConstBuf TlsMachine::pending() const { return bytes_of(outgoing_).subspan(outgoing_done_); }

void TlsMachine::sent(std::size_t bytes) {
  outgoing_done_ += bytes;
  if (outgoing_done_ < outgoing_.size()) return;
  outgoing_.clear();
  if (outgoing_.capacity() > kIdleOutputBytes) free_buffer(outgoing_);
  outgoing_done_ = 0;
}

std::string TlsMachine::version() const { return SSL_version(ssl_) == TLS1_3_VERSION ? "TLS1.3" : "TLS1.2"; }

std::string TlsMachine::cipher() const {
  const SSL_CIPHER* cipher = SSL_get_current_cipher(ssl_);
  if (cipher == nullptr) return {};
  if (SSL_version(ssl_) == TLS1_3_VERSION) return "Unknown " + std::to_string(SSL_CIPHER_get_protocol_id(cipher));
  const char* name = SSL_CIPHER_standard_name(cipher);
  return name == nullptr ? "" : name;
}

std::string TlsMachine::common_name() const {
  X509* peer = SSL_get0_peer_certificate(ssl_);
  if (peer == nullptr) return {};
  const X509_NAME* subject = X509_get_subject_name(peer);
  int at = -1;
  for (int next = at; (next = X509_NAME_get_index_by_NID(subject, NID_commonName, next)) >= 0;) at = next;
  if (at < 0) return {};
  unsigned char* text = nullptr;
  const int length = ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)));
  if (length < 0) return {};
  std::string name(reinterpret_cast<char*>(text), static_cast<std::size_t>(length));
  OPENSSL_free(text);
  return name;
}

}  // namespace rq::real
