#include "sim/kit/program_process.h"

#include <algorithm>
#include <utility>

#include "io/sim/recorder.h"

namespace rq::sim {

class ProgramProcess::Shard final : public io::Shard {
 public:
  Shard(ProgramProcess& owner, io::Host& host, io::Turn& turn)
      : owner_(owner), boot_(owner.boots), turn_(turn), program_(owner.make_(host, turn)), shard_(*program_) {}

  void expire(Now now) override { shard_.expire(now); }
  void settle(Now now) override {
    shard_.settle(now);
    const bool idle = turn_.delivered() == delivered_ && shard_.next_deadline() <= now.mono;
    delivered_ = turn_.delivered();
    owner_.idle_turns = idle ? owner_.idle_turns + 1 : 0;
    owner_.idle_turns_max = std::max(owner_.idle_turns_max, owner_.idle_turns);
    if (owner_.after_turn) owner_.after_turn(now);
    if (program_->ended() == nullptr || reported_) return;
    reported_ = true;
    owner_.world_.at(0, [&owner = owner_, boot = boot_, end = *program_->ended()] {
      if (owner.boots != boot || !owner.running()) return;
      owner.process_.kill();
      owner.ended = end;
      if (owner.on_end) owner.on_end(end);
    });
  }
  Instant next_deadline() const override { return shard_.next_deadline(); }

  io::Program& program() const { return *program_; }

 private:
  ProgramProcess& owner_;
  const std::uint64_t boot_;
  io::Turn& turn_;
  const std::unique_ptr<io::Program> program_;
  io::ProgramShard shard_;
  std::uint64_t delivered_ = 0;
  bool reported_ = false;
};

ProgramProcess::ProgramProcess(World& world, std::string_view name, SimDisk& disk, Make make)
    : world_(world), make_(std::move(make)), process_(world.make_process(name, disk, [this](io::Host& host, io::Turn& turn) {
        return std::unique_ptr<io::Shard, void (*)(io::Shard*)>(new Shard(*this, host, turn),
                                                                [](io::Shard* shard) { delete static_cast<Shard*>(shard); });
      })) {
  world.recorder().activity(name).is_program = true;
}

void ProgramProcess::boot() {
  if (running()) return;
  ++boots;
  idle_turns = 0;
  ended.reset();
  process_.start();
  process_.poke();
}

void ProgramProcess::kill() { process_.kill(); }

void ProgramProcess::request_stop() {
  if (!running()) return;
  program().request_stop();
  process_.poke();
}

io::Program& ProgramProcess::program() const {
  RQ_CHECK(running());
  return static_cast<Shard*>(process_.shard())->program();
}

}  // namespace rq::sim
