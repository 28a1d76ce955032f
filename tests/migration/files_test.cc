// The decoders of nsqd's files.
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include "core/migration/import_record.h"
#include "core/migration/nsqd_files.h"
#include "tests/migration/nsqd_world.h"

namespace rq::migration {
namespace {

std::string name_from_parts() {
  std::string name = "n";
  for (const std::string& part : *rc::gen::container<std::vector<std::string>>(
           3, rc::gen::element<std::string>("", "a", ".diskqueue", ".meta", ".dat", ".000001", ".bad", "-_")))
    name += part;
  return name;
}

RC_GTEST_PROP(NsqdFiles, AFileNameGivesItsQueueWhateverTheNamesContain, (std::uint64_t number, bool of_channel, bool windows)) {
  QueueFileName name{QueueFileName::Kind::records, name_from_parts(), std::nullopt, number};
  if (of_channel) name.channel = name_from_parts();
  const std::string stem = name.topic + (of_channel ? (windows ? ";" : ":") + *name.channel : "") + ".diskqueue.";
  const std::string file = fmt::format("{}{:06}.dat", stem, number);
  RC_ASSERT(parse_queue_file_name(file) == name);
  RC_ASSERT(!parse_queue_file_name(file + ".123.tmp"));
  name.kind = QueueFileName::Kind::bad;
  RC_ASSERT(parse_queue_file_name(file + ".bad") == name);
  name.kind = QueueFileName::Kind::metadata;
  name.number = 0;
  RC_ASSERT(parse_queue_file_name(stem + "meta.dat") == name);
}

TEST(NsqdFiles, OtherNamesAreNoQueueFiles) {
  for (const char* name : {"", ".dat", "nsqd.dat", "nsqd.12.dat", "t.diskqueue.dat", "t.diskqueue.1.dat",
                           "t.diskqueue.0000001.dat", "t.diskqueue.00000x.dat", "t.diskqueue.meta.dat.bad", "t.000000.dat"})
    EXPECT_FALSE(parse_queue_file_name(name)) << name;
}

RC_GTEST_PROP(NsqdFiles, MetadataIsReadWholeOrNotAtAll,
              (std::int64_t depth, std::uint32_t file, std::uint32_t more, std::uint64_t read, std::uint64_t written)) {
  const QueueMetadata metadata{file, read, std::uint64_t{file} + more, written};
  const std::string text = fmt::format("{}\n{},{}\n{},{}\n", depth, file, read, metadata.write_file, written);
  RC_ASSERT(decode_queue_metadata(text).value() == metadata);
  for (std::size_t cut = 0; cut < text.size(); ++cut) {
    const auto decoded = decode_queue_metadata(text.substr(0, cut));
    RC_ASSERT(!decoded && decoded.error() <= cut);
  }
}

TEST(NsqdFiles, MetadataNamesTheFieldThatIsWrong) {
  EXPECT_EQ(decode_queue_metadata("1\n0,-5\n0,9\n").error(), 4u);
  EXPECT_EQ(decode_queue_metadata("1\n7,0\n6,9\n").error(), 6u);
  EXPECT_EQ(decode_queue_metadata("1\r\n2,3\r\n4,5\r\n").value(), (QueueMetadata{2, 3, 4, 5}));
}

RC_GTEST_PROP(NsqdFiles, ARecordIsReadOnlyIfItIsComplete,
              (std::int64_t timestamp, std::uint64_t id, std::uint16_t attempts, std::string body)) {
  const std::string bytes = nsqd_bytes({timestamp, id, body, attempts});
  NsqdRecord record;
  for (std::size_t cut = 0; cut < bytes.size(); ++cut)
    RC_ASSERT(decode_nsqd_record(bytes_of(bytes).first(cut), cut, record) != nullptr);
  const bool read = decode_nsqd_record(bytes_of(bytes), bytes.size(), record) == nullptr;
  RC_ASSERT(read == !body.empty());
  RC_ASSERT(!read || (record.timestamp_ns == timestamp && record.id == id && record.attempts == attempts &&
                      record.body_bytes == body.size()));
}

TEST(NsqdFiles, NamesMayLackKeysAndHaveNulls) {
  const auto names = [](std::string_view text) { return decode_names(bytes_of(text)); };
  EXPECT_TRUE(names("{}").value().empty());
  EXPECT_TRUE(names("\xEF\xBB\xBF{\"topics\":null}\r\n").value().empty());
  EXPECT_EQ(names(R"({"topics":[{"name":"a","channels":null,"paused":true},{"channels":[{"name":"c","paused":true},{"x":1}]}]})")
                .value(),
            (std::vector<NsqdTopic>{{"a", true, {}}, {"", false, {{"c", true}, {"", false}}}}));
  for (const char* text : {"", "[]", R"({"topics":[{"name":1}]})", R"({"topics":[)"}) EXPECT_FALSE(names(text)) << text;
}

RC_GTEST_PROP(NsqdFiles, TheRecordOfAnImportIsReadBack, (std::int64_t newest)) {
  const ImportRecord record{"0123", newest, {"a", name_from_parts()}};
  RC_ASSERT(decode_import_record(bytes_of(encode_import_record(record))).value() == record);
}

}  // namespace
}  // namespace rq::migration
