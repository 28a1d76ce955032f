// Three teams declare Topics in ConfigMaps, beside spec.topics. Each has a size limit and a replay window of its own, and adds a
// Channel to a shared entry. They edit, break and delete their sources while Brokers roll and operators crash.
//
//  JAT1 Once the Brokers' file has a version of a source, it keeps that or a later one until the source is deleted. Only a person
//       who deletes the Brokers' ConfigMap may make the operator forget it.
//  JAT2 No part of a refused version gets into the file.
//  JAT3 While one source is broken, it has an Event, and another team's change reaches every Broker.
//  JAT4 At rest, the Brokers have the latest version of each source, and nothing of a deleted one.
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "core/base/json_writer.h"
#include "services/program/topics_file.h"
#include "sim/operator/part.h"

namespace rq::sim::ops {
namespace {

class AppTopics final : public Part {
 public:
  using Part::Part;

  void begin() override {
    if (!is_planned()) return;
    site_.on_change.emplace_back([this](const Change& change) { on_change(change); });
    edit(0);
    site_.timetable().every("edits of topics ConfigMaps", 6'000, [this](Random& draws) { meddle(draws); });
  }

  void heal() override {
    for (std::size_t team = 0; team < teams_.size(); ++team)
      if (teams_[team].broken) edit(team);
  }

  void probe() override {
    if (!is_planned()) return;
    edit(0);
    if (!await_brokers("JAT4")) return;
    break_source(0, Mistake::syntax);
    edit(1);
    if (!await_brokers("JAT3")) return;
    if (!site_.wait([this] { return has_refusal_event(0); }, 60 * kSecond)) site_.fail("JAT3: a broken source has no Event");
    edit(0);
    await_brokers("JAT4");
  }

 private:
  enum class Mistake : std::uint8_t { syntax, unknown_key, no_file, conflict, no_home, impossible_home, count };
  struct Team {
    bool exists = false, broken = false;
    std::uint64_t serial = 0;  // of its latest valid version
    std::uint64_t born = 1;    // the first serial since it was last deleted
    std::uint64_t owed = 0;    // JAT1
  };

  bool is_planned() const { return site_.plan().declared == 2; }
  static std::string source_name(std::size_t team) { return fmt::format("team{}-topics", team); }

  // The serial is in the replay window.
  static std::string entries_of(std::size_t team, std::uint64_t serial) {
    return fmt::format(
        "[[topics]]\nname = 'team{0}.*'\nmax_backlog_bytes = '1GiB'\nkeep_finished_seconds = {1}\n"
        "[[topics]]\nname = 'shared.*'\nchannels = [{{ name = 'team{0}', max_deliveries = 3 }}]\n",
        team, serial);
  }

  // 0 unless all of its entries are there.
  static std::uint64_t serial_in(const declared::Declarations& all, std::size_t team) {
    const declared::Entry *own = all.find(fmt::format("team{}.a", team), ".DLQ"), *shared = all.find("shared.a", ".DLQ");
    const bool whole = own != nullptr && own->max_backlog_bytes > 0 && shared != nullptr &&
                       shared->channel(fmt::format("team{}", team)) != nullptr;
    return whole ? own->keep_finished_seconds : 0;
  }

  void write(std::size_t team, std::string_view key, const std::string& text) {
    if (!std::exchange(teams_[team].exists, true)) {
      site_.create("ConfigMap", fmt::format(R"({{"apiVersion":"v1","kind":"ConfigMap","data":{{"{}":{}}},
          "metadata":{{"name":"{}","namespace":"default","labels":{{"rustqueue.io/topics":"q"}}}}}})",
                                            key, json_quoted(text), source_name(team)));
      return;
    }
    site_.merge("ConfigMap", source_name(team),
                fmt::format(R"({{"data":{{"{}":null,"{}":{}}}}})", key == "topics.toml" ? "topics.txt" : "topics.toml", key,
                            json_quoted(text)));
  }

