// The Brokers, the worker and the function of one run, with the producer, the faults and the administrator.
#pragma once

#include <deque>
#include <memory>
#include <string>

#include "core/ctl/ctl.h"
#include "sim/broker/broker_process.h"
#include "sim/kit/caller.h"
#include "sim/worker/function.h"
#include "sim/worker/old_brokers.h"

namespace rq::sim::worker {

class Scene {
 public:
  Scene(std::uint64_t seed, const Plan& plan, bool trace);
  ~Scene() { worker_.kill(); }  // It uses its network.

  void play();

  World world;
  Record record;

 private:
  // The course of the run (scene.cc).
  void set_up();
  void draw_jobs();
  ctl::Command command_for(ctl::Action action) const;
  io::Host& equip_worker(io::Host& host);
  void serve_worker();
  void publish_due();
  void drain();
  void read_letters();
  void look_at_ready();
  void look_at_flight();
  void diagnose();
  std::string run_ctl(ctl::Command command);
  HttpReply ask(std::size_t broker, std::string_view method, std::string_view target, std::string_view body = {});
  std::string stats_of(std::size_t broker) { return ask(broker, "GET", "/stats?format=json&topic=jobs").body; }

  // The troubles (scene_troubles.cc).
  void schedule_troubles();
  void now_and_then(std::int64_t mean_ms, void (Scene::*action)());
  void restart_function();
  void harm_broker();
  void stop_worker();
  void edit_headers();
  void rotate_secret();
  static std::string secret(std::int64_t number) { return "secret-" + std::to_string(number); }
  static std::string users_text(std::int64_t first_secret, std::int64_t last_secret);
  void administer();
  void undo_administration();
  std::int64_t up_to(std::int64_t most) { return static_cast<std::int64_t>(random_.below(static_cast<std::uint64_t>(most) + 1)); }

  const Plan plan_;
  Random random_;
  Function function_;
  std::deque<BrokerProcess> brokers_;
  Caller caller_;
  std::unique_ptr<OldBrokers> network_;  // of the worker
  ProgramProcess worker_, shell_;
  ctl::Command shell_command_;
  std::string shell_output_;
  std::size_t published_ = 0;
  std::int64_t secrets_ = 0;  // the number of the one in the worker's file
  bool rotating_ = false;
};

}  // namespace rq::sim::worker
