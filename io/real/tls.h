// TLS over memory, for one connection: received bytes go in, bytes to send come out, and plain bytes on the other side. No
// socket, no clock; the owner moves the bytes and keeps the deadline.
//
//  I1 During the handshake at most kHandshakeBytesMax are taken in; OpenSSL bounds each record (16 KiB) and the certificates
//     (100 KiB).
//  I2 After `failed` only pending() is of use: it may hold the alert that tells the peer.
//  I3 An idle connection keeps no record buffers.
#pragma once

#include <openssl/ssl.h>

#include <cstdint>
#include <string>

#include "core/base/bytes.h"

namespace rq::real {

class TlsMachine {
 public:
  static constexpr std::size_t kHandshakeBytesMax = 256 * 1024;
  static constexpr std::size_t kFeedBytes = 16 * 1024;  // a useful size of one feed()

  enum class Result : std::uint8_t { done, need_input, ended, failed };

  // A server; with a name the client of a server that has to prove it.
  explicit TlsMachine(SSL_CTX& context, const std::string* server_name = nullptr);
  ~TlsMachine();
  TlsMachine(const TlsMachine&) = delete;

  void ask_for_no_certificate();  // of a server, before its handshake, whatever its context says

  void feed(ConstBuf received);
  Result handshake();                          // It can take milliseconds.
  bool has_work() const { return has_work_; }  // handshake() has not seen all input, or a client has not begun
  bool begun() const { return SSL_in_before(ssl_) == 0; }
  bool is_server() const { return SSL_is_server(ssl_) == 1; }
  bool failed() const { return failed_; }
  bool established() const { return established_; }
  // done: `got` bytes, at least one; ended: the peer said that it is done.
  Result read(MutBuf out, std::size_t& got);
  // False: read() needs feed() first. To ask OpenSSL costs as much as a small record, whose buffer it takes and gives back.
  bool may_read() const { return !drained_; }
  bool peer_has_ended() const;  // read() has met its close_notify, perhaps behind the bytes that it returned
  bool write(ConstBuf plain);   // not empty; all of it is taken, or false: failed
  void end();                   // tells the peer that nothing more comes

  const char* failure() const { return failure_; }  // a literal: "tls", or "tls: " and the cause where it is known

  ConstBuf pending() const;  // to be sent
  void sent(std::size_t bytes);

  std::string version() const;      // "TLS1.2", as nsqd writes it
  std::string cipher() const;       // "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"; for TLS 1.3 "Unknown <id>"
  std::string common_name() const;  // of the peer's certificate, the last where there are several; empty without one

 private:
  Result fail();
  void collect();  // what OpenSSL wants to send

  SSL* ssl_;
  BIO* in_;
  BIO* out_;
  std::string outgoing_;
  std::size_t outgoing_done_ = 0;
  std::size_t handshake_bytes_ = 0;
  bool established_ = false, failed_ = false, has_work_ = false;
  const char* failure_ = "tls";
  bool drained_ = false;  // everything fed was read, up to a part of a record
};

}  // namespace rq::real
