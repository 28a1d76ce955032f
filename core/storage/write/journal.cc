#include "core/storage/write/journal.h"

#include <algorithm>
#include <utility>

#include "core/base/probe.h"

namespace rq::storage {
namespace {

class EmptyJournal final : public ScriptContent {
 public:
  explicit EmptyJournal(const JournalHeader& header) : header_(header) {}

  io::OpenMode open_mode() const override { return io::OpenMode::rewrite_allocated; }
  void begin_again() override { at_ = 0; }
  bool next(std::uint64_t& at, std::string& piece) override {
    if (at_ == header_.file_bytes()) return false;
    const bool is_header = at_ < kJournalHeaderCopies * kJournalBlockBytes;
    piece = is_header ? encode_journal_header(header_) : std::string(std::min(kPieceBytes, header_.file_bytes() - at_), '\0');
    at = std::exchange(at_, at_ + piece.size());
    return true;
  }

 private:
  // The page cache keeps a large write in one piece, and each later write into that piece costs in proportion to its size.
  static constexpr std::uint64_t kPieceBytes = 32 << 10;

  const JournalHeader header_;
  std::uint64_t at_ = 0;
};

}  // namespace

void add_journal_creation(Script& script, const std::string& path, const JournalHeader& header) {
  script.replace_file(path, std::make_unique<EmptyJournal>(header));
}

void add_journal_header(Script& script, const std::string& path, const JournalHeader& header) {
  for (std::uint64_t copy = 0; copy < kJournalHeaderCopies; ++copy)
    script.write_at(path, copy * kJournalBlockBytes, encode_journal_header(header));
}

Journal::Journal(io::Host& host, ScriptRetries& retries, std::string path, const JournalHeader& header, void* self,
                 void (*changed)(void*))
    : host_(host),
      retries_(retries),
      path_(std::move(path)),
      self_(self),
      changed_(changed),
      header_(header),
      durable_(header.start),
      head_(header.start),
      next_start_(header.start) {}

void Journal::open(Instant now) {
  if (now < open_at_) return;
  for (std::size_t i = 0; i < kWritersMax; ++i) {
    Writer& writer = writers_[i];
    if (writer.file != io::FileId::none || writer.busy()) continue;
    open_at_ = now + kSecond;
    io::bind<&Journal::on_opened>(writer.ops[0], this);
    writer.ops[0].tag = i;
    host_.disk.open(writer.ops[0], path_, io::OpenMode::rewrite_allocated);
  }
}

void Journal::on_opened(io::Op& op) {
  if (op.error.code == io::Errc::no_handles || op.error.code == io::Errc::no_space) return;
  if (op.error) return fail({path_, std::nullopt, describe(op.error)});
  Writer& writer = writers_[op.tag];
  writer.file = op.file();
  for (io::Op& each : writer.ops) io::bind<&Journal::on_written>(each, this);
}

bool Journal::is_open() const {
  return std::ranges::none_of(writers_, [](const Writer& writer) { return writer.file == io::FileId::none; });
}

bool Journal::empty() const { return start() == head_ && !script_ && std::ranges::none_of(writers_, &Writer::busy); }

JournalGroup& Journal::begin_group() {
  RQ_CHECK(is_open() && groups_written_ - groups_durable_ < kWritersMax);
  JournalGroup& group = writers_[groups_written_ % kWritersMax].group;
  group.begin();
  return group;
}

void Journal::write_group() {
  Writer& writer = writers_[groups_written_++ % kWritersMax];
  RQ_SOMETIMES(durable_ < head_, "journal: two groups are on their way");
  const ConstBuf bytes = writer.group.finish(header_.epoch, head_, durable_);
  RQ_CHECK(bytes.size() / kJournalBlockBytes <= free_blocks());  // I1
  const std::uint64_t at = header_.offset_of(head_);
  const std::size_t first = std::min<std::uint64_t>(bytes.size(), header_.file_bytes() - at);
  RQ_SOMETIMES(first < bytes.size(), "journal: a group goes round the end of the ring");
  writer.end = head_ += bytes.size() / kJournalBlockBytes;
  for (io::Op& op : writer.ops) op.tag = at;
  host_.disk.rewrite(writer.ops[0], writer.file, at, bytes.first(first));
  if (first < bytes.size()) host_.disk.rewrite(writer.ops[1], writer.file, header_.offset_of(1), bytes.subspan(first));
  const io::BarrierFile file{writer.file, io::Durability::data};
  host_.disk.barrier(writer.ops[2], std::span(&file, 1));
}

void Journal::on_written(io::Op& op) {
  if (op.error) return fail({path_, op.tag, describe(op.error)});
  const Sequence before = durable_;
  while (!fault_ && groups_durable_ < groups_written_ && !writers_[groups_durable_ % kWritersMax].busy())
    durable_ = writers_[groups_durable_++ % kWritersMax].end;
  if (durable_ != before) changed_(self_);
}

void Journal::move_start(Sequence start) {
  if (script_) return;
  RQ_CHECK(header_.start <= start && start <= durable_);  // I1
  JournalHeader next = header_;
  next.start = next_start_ = start;
  script_ = std::make_unique<Script>(host_, this, &Journal::on_header, &retries_);
  add_journal_header(*script_, path_, next);
  script_->start();
}

void Journal::on_header(void* self, Script& script) {
  Journal& journal = *static_cast<Journal*>(self);
  journal.finished_ = std::move(journal.script_);
  if (script.failed()) return journal.fail(script.fault());
  journal.header_.start = journal.next_start_;
}

void Journal::fail(Fault fault) {
  if (!fault_) fault_ = std::move(fault);
  changed_(self_);
}

}  // namespace rq::storage
