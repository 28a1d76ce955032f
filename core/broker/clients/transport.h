// What lies between a session and its stream: nothing, or a compression in both directions.
// TLS lies below and is the Net port's.
//
//  I1 While it compresses, at most one received chunk waits to be decoded, and the session asks for one decoded chunk when it has
//     used up the last: what a peer compressed well costs its memory only as far as it is taken.
//  I2 What goes out is encoded in pieces of at most kPieceBytes of plain bytes, each flushed and handed over before the next one
//     is encoded; nothing is flushed empty.
//  I3 A piece that exceeds the turn's CodecAllowance goes to a worker. Each direction has at most one piece there, which keeps
//     the order, and the worker owns that direction's codec meanwhile. Small commands and batches without messages never go
//     there.
#pragma once

#include <deque>
#include <memory>

#include "core/base/slice.h"
#include "core/broker/clients/output.h"

namespace rq::broker {

struct SessionEnv;

class Transport {
 public:
  enum class Kind : std::uint8_t { plain, snappy, deflate };
  static constexpr std::size_t kPieceBytes = 64 * 1024;

  Transport();
  ~Transport();

  Kind kind() const { return kind_; }
  bool compressed() const { return kind_ != Kind::plain; }
  void compress(Kind kind, int level);  // once; both directions from here on

  // Received bytes that the session cannot take yet: during an upgrade, and while compressed.
  void hold(Slice raw);
  bool holds() const { return !raw_.empty() || decoder_full_ || failed_; }
  std::deque<Slice> take_held();         // plain only
  bool ended() const { return ended_; }  // the peer has ended its compressed stream: nothing more comes
  bool midway() const { return midway_; }

  // decode() and encode() return nothing if they have given their piece to a worker. The caller then waits until `work` is
  // delivered, and calls again for the result.
  struct Decoded {
    Slice bytes;          // It may be empty although more is held.
    bool failed = false;  // undecodable
  };
  Decoded decode(SessionEnv& env, io::Op& work);  // requires holds()
  // The next write: the rest of what is encoded, or a new piece of the batch that `output` is writing.
  ConstBuf encode(Output& output, SessionEnv& env, io::Op& work);
  // That many encoded bytes were taken; returns how many plain bytes of the batch have left with them.
  std::size_t written(std::size_t bytes);

 private:
  struct Encoding;
  struct Decoding;
  Decoded take_decoded();

  Kind kind_ = Kind::plain;
  std::unique_ptr<Encoding> encoding_;
  std::unique_ptr<Decoding> decoding_;
  std::deque<Slice> raw_;
  bool decoder_full_ = false;                       // it may make more without input
  bool failed_ = false;                             // behind what decode() returned
  bool ended_ = false;                              // the same
  bool midway_ = false;                             // the same
  std::size_t encoded_done_ = 0, plain_bytes_ = 0;  // of the encoded piece: written, and standing for so many plain ones
};

}  // namespace rq::broker
