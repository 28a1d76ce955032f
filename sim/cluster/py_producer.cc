#include "sim/cluster/py_producer.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "sim/kit/unasked.h"

namespace rq::sim::cluster {
namespace {
constexpr std::int64_t kPyConnectNs = 3 * kSecond;
constexpr std::int64_t kPySilenceNs = 60 * kSecond;  // two heartbeats
}  // namespace

PyProducer::PyProducer(Stage& stage, io::Host& host, std::uint32_t number)
    : stage_(stage),
      host_(host),
      name_("py" + std::to_string(number)),
      random_(host.random.split("writer")),
      bursts_(stage, host.random.split("bursts"), name_) {}

void PyProducer::settle(Now now) {
  if (link_ == nullptr && stage_.publish && now.mono >= connect_at_) connect(now.mono);
  if (link_ == nullptr) return;
  bool broken = false;
  identified_ = login_.run(*link_, now.mono);
  while (const auto frame = identified_ ? take_frame(link_->inbox, now.mono, broken) : std::nullopt) {
    read_by_ = now.mono + kPySilenceNs;
    on_frame(*frame);
  }
  RQ_CHECK(!broken);
  if (now.mono >= read_by_ || (idle() && login_.is_outdated(stage_.credentials))) link_->close();
  if (!link_->ended()) {
    if (identified_) {
      for (Bursts::Publish& due : bursts_.take_due(now.mono)) publish(std::move(due));
    }
    return link_->submit();
  }
  pending_.clear();
  if (!link_->idle()) return;
  link_.reset();
  connect_at_ = now.mono + static_cast<std::int64_t>(10 + random_.below(500)) * kMillisecond;
}

Instant PyProducer::next_deadline() const {
  if (link_ == nullptr) return stage_.publish ? connect_at_ : Instant::never();
  if (link_->ended()) return Instant::never();
  return identified_ ? std::min(read_by_, bursts_.next_deadline()) : read_by_;
}

void PyProducer::connect(Instant now) {
  const bool direct = random_.below(3) == 0;
  const std::uint64_t peer = random_.below(static_cast<std::uint64_t>(direct ? stage_.plan.brokers : stage_.plan.proxies));
  const char* agent = random_.below(2) == 0 ? "pynsq/0.9.1" : "billing/2";
  link_ = std::make_unique<Link>(host_);
  link_->open((direct ? broker_name(peer) : proxy_name(peer)) + ":4150", now + kPyConnectNs);
  link_->send("  V2" +
              identify_command(fmt::format(R"({{"short_id": "{0}", "long_id": "{0}", "client_id": "{0}", "hostname": "{0}", )"
                                           R"("heartbeat_interval": 30000, "feature_negotiation": true, "user_agent": "{1}", )"
                                           R"("tls_v1": {2}}})",
                                           name_, agent, stage_.credentials.tls)));
  login_ = Login(stage_.credentials);
  read_by_ = now + kPySilenceNs;
  sent_ = answered_ = 0;
  identified_ = republished_ = false;
}

void PyProducer::on_frame(const Frame& frame) {
  if (frame.type == 0 && frame.payload == "_heartbeat_") return link_->send("NOP\n");
  const std::uint64_t answered = answered_++;
  if (answered >= sent_) return stage_.fail(unasked_failure(frame));
  if (frame.type == 1) {
    // Such an error says nothing about the other publishes, so the account keeps them as possibly stored.
    const std::size_t failed = std::exchange(pending_, {}).size();
    if (!stage_.publish || std::exchange(republished_, true)) return;
    for (std::size_t i = 0; i < failed; ++i) publish(bursts_.draw());
    return;
  }
  if (pending_.empty()) return;
  const Pending oldest = std::move(pending_.front());
  pending_.pop_front();
  for (const std::string& body : oldest.bodies) stage_.account.acknowledged(body, frame.at);
  if (oldest.number != answered)
    stage_.fail(fmt::format("CR2: {} took the OK of an earlier publish for that of \"{}\"", name_, oldest.bodies.front()));
}

void PyProducer::publish(Bursts::Publish publish) {
  for (const std::string& body : publish.bodies) stage_.account.sent(publish.topic, body);
  link_->send(publish.command);
  pending_.push_back({sent_++, std::move(publish.bodies)});
}

}  // namespace rq::sim::cluster
