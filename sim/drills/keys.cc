// A Channel's max_running_per_key, as its workers see it through retries, reloads, stops and crashes.
#include <fmt/format.h>

#include <map>
#include <set>
#include <utility>

#include "core/base/attributes.h"
#include "core/base/bytes.h"
#include "core/base/crc32c.h"
#include "core/storage/format/sidecar.h"
#include "sim/drills/broker_scene.h"
#include "sim/drills/crew.h"

namespace rq::sim::drills {
namespace {

constexpr Number kKeysReloadMs = 2'000 + kAtOnce;
constexpr Number kKeysLeaseMs = 1'500;  // A crash pauses keys for so long.

void declare_key_slots(BrokerProcess& broker, Number slots) {
  broker.config.storage.feature_level = 4;
  broker.config.queue.topics_file = "topics.toml";
  broker.config.queue.http_consumers = true;
  broker.config.queue.message_timeout_ms = kKeysLeaseMs;
  broker.config.shutdown.grace_seconds = 1;
  broker.process().disk().put(
      "topics.toml", fmt::format("[[topics]]\nname = 't'\nhome = {}\nchannels = [{{ name = 'c'{} }}]\n", broker.config.node.id,
                                 slots > 0 ? fmt::format(", max_running_per_key = {}", slots) : ""));
}

// It publishes jobs whose bodies are "KEY NUMBER", and judges each start. A job without a key has "-".
class KeyLedger {
 public:
  KeyLedger(BrokerScene& scene, Crew& crew) : s_(scene), crew_(crew) {
    crew.on_start = [this](const std::string& body) { judge(body); };
  }

  void publish(Number count) {
    std::string batch(4, '\0');
    put32(batch, static_cast<std::uint32_t>(count));
    for (; count > 0; --count) {
      const std::string key = draw_key();
      std::string message;
      put_attributes(message, {key == "-" ? Text() : Text(key)});
      message += fmt::format("{} {}", key, ++published_);
      put32(batch, static_cast<std::uint32_t>(message.size()));
      batch += message;
    }
    s_.post("/mpub?topic=t&binary=attributes", batch);
  }
  void expect_all_started() { s_.equal(std::ssize(started_), published_, "jobs that have started"); }

  Number slots = 0;  // that each key may use; 0: any number
  bool in_order = false;

 private:
  static std::string key_of(const std::string& body) { return body.substr(0, body.find(' ')); }

  // "ooexii" and "qxcdxd" are one key to 0.17.0.
  std::string draw_key() {
    const Number kind = s_.draw(0, 9);
    if (kind == 0) return "-";
    return kind < 4 ? "busy" : kind == 4 ? (s_.coin() ? "ooexii" : "qxcdxd") : fmt::format("key{}", s_.draw(1, keys_));
  }

  void judge(const std::string& body) {
    started_.insert(body);
    const std::string key = key_of(body);
    if (key == "-") return;
    const Number running = std::ranges::count(crew_.running_jobs(), key, &KeyLedger::key_of);
    if (slots > 0) s_.at_most(running, slots, fmt::format("at the start of \"{}\", jobs of one key that overlap", body));
    const Number number = number_after(body, " ");
    if (in_order) s_.at_most(latest_[key], number, fmt::format("\"{}\" starts after its successor: the key's latest job", body));
    latest_[key] = std::max(latest_[key], number);
  }

