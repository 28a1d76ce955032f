#include "core/broker/clients/transport.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/free_buffer.h"
#include "core/base/probe.h"
#include "core/broker/clients/session_env.h"
#include "core/codec/codec.h"

namespace rq::broker {
namespace {

// Nanoseconds for each plain byte of JSON, roughly.
struct CodecCost {
  std::size_t encode_ns, decode_ns;
};
constexpr CodecCost cost_of(Transport::Kind kind) { return kind == Transport::Kind::snappy ? CodecCost{2, 1} : CodecCost{32, 4}; }

constexpr std::size_t kUsualCompressionRatio = 4;
constexpr std::size_t kAlwaysDecodedBytes = 8 * 1024;

}  // namespace

struct Transport::Encoding {
  static void run(void* self) noexcept {
    Encoding& job = *static_cast<Encoding*>(self);
    job.encoder->encode(job.plain, job.encoded);
  }
  std::unique_ptr<codec::Encoder> encoder;
  std::vector<ConstBuf> plain{};  // The Output keeps these bytes until written() has reported them.
  std::string encoded{};
};

struct Transport::Decoding {
  static void run(void* self) noexcept {
    Decoding& job = *static_cast<Decoding*>(self);
    job.step = job.decoder->decode(job.in, job.out);
  }
  std::unique_ptr<codec::Decoder> decoder;
  ConstBuf in{};  // the first of raw_
  MutBuf out{};
  Slice chunk{};  // It holds `out` until the result is taken.
  codec::Decoder::Step step{};
};

Transport::Transport() = default;
Transport::~Transport() = default;

void Transport::compress(Kind kind, int level) {
  RQ_CHECK(kind_ == Kind::plain && kind != Kind::plain);
  kind_ = kind;
  encoding_ =
      std::make_unique<Encoding>(Encoding{kind == Kind::snappy ? codec::snappy_encoder() : codec::deflate_encoder(level)});
  decoding_ = std::make_unique<Decoding>(Decoding{kind == Kind::snappy ? codec::snappy_decoder() : codec::deflate_decoder()});
}

void Transport::hold(Slice raw) {
  if (!raw.empty()) raw_.push_back(std::move(raw));
}

std::deque<Slice> Transport::take_held() {
  RQ_CHECK(!compressed());
  return std::exchange(raw_, {});
}

// Nobody knows beforehand what the input stands for. The loop therefore stops at its allowance, and leaves the rest to a worker.
Transport::Decoded Transport::decode(SessionEnv& env, io::Op& work) {
  RQ_CHECK(compressed() && holds() && !work.in_flight);
  if (failed_) return {Slice(), true};
  Decoding& job = *decoding_;
  if (!job.chunk.empty()) return take_decoded();
  Chunk* chunk = env.pool.take();
  job.chunk = Slice(chunk, chunk->data(), chunk->capacity);
  job.out = MutBuf(chunk->data(), chunk->capacity);
  job.in = raw_.empty() ? ConstBuf() : raw_.front().bytes();
  const std::size_t expected = decoder_full_ ? job.out.size() : std::min(job.out.size(), job.in.size() * kUsualCompressionRatio);
  const std::size_t allowed = std::max(kAlwaysDecodedBytes, env.codecs.left_ns() / cost_of(kind_).decode_ns);
  if (expected > allowed || io::buggify(env.host, "transport: a worker takes a small piece")) {
    RQ_SOMETIMES(true, "broker.decoded_by_a_worker");
    env.host.offload.run_bulk(work, &Decoding::run, &job);
    return {};
  }
  job.out = job.out.first(std::min(job.out.size(), allowed));
  Decoding::run(&job);
  env.codecs.spend(std::max(job.step.used, job.step.made) * cost_of(kind_).decode_ns);
  return take_decoded();
}

Transport::Decoded Transport::take_decoded() {
  Decoding& job = *decoding_;
  const auto used = static_cast<std::uint32_t>(job.step.used), made = static_cast<std::uint32_t>(job.step.made);
  decoder_full_ = made == job.out.size();
  ended_ = job.step.ended;
  failed_ = job.step.failed;
  midway_ = !failed_ && job.decoder->midway();
  if (!failed_ && used > 0) {
    raw_.front() = raw_.front().sub(used, raw_.front().size() - used);
    if (raw_.front().empty()) raw_.pop_front();
  }
  return {std::exchange(job.chunk, {}).sub(0, made), failed_ && made == 0};
}

ConstBuf Transport::encode(Output& output, SessionEnv& env, io::Op& work) {
  RQ_CHECK(!work.in_flight);
  Encoding& job = *encoding_;
  if (!job.encoded.empty()) return bytes_of(job.encoded).subspan(encoded_done_);
  std::array<ConstBuf, Output::kBuffersMax> buffers;
  const std::size_t count = output.fill(buffers, kPieceBytes);
  job.plain.assign(buffers.data(), buffers.data() + count);
  for (const ConstBuf piece : job.plain) plain_bytes_ += piece.size();
  RQ_CHECK(plain_bytes_ > 0);
  const std::size_t cost_ns = plain_bytes_ * cost_of(kind_).encode_ns;
  if (output.batch_has_messages() &&
      (cost_ns > env.codecs.left_ns() || io::buggify(env.host, "transport: a worker takes a small piece"))) {
    RQ_SOMETIMES(true, "broker.encoded_by_a_worker");
    env.host.offload.run_bulk(work, &Encoding::run, &job);
    return {};
  }
  env.codecs.spend(cost_ns);
  Encoding::run(&job);
  return bytes_of(job.encoded);
}

std::size_t Transport::written(std::size_t bytes) {
  std::string& encoded = encoding_->encoded;
  encoded_done_ += bytes;
  RQ_CHECK(encoded_done_ <= encoded.size());
  if (encoded_done_ < encoded.size()) return 0;
  encoded.clear();
  if (encoded.capacity() > Output::kIdleCapacityBytes) free_buffer(encoded);
  encoded_done_ = 0;
  return std::exchange(plain_bytes_, 0);
}

}  // namespace rq::broker
