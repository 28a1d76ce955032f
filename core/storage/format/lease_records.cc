#include "core/storage/format/lease_records.h"

#include <algorithm>
#include <functional>

#include "core/base/crc32c.h"

namespace rq::storage {
namespace {

constexpr std::string_view kLeaseMagic = "RQL1";
constexpr std::size_t kLeaseChecksumBytes = 4;
constexpr std::int64_t kLeaseTimeMax = 1ll << 41;  // About 70 years of milliseconds, so sums of a few fit into nanoseconds.

void put_short_text(std::string& out, std::string_view text) {
  text = text.substr(0, UINT8_MAX);
  put8(out, static_cast<std::uint8_t>(text.size()));
  out += text;
}

void put_time(std::string& out, std::int64_t time) {
  put64(out, static_cast<std::uint64_t>(std::clamp(time, -kLeaseTimeMax, kLeaseTimeMax)));
}

// After the first field that is cut off or out of range, ok() is false and the values mean nothing.
class LeaseReader {
 public:
  explicit LeaseReader(ConstBuf bytes) : rest_(bytes) {}

  bool ok() const { return ok_; }
  bool at_end() const { return rest_.empty(); }

  std::uint64_t number(std::size_t bytes) {
    std::uint64_t value = 0;
    for (const std::byte byte : take(bytes)) value = value << 8 | std::to_integer<std::uint64_t>(byte);
    return value;
  }
  std::int64_t time() {
    const auto value = static_cast<std::int64_t>(number(8));
    ok_ = ok_ && value >= -kLeaseTimeMax && value <= kLeaseTimeMax;
    return value;
  }
  std::string text() { return std::string(text_of(take(number(1)))); }

 private:
  ConstBuf take(std::size_t bytes) {
    ok_ = ok_ && bytes <= rest_.size();
    const ConstBuf taken = rest_.first(ok_ ? bytes : 0);
    rest_ = rest_.subspan(taken.size());
    return taken;
  }

  ConstBuf rest_;
  bool ok_ = true;
};

SavedLease read_lease(LeaseReader& in) {
  SavedLease lease;
  for (std::string* text : {&lease.topic, &lease.channel, &lease.address, &lease.user_agent}) *text = in.text();
  for (std::uint64_t* number : {&lease.start_id, &lease.number}) *number = in.number(8);
  for (std::int64_t* time : {&lease.began_unix, &lease.age_ms}) *time = in.time();
  for (std::uint64_t count = in.number(2); count > 0 && in.ok(); --count) {
    SavedJob& job = lease.jobs.emplace_back();
    job.position = in.number(8);
    job.id = in.number(8);
    job.attempts = static_cast<std::uint16_t>(in.number(2));
    for (std::int64_t* time : {&job.lease_ms, &job.used_ms, &job.remaining_ms}) *time = in.time();
  }
  return lease;
}

}  // namespace

std::string encode_leases(const LeaseFile& file) {
  std::string out(kLeaseMagic);
  put64(out, file.revision);
  for (const SavedLease& lease : file.leases) {
    for (const std::string* text : {&lease.topic, &lease.channel, &lease.address, &lease.user_agent}) put_short_text(out, *text);
    for (const std::uint64_t number : {lease.start_id, lease.number}) put64(out, number);
    for (const std::int64_t time : {lease.began_unix, lease.age_ms}) put_time(out, time);
    put16(out, static_cast<std::uint16_t>(lease.jobs.size()));
    for (const SavedJob& job : lease.jobs) {
      put64(out, job.position);
      put64(out, job.id);
      put16(out, job.attempts);
      for (const std::int64_t time : {job.lease_ms, job.used_ms, job.remaining_ms}) put_time(out, time);
    }
  }
  put32(out, crc32c(bytes_of(out)));
  return out;
}

std::expected<LeaseFile, std::string> decode_leases(ConstBuf file) {
  if (file.size() < kLeaseMagic.size() + kLeaseChecksumBytes || !text_of(file).starts_with(kLeaseMagic))
    return std::unexpected(std::string("it is not a file of leases"));
  const ConstBuf content = file.first(file.size() - kLeaseChecksumBytes);
  if (load32(file.data() + content.size()) != crc32c(content)) return std::unexpected(std::string("its checksum does not match"));
  LeaseReader in(content.subspan(kLeaseMagic.size()));
  LeaseFile out{.revision = in.number(8)};
  while (in.ok() && !in.at_end()) {
    const SavedLease& lease = out.leases.emplace_back(read_lease(in));
    if (std::ranges::adjacent_find(lease.jobs, std::greater_equal(), &SavedJob::id) != lease.jobs.end())
      return std::unexpected(std::string("the jobs of a lease are out of order"));
  }
  if (!in.ok()) return std::unexpected(std::string("a lease is cut off or has an impossible time"));
  return out;
}

}  // namespace rq::storage
