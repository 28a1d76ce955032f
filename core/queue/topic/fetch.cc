#include "core/queue/topic/fetch.h"

#include <algorithm>
#include <utility>

#include "core/base/crc32c.h"
#include "core/base/probe.h"
#include "core/queue/topic/topic.h"

namespace rq::queue {

Fetch::Fetch(Shared& shared, Topic& topic, ChannelLane& lane_ref, ConsumerId consumer_id)
    : lane(&lane_ref), consumer(consumer_id), shared_(shared), topic_(topic), since_(shared.host.clock.now()) {
  hold_.grant = &Fetch::on_granted;
  hold_.self = this;
}

Fetch::~Fetch() { shared_.holds.withdraw(hold_); }

void Fetch::add(const Reservation& reservation, Slice body) {
  bytes_ += reservation.message.body_bytes;
  items.push_back({reservation, std::move(body)});
}

void Fetch::start() {
  hold_.size = Shared::size_of(bytes_);
  plan();
  hold_.granted = shared_.holds.take(hold_.bytes, hold_.size);
  if (hold_.granted) return read();
  if (topic_.disk() != nullptr) {
    for (Item& item : items) item.body = {};  // I2
    plan();
  }
  shared_.holds.ask(hold_);
}

void Fetch::on_granted(ByteHolds::Waiter& hold) { static_cast<Fetch*>(hold.self)->read(); }

void Fetch::give_up() {
  topic_.mark();
  if (std::exchange(started_, true)) return;
  shared_.holds.withdraw(hold_);
}

bool Fetch::complete() const {
  const bool starts_are_durable = lane == nullptr || consumer == ConsumerId::none || lane->kept().starts >= awaited_start;
  return started_ && running_ == 0 && starts_are_durable;
}

std::uint64_t Fetch::pass_on() {
  RQ_CHECK(hold_.granted);
  hold_.granted = false;
  const std::uint64_t charge = std::min(hold_.bytes, 2 * bytes_);
  shared_.holds.give_back(hold_.bytes - charge);
  return charge;
}

void Fetch::plan() {
  parts_.clear();
  std::uint64_t gap_bytes = 0;
  for (std::size_t i = 0; i < items.size();) {
    if (!items[i].body.empty()) {
      ++i;
      continue;
    }
    const storage::TopicLog& log = *topic_.disk();
    const storage::LogIndex segment = log.segment_of(items[i].reservation.message.position);
    const std::uint64_t at = items[i].reservation.message.body_offset;
    std::uint64_t end = at + items[i].reservation.message.body_bytes;
    std::size_t last = i;
    for (std::size_t k = i + 1; k < items.size(); ++k) {
      const MessageMeta& next = items[k].reservation.message;
      if (!items[k].body.empty() || next.body_offset < end || next.body_offset + next.body_bytes - at > kReadBytesMax) break;
      const std::uint64_t gap = next.body_offset - end;
      if (gap > kShortGapBytes && (gap > kGapBytesMax || gap_bytes + gap > bytes_)) break;
      const MessageMeta& before = items[last].reservation.message;  // Compacted segments may repeat record indexes.
      if ((next.log_index != before.log_index || next.position != before.position + 1) &&
          log.segment_of(next.position) != segment)
        break;
      gap_bytes += gap;
      end = next.body_offset + next.body_bytes;
      last = k;
    }
    auto part = std::make_unique<Part>();
    part->fetch = this;
    part->first = i;
    part->last = last;
    part->at = at;
    part->end = end;
    parts_.push_back(std::move(part));
    i = last + 1;
  }
  // A message over the whole budget, which no valid configuration has, is alone with it.
  hold_.bytes = std::min(bytes_ + std::max(bytes_, gap_bytes), shared_.holds.limit());
}

void Fetch::read() {
  started_ = true;
  running_ = parts_.size();
  RQ_SOMETIMES(parts_.size() > 1, "fetch: a batch needs several reads");
  if (parts_.empty()) topic_.mark();
  for (const auto& part : parts_) {
    const auto size = static_cast<std::uint32_t>(part->end - part->at);
    Chunk* chunk = new_chunk(size);
    part->buffer = Slice(chunk, chunk->data(), size);
    part->read.path = topic_.disk()->segment_path(items[part->first].reservation.message.position);
    part->read.at = part->at;
    part->read.into = {chunk->data(), size};
    part->read.done = &Fetch::on_read;
    part->read.self = part.get();
    ++shared_.metrics.payload_reads;
    shared_.reads.start(part->read);
  }
}

void Fetch::on_read(storage::ReadPool::Read& read) {
  Part& part = *static_cast<Part*>(read.self);
  Fetch& fetch = *part.fetch;
  Shared& shared = fetch.shared_;
  --fetch.running_;
  const std::string file = shared.paths.relative(read.path);
  if (read.error) {
    shared.set_fault({file, read.at, storage::describe(read.error) + fetch.positions_of(part)});
  } else if (read.got != part.buffer.size()) {
    shared.set_fault({file, read.at + read.got, "a message body ends early" + fetch.positions_of(part)});
  } else {
    fetch.take_bodies(part);
  }
  if (fetch.running_ == 0) shared.metrics.payload_read_us.add_us(microseconds_between(fetch.since_, shared.host.clock.now()));
  fetch.topic_.mark();
}

std::string Fetch::positions_of(const Part& part) const {
  return " (positions " + std::to_string(items[part.first].reservation.message.position) + " to " +
         std::to_string(items[part.last].reservation.message.position) + ")";
}

void Fetch::take_bodies(const Part& part) {
  for (std::size_t i = part.first; i <= part.last; ++i) {
    const MessageMeta& message = items[i].reservation.message;
    Slice body = part.buffer.sub(static_cast<std::uint32_t>(message.body_offset - part.at), message.body_bytes);
    if (crc32c(body.bytes()) != message.body_crc) {
      RQ_SOMETIMES(true, "fetch: a damaged body is found");
      shared_.set_fault({shared_.paths.relative(part.read.path), message.body_offset,
                         "checksum of the message body at position " + std::to_string(message.position) + " does not match"});
      return;
    }
    items[i].body = std::move(body);
  }
}

}  // namespace rq::queue
