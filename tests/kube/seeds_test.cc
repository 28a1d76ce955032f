// The client and the simulated API server under everything that goes wrong between them: lost, late and cut answers, resets,
// throttling, forgotten versions, a server that dies and comes back.
#include <gtest/gtest.h>

#include <boost/json/parse.hpp>
#include <map>
#include <set>

#include "sim/kube/api_server.h"
#include "tests/kube/asker.h"

namespace rq::kube::test {
namespace {

using What = Event::What;

// What a watch says is there: each name with its version.
struct Informer {
  std::map<std::string, std::string, std::less<>> objects;
  std::uint64_t version = 0;
  std::size_t lists = 0, taken = 0;

  void take(const std::vector<Event>& told) {
    for (; taken < told.size(); ++taken) {
      const Event& event = told[taken];
      if (event.what == What::troubled || event.what == What::resumed) continue;
      const std::string_view now = event.what == What::listed ? std::string_view(event.version) : version_of(event.object);
      const std::uint64_t said = std::stoull(std::string(now));
      EXPECT_TRUE(event.what == What::listed ? said >= version : said > version) << said << " behind " << version;
      version = said;
      if (event.what == What::listed) {
        ++lists;
        objects.clear();
        for (const Json& item : event.items) objects[std::string(name_of(item))] = version_of(item);
      } else if (event.what == What::changed) {
        objects[std::string(name_of(event.object))] = now;
      } else {
        objects.erase(std::string(name_of(event.object)));
      }
    }
  }
};

class Seed {
 public:
  explicit Seed(std::uint64_t seed)
      : world_(seed, {}), random_(world_.random("test")), server_(world_, world_.make_disk("server"), "server", "0.0.0.0:80") {
    server_.start();
    Config config;
    config.server = {.host = server_.process().ip(), .authority = server_.process().ip(), .target = "/"};
    asker_ = std::make_unique<SimAsker>(world_, config);
    kind_ = sim::find_kind("", "v1", "configmaps");
    make_trouble();
  }

