// Fails every disk call of an import and of a catch-up, and cuts the power after each one.
#include "tests/support/every_call.h"

#include <memory>

#include "tests/migration/nsqd_world.h"

namespace rq::migration {
namespace {

using every_call::Interruption;

class TakingOver {
 public:
  sim::World& world() { return w_.world(); }
  sim::SimDisk& disk() { return w_.disk(); }

 protected:
  TakingOver() { w_.config().storage.feature_level = 3; }
  void put_backlog() {
    w_.put_queue("t:c", numbered(1, 4), 0, 2);
    w_.put_queue("u:d", numbered(5, 6));
    nsqd_files_ = w_.nsqd_files();
  }
  std::string losses_at_next_start(bool may_repeat) {
    if (!w_.start()) return "the next start is refused: " + w_.last_exit_reason();
    Bodies got = w_.bodies("t", "c");
    got.merge(w_.bodies("u", "d"));
    if (may_repeat && got.count("1") == 1) {
      const std::set<std::string> distinct(got.begin(), got.end());
      got = Bodies(distinct.begin(), distinct.end());
    }
    if (got != bodies_of(numbered(1, 6))) return fmt::format("the Channels have {}", fmt::join(got, " "));
    return w_.nsqd_files() == nsqd_files_ ? "" : "nsqd's files have changed";
  }

  NsqdWorld w_;
  std::map<std::string, std::string> nsqd_files_;
};

class Importing : public TakingOver {
 public:
  explicit Importing(bool in_place) {
    if (in_place) w_.disk().put("nsq/rustqueue-data/lost+found/kept", "a stranger's");
    w_.put_names(R"({"name":"t","channels":[{"name":"c"}]})");
    put_backlog();
  }
  void start() { w_.importer.boot(); }
  bool ended() { return !w_.importer.running(); }
  void kill() { w_.importer.kill(); }
  std::string report() { return w_.importer.ended->reason; }
  bool may_ignore(const Interruption& failed) const { return failed.call.is({"close"}); }
  std::string losses(const Interruption&) { return losses_at_next_start(false); }
};

// The Broker's whole start, from the first call until it serves.
class CatchingUp : public TakingOver {
 public:
  CatchingUp() {
    w_.put_queue("t:c", numbered(1, 2), 0, 2);
    EXPECT_EQ(w_.import_alone(), "");
    put_backlog();
  }
  void start() { w_.boot(); }
  bool ended() { return !w_.running() || w_.broker().serving(); }
  void kill() { w_.kill(); }
  std::string report() {
    std::string lines;
    for (const std::string& line : w_.log)  // That event has only one file.
      lines += (line.starts_with("warn reserve_unavailable") ? ".rustqueue.reserve: " : "") + line + "\n";
    return lines;
  }
  // A Broker repeats a call that lacks space or a file handle, and makes a sidecar again.
  bool may_ignore(const Interruption& failed) const {
    const std::string& path = failed.call.paths.front();
    return failed.is_shortage() || failed.call.is({"close", "usage"}) || (failed.is_read() && path.ends_with(".rqidx")) ||
           (failed.call.is({"list"}) && path.ends_with("/audit"));
  }
  std::string losses(const Interruption&) { return losses_at_next_start(true); }
};

constexpr std::string_view kTakenOverTo = "nsq/rustqueue-data";

TEST(EveryCall, OfAnImport) {
  EXPECT_EQ(every_call::Trial::findings(kTakenOverTo, [] { return std::make_unique<Importing>(false); }), "");
}

TEST(EveryCall, OfAnImportInPlace) {
  EXPECT_EQ(every_call::Trial::findings(kTakenOverTo, [] { return std::make_unique<Importing>(true); }), "");
}

TEST(EveryCall, OfACatchUp) {
  EXPECT_EQ(every_call::Trial::findings(kTakenOverTo, [] { return std::make_unique<CatchingUp>(); }), "");
}

}  // namespace
}  // namespace rq::migration
