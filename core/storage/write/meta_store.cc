#include "core/storage/write/meta_store.h"

#include <algorithm>

namespace rq::storage {

MetaStore::MetaStore(io::Host& host, ScriptRetries& retries, std::string path, const BrokerMeta& stored,
                     std::uint64_t found_sequence)
    : host_(host),
      retries_(retries),
      path_(std::move(path)),
      node_id_(stored.node_id),
      journal_epoch_(stored.journal_epoch),
      tracked_(stored.tracked_sequence != 0 ? stored.tracked_sequence : stored.next_sequence),
      found_(found_sequence),
      first_(stored.next_sequence),
      next_(stored.next_sequence),
      reserved_(stored.next_sequence),
      reserve_wanted_(stored.next_sequence),
      revision_stored_(stored.registry_revision),
      revision_wanted_(stored.registry_revision) {}

MetaStore::Ids MetaStore::take(std::uint64_t count, MessageId& first) {
  const std::uint64_t need = next_ + count;
  if (need > kSequenceEnd) return Ids::exhausted;
  if (need > reserve_wanted_) reserve_wanted_ = std::min(next_ + std::max(kSequenceBlock, count), kSequenceEnd);
  if (need > reserved_) return Ids::wait;
  first = node_id_ << 48 | next_;
  next_ = need;
  return Ids::ok;
}

void MetaStore::settle() {
  finished_.reset();
  if (script_ || fault_) return;
  if (reserve_wanted_ <= reserved_ && revision_wanted_ == revision_stored_) return;
  reserve_writing_ = std::max(reserve_wanted_, reserved_);
  revision_writing_ = revision_wanted_;
  script_ = std::make_unique<Script>(host_, this, &MetaStore::on_done, &retries_);
  BrokerMeta meta;
  meta.node_id = node_id_;
  meta.journal_epoch = journal_epoch_;
  meta.tracked_sequence = tracked_;
  meta.next_sequence = reserve_writing_;
  meta.registry_revision = revision_writing_;
  script_->replace_file(path_, encode_broker_meta(meta));
  script_->start();
}

void MetaStore::on_done(void* self, Script& script) {
  MetaStore& store = *static_cast<MetaStore*>(self);
  if (script.failed()) {
    store.fault_ = script.fault();
  } else {
    store.reserved_ = store.reserve_writing_;
    store.revision_stored_ = store.revision_writing_;
    store.moved_ = true;
  }
  store.finished_ = std::move(store.script_);
}

bool MetaStore::moved() { return std::exchange(moved_, false); }

}  // namespace rq::storage