  BrokerScene& s_;
  Crew& crew_;
  const Number keys_ = s_.one_of({1, 4, 40});
  Number published_ = 0;
  std::set<std::string> started_;
  std::map<std::string, Number> latest_;
};

void start_keyed(BrokerScene& s, Crew& crew, Number slots) {
  declare_key_slots(s.process, slots);
  s.vary_storage();
  s.config.limits.node_gap_bytes = s.one_of({1, 1'500, 6'000, 1 << 28});
  s.config.storage.message_index_cache_bytes = s.one_of({64 << 10, 64 << 20});
  s.start();
  s.post("/topic/create?topic=t");
  crew.job_ms_max = s.one_of({0, 10, 40});
  crew.retry_ms = s.one_of({0, 30});
  crew.hire(s.draw(0, 2), s.draw(2, 4), s.draw(1, 5));
}

// As 0.17.0 writes them, with the 24 bits of each envelope.
void write_sidecars_of_version_2(BrokerScene& s) {
  using namespace storage;
  for (const std::string& path : s.files(".rqidx")) {
    std::string file = s.disk.content(path);
    const std::string segment = s.disk.content(path.substr(0, path.rfind('.')) + ".rqlog");
    SidecarHeader header;
    if (decode_sidecar_header(bytes_of(file), file.size(), segment.size(), header) != nullptr || !header.has_keys) continue;
    std::byte* const bytes = std::as_writable_bytes(std::span(file)).data();
    for (std::uint64_t at = header.entry_offset(0); at < file.size(); at += kMetadataEntryBytes) {
      MessageMeta message;
      s.expect(decode_metadata_entry(bytes_of(file).subspan(at), header, message) == nullptr, "an intact sidecar");
      const std::uint64_t check = message.key_hash == 0 ? 0 : load32(bytes_of(segment).data() + message.body_offset + 12);
      store64(bytes + at + 32, message.log_index);
      store64(bytes + at + 40, check << kBodyOffsetBits | message.body_offset);
      store32(bytes + at + 56, crc32c({bytes + at, 56}));
    }
    bytes[4] = std::byte{2};
    store32(bytes + 28, crc32c(bytes_of(file).subspan(kSidecarHeaderBytes)));
    store32(bytes + 56, crc32c({bytes, 56}));
    s.disk.put(path, file);
  }
}

// HTTP workers keep their jobs through a clean stop. A crash voids their leases, so what they then hold doesn't count.
void restart_under_work(BrokerScene& s, Crew& crew) {
  const auto how = static_cast<Ending>(s.draw(0, 2));
  if (how == Ending::stop) {
    s.process.request_stop();
    crew.work(10'000, [&] { return s.process.ended().has_value(); });
    crew.work(10);
  }
  s.end(how == Ending::stop ? Ending::kill : how);
  how == Ending::stop ? write_sidecars_of_version_2(s) : crew.drop_jobs();
  s.start();
  crew.connect();
}

// A stop gives a lease 30 s more. Otherwise nothing but a pause may keep the workers from finishing a job.
void drain_keys(BrokerScene& s, Crew& crew) {
  constexpr Number kIdleMsMax = 30'000 + 2 * kKeysLeaseMs;
  std::uint64_t depth = s.channel().depth;
  for (Number moved_at = s.now(); depth > 0 && s.now() < moved_at + kIdleMsMax;) {
    crew.work(250);
    if (const std::uint64_t left = s.channel().depth; left < std::exchange(depth, left)) moved_at = s.now();
  }
  s.counts(depth + s.channel().waiting_for_key, 0, "after the keys have drained, jobs that are left");
}

void finish_keyed(BrokerScene& s, Crew& crew, KeyLedger& ledger) {
  drain_keys(s, crew);
  ledger.expect_all_started();
  crew.go_home();
}

}  // namespace

void the_jobs_of_a_key_run_in_order(BrokerScene& s) {
  Crew crew(s, "broker", "broker");
  KeyLedger ledger(s, crew);
  ledger.slots = 1;
  ledger.in_order = true;
  start_keyed(s, crew, 1);
  for (int round = 0; round < 5; ++round) {
    ledger.publish(s.draw(1, 40));
    const std::int64_t usual_ns = std::exchange(s.disk.faults.latency_ns_max, s.one_of({1, 20}) * kMillisecond);
    crew.work(s.draw(1, 300) + (s.coin() ? kKeysLeaseMs : 0));
    s.disk.faults.latency_ns_max = usual_ns;
    restart_under_work(s, crew);
  }
  finish_keyed(s, crew, ledger);
}

// Jobs that have started under a higher limit still have their retries, so a lower one is judged once they are finished.
void a_limit_for_each_key_changes_under_work(BrokerScene& s) {
  Crew crew(s, "broker", "broker");
  KeyLedger ledger(s, crew);
  Number slots = ledger.slots = s.draw(0, 3);
  start_keyed(s, crew, slots);
  for (int round = 0; round < 2; ++round) {
    declare_key_slots(s.process, slots = s.draw(0, 3));
    ledger.slots = ledger.slots == 0 || slots == 0 ? 0 : std::max(ledger.slots, slots);
    for (const Number end = s.now() + kKeysReloadMs; s.now() < end; crew.work(300)) ledger.publish(s.draw(1, 30));
    drain_keys(s, crew);
    ledger.slots = slots;
    ledger.publish(40);
    crew.work(s.draw(1, 100));
    if (s.coin()) restart_under_work(s, crew);
  }
  finish_keyed(s, crew, ledger);
}

}  // namespace rq::sim::drills
