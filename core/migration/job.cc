#include "core/migration/job.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/json_writer.h"
#include "core/storage/format/new_data.h"

namespace rq::migration {

Job::Job(io::Host& host_, Options options_)
    : host(host_), options(std::move(options_)), nsqd(options.nsqd_path), target(options.data_path), disk(host) {}

std::int64_t Job::clamped(std::int64_t timestamp_ns) const { return std::max<std::int64_t>(1, std::min(timestamp_ns, begun.ns)); }

std::uint64_t Job::next_sequence() const { return storage::first_sequence_at(begun) + tally.messages; }

void Job::tell(const Omission& omission) {
  const std::string file = rq::json_quoted(nsqd_file(omission.file)), reason = rq::json_quoted(omission.reason);
  if (!omission.offset)
    return host.log.log(io::Level::warn, "nsqd_file_left_out", fmt::format("file={} reason={}", file, reason));
  ++tally.damaged_files;
  host.log.log(io::Level::error, "nsqd_file_damaged", fmt::format("file={} offset={} reason={}", file, *omission.offset, reason));
}

void Job::tell_state(std::string_view state) {
  host.log.log(io::Level::info, "nsqd_import",
               fmt::format("state={} topics={}/{} read_bytes={}/{} messages={} written_bytes={} damaged_files={} elapsed_ms={}",
                           state, tally.topics_done, tally.topics, tally.scanned_bytes, tally.unread_bytes, tally.messages,
                           tally.written_bytes, tally.damaged_files, (host.clock.now() - begun_mono) / kMillisecond));
}

void Job::warn(std::string_view reason) {
  host.log.log(io::Level::warn, "nsqd_import_warning", "reason=" + rq::json_quoted(reason));
}

bool Job::fits(std::uint64_t bytes, const io::DiskUsage& usage, std::string_view what) {
  const std::uint64_t needed = bytes + options.bounds.spare_bytes;
  if (needed <= usage.available) return true;
  refusal = fmt::format(
      "{} needs {} free bytes in {}, but {} are left. Earlier Topics took {} bytes, and {} bytes of nsqd's files are not "
      "counted yet. {}",
      what, needed, options.data_path, usage.available, tally.written_bytes, tally.unread_bytes - tally.scanned_bytes,
      kWayOutOfSpace);
  return false;
}

}  // namespace rq::migration