  void edit(std::size_t team) {
    teams_[team].broken = false;
    write(team, "topics.toml", entries_of(team, ++teams_[team].serial));
    site_.count("edits of topics ConfigMaps");
  }

  void break_source(std::size_t team, Mistake mistake) {
    constexpr const char* kLines[] = {"[[topics",
                                      "colour = 1",
                                      "",
                                      "[[topics]]\nname = 'lossy'\nmax_backlog_bytes = '1GiB'",
                                      "channels = [{ name = 'c', max_running = 1 }]",
                                      "home = 999"};
    static_assert(std::size(kLines) == static_cast<std::size_t>(Mistake::count));
    teams_[team].broken = true;
    write(team, mistake == Mistake::no_file ? "topics.txt" : "topics.toml",
          fmt::format("[[topics]]\nname = 'refused.*'\n{}\n", kLines[static_cast<std::size_t>(mistake)]));
    site_.count("broken topics ConfigMaps");
  }

  void remove(std::size_t team) {
    if (!teams_[team].exists) return;
    teams_[team] = {.serial = teams_[team].serial, .born = teams_[team].serial + 1};
    site_.k8s().store().remove({&kind_named("ConfigMap"), "default", source_name(team)}, {}, site_.as_user());
    site_.count("deleted topics ConfigMaps");
  }

  void meddle(Random& draws) {
    const std::size_t team = draws.below(teams_.size());
    const std::uint64_t what = draws.below(8);
    if (what == 0) return remove(team);
    if (what < 5) return edit(team);
    break_source(team, static_cast<Mistake>(draws.below(static_cast<std::uint64_t>(Mistake::count))));
  }

  void on_change(const Change& change) {
    if (change.place.kind->name != "ConfigMap" || change.place.name != "q-config") return;
    if (change.after == nullptr) {
      for (Team& team : teams_) team.owed = 0;
      return;
    }
    const std::string_view text = kube::text_at(*change.after, {"data", "topics.toml"});
    if (text.contains("refused.*")) site_.fail("JAT2: the Brokers' file has an entry of a refused source");
    const declared::Document file = service::parse_topics_file(text).value_or(declared::Document());
    for (std::size_t team = 0; team < teams_.size(); ++team) {
      Team& known = teams_[team];
      const std::uint64_t serial = serial_in(file.declarations, team);
      if (serial < known.owed)
        site_.fail(
            fmt::format("JAT1: the Brokers' file goes from version {} of {} to {}", known.owed, source_name(team), serial));
      if (serial >= known.born) known.owed = serial;
    }
  }

  std::string lag() {
    for (const std::string& pod : site_.broker_pods()) {
      broker::Broker* broker = site_.broker(pod);
      if (pod == site_.lost_broker || pod == site_.hung_pod || broker == nullptr) continue;
      for (std::size_t team = 0; team < teams_.size(); ++team) {
        const std::uint64_t has = serial_in(broker->engine().declarations(), team);
        const std::uint64_t wanted = teams_[team].exists ? teams_[team].serial : 0;
        if (has != wanted) return fmt::format("{} has version {} of {}, and not {}", pod, has, source_name(team), wanted);
      }
    }
    return {};
  }

  bool await_brokers(std::string_view rule) {
    if (site_.wait([this] { return lag().empty(); }, 120 * kSecond)) return true;
    site_.fail(fmt::format("{}: {}", rule, lag()));
    return false;
  }

  bool has_refusal_event(std::size_t team) {
    const Object source = site_.k8s().find("ConfigMap", source_name(team));
    return std::ranges::any_of(site_.k8s().store().all(kind_named("Event")), [&](const Object& event) {
      return kube::text_at(*event, {"involvedObject", "uid"}) == kube::uid_of(*source) &&
             kube::text_at(*event, {"reason"}) == "TopicsRefused";
    });
  }

  std::array<Team, 3> teams_{};
};

}  // namespace

std::unique_ptr<Part> app_topics(Site& site, Traffic& traffic) { return std::make_unique<AppTopics>(site, traffic); }

}  // namespace rq::sim::ops
