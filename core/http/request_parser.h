// An HTTP/1.1 request as bytes arrive: the head first, then (once the caller knows what the route allows) the body.
//
//  I1 feed() never uses bytes behind the message it is at, and stops right behind the head, so that nothing of a body is
//     taken before the caller has looked at the head.
//  I2 Memory: at most head_bytes_max for an incomplete head; body bytes go straight to the sink.
//  I3 A request with both Content-Length and Transfer-Encoding, or with another transfer coding than chunked, fails.
//     With `odd_heads`, the first kind is read by its chunks and ends its connection.
//  I4 How the bytes are cut into pieces changes nothing.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/bytes.h"
#include "core/http/chunked_decoder.h"
#include "core/http/headers.h"

namespace rq::http {

struct Request {
  std::string method;  // as sent
  std::string target;  // as sent
  int version = 11;    // 10 or 11
  bool keep_alive = false;
  bool chunked = false;
  bool expect_continue = false;
  std::optional<std::uint64_t> content_length;
  Headers headers;  // all of them, as they came and in their order

  // The value of the first one of that name; empty when there is none.
  std::string_view header(std::string_view name) const {
    const std::string* value = headers.find(name);
    return value == nullptr ? std::string_view() : *value;
  }

  bool has_body() const { return chunked || content_length.value_or(0) > 0; }
};

class RequestParser {
 public:
  explicit RequestParser(std::size_t head_bytes_max = 8 * 1024, bool odd_heads = false);  // see odd_heads.h
  RequestParser(const RequestParser&) = delete;
  RequestParser& operator=(const RequestParser&) = delete;

  enum class Stage : std::uint8_t { head, body, complete, failed };
  Stage stage() const { return stage_; }
  bool started() const { return started_; }  // a byte of this request was there

  // Takes a prefix of the input and returns its size; everything is taken unless the stage changes.
  std::size_t feed(ConstBuf input, BodySink& sink);

  const Request& request() const;                         // once has_head()
  bool has_head() const { return has_head_; }             // also when the body failed
  int failure_status() const { return failure_status_; }  // 400, 417, 431, 501, when failed
  void reset();                                           // for the next request on the connection; frees everything

 private:
  std::size_t feed_head(ConstBuf input);
  std::size_t feed_body(ConstBuf input, BodySink& sink);
  void fail(int status);

  void parse_head(std::string_view head);
  int read_head(std::string_view head);  // 0, or the status that refuses it

  std::size_t head_bytes_max_;
  bool odd_heads_;
  Stage stage_ = Stage::head;
  bool started_ = false;
  bool has_head_ = false;
  int failure_status_ = 0;
  std::string head_;         // as far as it has arrived
  std::uint8_t ending_ = 0;  // how many bytes of CR LF CR LF stand at its end
  bool folded_ = false;      // a line of it begins with a blank
  bool bare_ = false;        // a line of it ends without CR
  Request request_;
  std::uint64_t body_left_ = 0;  // by Content-Length
  ChunkedDecoder chunked_;
};

}  // namespace rq::http
