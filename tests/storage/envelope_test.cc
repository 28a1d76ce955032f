// The envelope of feature level 4, and the key's hash in records and sidecars.
#include "core/storage/format/envelope.h"

#include <gtest/gtest.h>

#include "core/storage/format/record.h"
#include "core/storage/format/sidecar.h"

namespace rq::storage {
namespace {

constexpr std::string_view kTraceparent = "00-0123456789abcdef0123456789abcdef-0123456789abcdef-01";

std::string enveloped(std::string_view body, const Attributes& attributes) {
  Slice stored = Slice::copy_of(bytes_of(body));
  add_envelopes({&stored, 1}, {&attributes, 1});
  return std::string(text_of(stored.bytes()));
}

std::string opened(std::string_view stored) {
  Slice body = Slice::copy_of(bytes_of(stored));
  take_envelope(body);
  return std::string(text_of(body.bytes()));
}

TEST(Envelope, HasItsDocumentedBytes) {
  using std::string_literals::operator""s;
  EXPECT_EQ(enveloped("job", {"acme", kTraceparent}),
            "\x89RQ-ENV4\r\n\x1a\n\0\x39\x89\xc6\0\x3f\1\4acme\2\x37"s + std::string(kTraceparent) + "job");
  EXPECT_EQ(enveloped("job", {}), "job");
  EXPECT_EQ(enveloped("x", {std::string(128, 'k'), kTraceparent}).size(), kEnvelopeBytesMax + 1);
}

TEST(Envelope, ABodyThatLooksLikeOneComesBackWhole) {
  for (const std::string& body : {std::string(kEnvelopeMarker), enveloped("job", {"acme"}), enveloped(kEnvelopeMarker, {})})
    EXPECT_EQ(opened(enveloped(body, {})), body);
}

TEST(Envelope, AnOlderBodyIsLeftAloneUnlessEveryByteFits) {
  const std::string stored = enveloped("job", {"acme"});
  for (std::size_t at = 0; at < stored.size() - 3; ++at) {
    std::string other = stored;
    other[at] ^= 1;
    EXPECT_EQ(opened(other), other) << at;
  }
  const std::string without_need = std::string(kEnvelopeMarker) + std::string(6, '\0') + "an ordinary body";
  EXPECT_EQ(opened(without_need), without_need);
}

TEST(Envelope, AScanFindsTheHashHoweverTheBytesArrive) {
  const Slice body = Slice::copy_of(bytes_of(enveloped("job", {"acme"})));
  std::string record;
  std::vector<MessageMeta> metas;
  put_batch_frame(record, {.index = 1, .first_id = 1, .first_position = 1}, {&body, 1}, 0, &metas);
  put_bytes(record, body.bytes());
  EXPECT_TRUE(metas.at(0).key_hash == hash_of_key("acme"));
  RecordHeader header;
  ConstBuf payload;
  ASSERT_EQ(scan_record(bytes_of(record), header, payload), RecordScan::record);
  BatchParser parser(header);
  KeyHash found = 0;
  for (std::size_t at = 0; at < payload.size(); ++at)
    parser.feed(payload.subspan(at, 1), [&](const BatchItem& item) { found = item.key_hash; });
  EXPECT_EQ(found, hash_of_key("acme"));
}

TEST(Envelope, OnlyASidecarOfLevel4HasTheHash) {
  for (const bool has_keys : {false, true}) {
    SidecarPieces pieces(0, 1, has_keys);
    const LogIndex first = (5ULL << 32) - 1;  // The low half of the next index wraps around.
    MessageMeta message{.position = 1, .id = 1, .log_index = first + 2, .body_offset = 72, .body_bytes = 3};
    message.key_hash = 0x12345678abcdef;
    pieces.add_message(message);
    std::uint64_t at = 0;
    std::string entries;
    ASSERT_TRUE(pieces.take(at, entries));
    const ConstBuf entry = bytes_of(entries).subspan(kMetadataHeaderBytes);
    EXPECT_EQ(load64(entry.data() + 32), has_keys ? 0x0000000112345678U : first + 2);
    EXPECT_EQ(load64(entry.data() + 40), has_keys ? 0xabcdef0000000048U : 72U);
    EXPECT_EQ(pieces.header(75, 0).at(4), has_keys ? 3 : 2);
    MessageMeta read;
    ASSERT_EQ(decode_metadata_entry(entry, {.segment_bytes = 75, .first_index = first}, read), nullptr);
    if (!has_keys) message.key_hash = 0;
    EXPECT_TRUE(read == message);
  }
}

TEST(Envelope, AKeysHashIsTheStartOfItsSha256) { EXPECT_EQ(hash_of_key("abc"), 0xba7816bf8f01cfU); }

TEST(Envelope, AMillionKeysHaveAMillionHashes) {
  std::vector<KeyHash> hashes;
  for (int customer = 0; customer < 1'000'000; ++customer) hashes.push_back(hash_of_key("customer-" + std::to_string(customer)));
  std::ranges::sort(hashes);
  EXPECT_EQ(std::ranges::adjacent_find(hashes), hashes.end());
}

TEST(Envelope, NoBodyOfABatchKeepsTheRequestAlive) {
  const Slice request = Slice::copy_of(bytes_of("keyedplain"));
  std::vector<Slice> bodies{request.sub(0, 5), request.sub(5, 5)};
  add_envelopes(bodies, std::vector<Attributes>{{"acme"}, {}});
  EXPECT_FALSE(bodies[0].shares_chunk(request) || bodies[1].shares_chunk(request));
  EXPECT_EQ(text_of(bodies[0].bytes()), enveloped("keyed", {"acme"}));
  EXPECT_EQ(text_of(bodies[1].bytes()), "plain");
}

}  // namespace
}  // namespace rq::storage
