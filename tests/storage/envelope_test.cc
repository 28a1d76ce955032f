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
  std::uint32_t found = 0;
  for (std::size_t at = 0; at < payload.size(); ++at)
    parser.feed(payload.subspan(at, 1), [&](const BatchItem& item) { found = item.key_hash; });
  EXPECT_EQ(found, hash_of_key("acme"));
}

TEST(Envelope, OnlyASidecarOfLevel4HasTheHash) {
  for (const bool has_keys : {false, true}) {
    SidecarPieces pieces(0, 1, has_keys);
    pieces.add_message({.position = 1, .id = 1, .body_offset = 72, .key_hash = 0xabcdef, .body_bytes = 3});
    std::uint64_t at = 0;
    std::string entries;
    ASSERT_TRUE(pieces.take(at, entries));
    EXPECT_EQ(load64(bytes_of(entries).data() + kMetadataHeaderBytes + 40), has_keys ? 0xabcdef0000000048U : 72U);
  }
}

}  // namespace
}  // namespace rq::storage
