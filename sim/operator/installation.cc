// Nothing rises or opens unasked. A seed is an installation of 0.16.0, or with the key `fresh` a new one.
//
//  JI1 No Broker writes a higher storage feature level than the spec has ever had, also if it was added later. The exception is a
//      new installation without a level, in which new data gets the highest.
//  JI2 Workers can pull only in a new installation with followOwners, and at rest they can there from every Broker.
//  JI3 Without allowedFrom, the policies admit every Pod in an old installation, and never in a new one.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json/serialize.hpp>

#include "core/config/level_choice.h"
#include "sim/operator/part.h"

namespace rq::sim::ops {
namespace {

class Installation final : public Part {
 public:
  using Part::Part;

  void begin() override {
    uid_ = kube::uid_of(*site_.queue());
    if (site_.plan().gets_default_level()) level_max_ = broker::highest_level();
    note_level(*site_.queue());
    site_.on_change.emplace_back([this](const Change& change) {
      if (change.after == nullptr) return;
      if (change.place.kind->name == "RustQueue") note_level(*change.after);
      if (change.place.kind->name == "Pod") judge_broker(change.place.name);
    });
  }

  std::string defect_of(const Deed& deed, const kube::Json& queue) override {
    if (deed.kind() != "NetworkPolicy" || kube::find(deed.body, {"spec", "ingress"}) == nullptr) return {};
    if (!kube::list_at(queue, {"spec", "networkPolicy", "allowedFrom"}).empty()) return {};
    if (deed.name() != "q-broker-ingress" && deed.name() != "q-internal") return {};
    if (kube::text_at(queue, {"status", "phase"}) == "ReconcileError") return {};  // It only narrows the ranges of what is there.
    const bool admits_all = boost::json::serialize(deed.body).find(R"({"namespaceSelector":{}})") != std::string::npos;
    const bool is_new = site_.plan().fresh != 0 || kube::uid_of(queue) != uid_;
    return admits_all == is_new ? fmt::format("JI3: {} admits {}", deed.text(), admits_all ? "every Pod" : "fewer Pods") : "";
  }

  void audit() override {
    for (const std::string& pod : site_.broker_pods()) {
      judge_broker(pod);
      const broker::Broker* broker = site_.broker(pod);
      if (broker != nullptr && pulls() && !broker->config().queue.http_consumers) site_.fail("JI2: nobody can pull from " + pod);
    }
  }

 private:
  bool pulls() const { return site_.plan().fresh != 0 && site_.plan().follow != 0; }

  void note_level(const kube::Json& queue) {
    const auto asked = static_cast<std::uint64_t>(kube::number_at(queue, {"spec", "storageFeatureLevel"}).value_or(1));
    level_max_ = std::max(level_max_, asked);
  }

  // A reinstall is a new installation, so only the volumes that it finds stay as they are (reinstall.cc).
  void judge_broker(const std::string& pod) {
    const Object queue = site_.queue();
    if (queue == nullptr || kube::uid_of(*queue) != uid_) return;
    const broker::Broker* broker = site_.broker(pod);
    if (broker == nullptr) return;
    if (broker->config().storage.feature_level > level_max_)
      site_.fail(fmt::format("JI1: {} has a level that nobody asked for", pod));
    if (broker->config().queue.http_consumers && !pulls()) site_.fail(fmt::format("JI2: workers can pull from {} unasked", pod));
  }

  std::string uid_;
  std::uint64_t level_max_ = 1;
};

}  // namespace

std::unique_ptr<Part> installation(Site& site, Traffic& traffic) { return std::make_unique<Installation>(site, traffic); }

}  // namespace rq::sim::ops
