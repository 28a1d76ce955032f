#include "sim/kit/caller.h"

#include <memory>
#include <optional>
#include <utility>

#include "core/base/check.h"
#include "sim/kit/link.h"

namespace rq::sim {

class Caller::Shard final : public io::Shard {
 public:
  Shard(World& world, io::Host& host) : world_(world), host_(host) {}

  void begin(std::string address, std::string request, std::int64_t limit_ns, Then then) {
    RQ_CHECK(!then_);
    address_ = std::move(address);
    request_ = std::move(request);
    then_ = std::move(then);
    until_ = world_.now() + limit_ns;
  }

  void expire(Now now) override {
    if (now.mono < until_) return;
    until_ = Instant::never();
    if (link_) link_->close();
  }
  void settle(Now) override {
    if (!then_) return;
    if (!link_) {
      link_ = std::make_unique<Link>(host_);
      link_->open(address_, until_);
    }
    if (link_->connected() && !std::exchange(sent_, true)) link_->send(request_);
    if (!reply_) {
      reply_ = parse_reply(link_->inbox, link_->ended());
      if (reply_) link_->close();
    }
    if (!link_->ended() || !link_->idle()) return link_->submit();
    world_.at(0, [then = std::exchange(then_, nullptr), reply = std::exchange(reply_, std::nullopt).value_or(HttpReply{})] {
      then(reply);
    });
    link_.reset();
    sent_ = false;
    until_ = Instant::never();
  }
  Instant next_deadline() const override { return until_; }

 private:
  World& world_;
  io::Host& host_;
  std::string address_, request_;
  Then then_;
  Instant until_ = Instant::never();
  std::unique_ptr<Link> link_;
  bool sent_ = false;
  std::optional<HttpReply> reply_;
};

Caller::Caller(World& world, SimDisk& disk, std::string_view name)
    : process_(world.make_process(name, disk, [&world](io::Host& host, io::Turn&) {
        return std::unique_ptr<io::Shard, void (*)(io::Shard*)>(new Shard(world, host),
                                                                [](io::Shard* shard) { delete static_cast<Shard*>(shard); });
      })) {
  process_.start();
}

void Caller::ask(std::string address, std::string request, std::int64_t limit_ns, Then then) {
  static_cast<Shard*>(process_.shard())->begin(std::move(address), std::move(request), limit_ns, std::move(then));
  process_.poke();
}

}  // namespace rq::sim
