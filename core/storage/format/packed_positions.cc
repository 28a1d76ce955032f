#include "core/storage/format/packed_positions.h"

#include <bit>

namespace rq::storage {
namespace {

class BitWriter {
 public:
  void put_gamma(std::uint64_t number) {
    const int width = std::bit_width(number);
    if (2 * width - 1 <= kBitsMax) return put(number, 2 * width - 1);
    for (int bit = 2 * width - 2; bit >= 0; --bit) put(bit < width ? number >> bit & 1 : 0, 1);
  }
  std::string finish() {
    put(0, 7);
    return std::move(bytes_);
  }

 private:
  static constexpr int kBitsMax = 56;

  void put(std::uint64_t value, int bits) {
    pending_ = pending_ << bits | value;
    for (pending_bits_ += bits; pending_bits_ >= 8; pending_bits_ -= 8)
      bytes_.push_back(static_cast<char>(pending_ >> (pending_bits_ - 8)));
  }

  std::string bytes_;
  std::uint64_t pending_ = 0;
  int pending_bits_ = 0;
};

class BitReader {
 public:
  explicit BitReader(std::string_view bytes) : bytes_(bytes) {}

  bool only_padding_is_left() const { return left() < 8 && (left() == 0 || (byte() & ((1U << left()) - 1)) == 0); }
  // 0 if the code is cut off or too long.
  std::uint64_t take_gamma() {
    std::size_t zeros = 0;
    for (; left() > 0 && !next_bit(); ++at_) ++zeros;
    if (zeros >= 64 || left() <= zeros) return 0;
    std::uint64_t number = 0;
    for (std::size_t bit = 0; bit <= zeros; ++bit, ++at_) number = number << 1 | (next_bit() ? 1 : 0);
    return number;
  }

 private:
  std::size_t left() const { return 8 * bytes_.size() - at_; }
  unsigned byte() const { return static_cast<unsigned char>(bytes_[at_ / 8]); }
  bool next_bit() const { return (byte() >> (7 - at_ % 8) & 1) != 0; }

  std::string_view bytes_;
  std::size_t at_ = 0;  // in bits
};

}  // namespace

std::string pack_positions(const PositionSet& positions) {
  BitWriter writer;
  Position end = 0;  // behind the last range
  positions.for_each_range([&](const Range& range) {
    writer.put_gamma(range.first - end);
    writer.put_gamma(range.last - range.first + 1);
    end = range.last + 1;
  });
  return writer.finish();
}

std::optional<PositionSet> unpack_positions(std::string_view packed) {
  PositionSet positions;
  Position end = 0;
  for (BitReader reader(packed); !reader.only_padding_is_left();) {
    const std::uint64_t skipped = reader.take_gamma(), count = reader.take_gamma();
    Position first = 0;
    if (skipped == 0 || count == 0 || positions.range_count() == kPackedRangesMax) return std::nullopt;
    if (__builtin_add_overflow(end, skipped, &first) || __builtin_add_overflow(first, count, &end)) return std::nullopt;
    positions.insert(Range{first, end - 1});
  }
  return positions;
}

}  // namespace rq::storage