  void run() {
    const RequestId watch = asker_->start({.verb = Verb::watch, .resource = kConfigMaps, .name_space = "default", .page = 3});
    for (int step = 0; step < 150; ++step) {
      change();
      if (random_.chance(20)) restart();
      world_.run_for(static_cast<std::int64_t>(random_.below(2'000)) * kMillisecond);
      informer_.take(asker_->told(watch));
    }
    server_.faults = {};
    world_.net() = {};
    EXPECT_TRUE(asker_->run_until([&] { return asker_->shard().client.requests() == 1; })) << "a request never ended";
    judge_changes();
    // Within the longest pause and the longest watch everything is known.
    world_.run_for(150 * kSecond);
    informer_.take(asker_->told(watch));
    std::map<std::string, std::string, std::less<>> there;
    for (const auto& [place, object] : server_.store().state_at(server_.store().version(), *kind_))
      there[place.name] = version_of(*object);
    EXPECT_EQ(informer_.objects, there);
    EXPECT_TRUE(asker_->stop());
  }
  std::size_t lists() const { return informer_.lists; }
  std::size_t unsure() const { return unsure_; }

 private:
  void make_trouble() {
    const auto rate = [&](std::uint32_t most) {
      return random_.chance(512) ? static_cast<std::uint32_t>(random_.below(most)) : 0;
    };
    sim::ApiFaults& faults = server_.faults;
    faults.lose_request = rate(100);
    faults.lose_answer = rate(100);
    faults.cut_answer = rate(100);
    faults.late = rate(300);
    faults.throttle = rate(200);
    faults.fail = rate(100);
    faults.forget = rate(300);
    faults.end_watch = rate(200);
    faults.lag_ns_max = rate(1'000) * kMillisecond;
    world_.net().reset = rate(5);
    world_.net().refuse = rate(100);
    server_.bookmark_ns = (1 + rate(60)) * kSecond;
  }

  void restart() {
    server_.process().kill();
    world_.run_for(static_cast<std::int64_t>(random_.below(3'000)) * kMillisecond);
    remember();
    server_.start();
  }

  // Each change leaves a key of its own in the object, or makes or removes one.
  void change() {
    const std::string name = "m" + std::to_string(random_.below(8));
    Request request{.verb = Verb::merge, .resource = kConfigMaps, .name_space = "default", .name = name};
    const std::uint64_t kind = random_.below(8);
    if (kind == 0) {
      request.verb = Verb::remove;
    } else if (kind < 4) {
      request.verb = Verb::create;
      request.name.clear();
      request.body = boost::json::object{{"metadata", boost::json::object{{"name", name}}}};
    } else {
      request.body = boost::json::object{{"data", boost::json::object{{"k" + std::to_string(changes_.size()), "v"}}}};
    }
    const bool leaves_key = request.verb == Verb::merge;
    const RequestId id = asker_->start(std::move(request));
    if (leaves_key) changes_.emplace_back(id, "k" + std::to_string(changes_.size()));
  }

  // Before the server may forget it.
  void remember() {
    for (const sim::Change& change : server_.store().changes()) {
      if (change.place.kind != kind_ || change.after == nullptr) continue;
      if (const Json* data = find(*change.after, {"data"}))
        for (const auto& [key, value] : data->as_object()) made_.emplace(key.data(), key.size());
    }
  }

  // A change that was answered was made; one that failed was not, unless its failure says that it may have been.
  void judge_changes() {
    remember();
    for (const auto& [id, key] : changes_) {
      const Event& event = asker_->told(id).front();
      if (event.what == What::failed && event.failure.may_have_happened) {
        ++unsure_;
      } else {
        EXPECT_EQ(made_.contains(key), event.what == What::done) << key << " " << event.failure.text();
      }
    }
  }

  sim::World world_;
  Random random_;
  sim::ApiServer server_;
  const sim::Kind* kind_ = nullptr;
  std::unique_ptr<SimAsker> asker_;
  Informer informer_;
  std::vector<std::pair<RequestId, std::string>> changes_;
  std::set<std::string, std::less<>> made_;  // keys that some object had
  std::size_t unsure_ = 0;
};

TEST(KubeSeeds, OnlyAReadThatMayBeOldIsBehind) {
  sim::World world(3, {});
  sim::ApiServer server(world, world.make_disk("server"), "server", "0.0.0.0:80");
  server.start();
  server.faults.lag_ns_max = kSecond;
  Config config;
  config.server = {.host = server.process().ip(), .authority = server.process().ip(), .target = "/"};
  SimAsker asker(world, config);
  Request read{.resource = kConfigMaps, .name_space = "default", .name = "a"};
  Request write{.verb = Verb::apply, .resource = kConfigMaps, .name_space = "default", .name = "a", .manager = "m"};
  int behind = 0;
  for (int i = 0; i < 100; ++i) {
    write.body =
        boost::json::object{{"apiVersion", "v1"}, {"kind", "ConfigMap"}, {"data", boost::json::object{{"k", std::to_string(i)}}}};
    const std::string version(version_of(asker.ask(write).object));
    read.may_be_old = false;
    EXPECT_EQ(version_of(asker.ask(read).object), version);
    read.may_be_old = true;
    behind += version_of(asker.ask(read).object) == version ? 0 : 1;
  }
  EXPECT_GT(behind, 50);
  EXPECT_TRUE(asker.stop());
}

TEST(KubeSeeds, AnAnswerThatIsOvertakenArrivesBehindTheWatch) {
  sim::World world(3, {});
  sim::ApiServer server(world, world.make_disk("server"), "server", "0.0.0.0:80");
  server.start();
  server.faults = {.overtaken = 1'024, .lag_ns_max = 5 * kSecond};
  SimAsker asker(world, {.server = {.host = server.process().ip(), .authority = server.process().ip(), .target = "/"}});
  const Resource pods{"", "v1", "pods"};
  const RequestId watch = asker.start({.verb = Verb::watch, .resource = pods, .name_space = "default"});
  world.run_for(kSecond);
  const Json pod = boost::json::parse(R"({"metadata":{"name":"a"},"spec":{"containers":[{"name":"c","image":"i"}]}})");
  for (int i = 0; i < 10; ++i) {
    const Event made = asker.ask({.verb = Verb::create, .resource = pods, .name_space = "default", .body = pod});
    EXPECT_EQ(asker.shard().told[watch].back().what, What::changed);
    const Event gone = asker.ask({.verb = Verb::remove, .resource = pods, .name_space = "default", .name = "a"});
    EXPECT_EQ(asker.shard().told[watch].back().what, What::deleted);
    EXPECT_EQ(uid_of(gone.object), uid_of(made.object));
  }
  EXPECT_TRUE(asker.stop());
}

TEST(KubeSeeds, NothingIsMissedAndNoChangeIsMisreported) {
  std::size_t lists = 0, unsure = 0;
  for (std::uint64_t number = 1; number <= 100 && !testing::Test::HasFailure(); ++number) {
    SCOPED_TRACE("seed " + std::to_string(number));
    Seed seed(number);
    seed.run();
    lists += seed.lists();
    unsure += seed.unsure();
  }
  EXPECT_GT(lists, 150u) << "watches have to begin anew";
  EXPECT_GT(unsure, 50u);
}

}  // namespace
}  // namespace rq::kube::test
