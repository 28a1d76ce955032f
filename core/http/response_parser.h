// An HTTP/1.1 answer as bytes arrive, for whoever asked: the head first, then the body as it comes.
//
//  I1 feed() never uses bytes behind the answer, and stops right behind the head.
//  I2 Memory: at most head_bytes_max for an incomplete head; body bytes go straight to the sink.
//  I3 Any number of interim answers (1xx) is skipped, so the caller needs a time limit. 101 is no answer to anything asked here.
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

struct ResponseHead {
  int status = 0;
  int version = 11;         // 10 or 11
  std::string reason;       // as sent
  bool keep_alive = false;  // the connection takes another request behind this answer
  // Of the body that follows: 0 when there is none, absent when only its end will tell (chunks, or the end of the connection).
  std::optional<std::uint64_t> body_bytes;
  Headers headers;  // all of them, as they came and in their order
};

class ResponseParser {
 public:
  // `to_head`: a HEAD request is answered, so no body follows whatever the head says.
  explicit ResponseParser(std::size_t head_bytes_max, bool to_head = false)
      : head_bytes_max_(head_bytes_max), to_head_(to_head) {}

  enum class Stage : std::uint8_t { head, body, complete, failed };
  Stage stage() const { return stage_; }

  // Takes a prefix of the input and returns its size; everything is taken unless the stage changes.
  std::size_t feed(ConstBuf input, BodySink& sink);
  void end_of_input();  // the peer finished writing: that ends a body without a length

  bool has_head() const { return has_head_; }  // also when the body failed
  const ResponseHead& head() const;            // once has_head()

 private:
  std::size_t feed_head(std::string_view input);
  std::size_t feed_body(ConstBuf input, BodySink& sink);
  void take_head(std::string_view text);
  bool frame();

  std::size_t head_bytes_max_;
  bool to_head_;
  Stage stage_ = Stage::head;
  bool has_head_ = false;
  std::string text_;  // of the head, as far as it has arrived
  ResponseHead head_;
  bool chunked_body_ = false;
  std::uint64_t body_left_ = 0;  // of a body with a length
  ChunkedDecoder chunked_;
};

}  // namespace rq::http
