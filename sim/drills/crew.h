// Workers of both protocols for the Channel "c" of the Topic "t", which all run at the same time. They record what a third party
// would see: when each job starts, and how many run at once.
#pragma once

#include <map>

#include "sim/drills/scene.h"

namespace rq::sim::drills {

class Crew {
 public:
  struct Record {
    std::vector<Number> starts_us;
    Number running_max = 0;  // at any start
  };

  Crew(Scene& scene, std::string nsq_host, std::string http_host)
      : s_(scene), nsq_host_(std::move(nsq_host)), http_host_(std::move(http_host)) {}

  void hire(Number nsq_workers, Number http_workers, Number slots);
  void connect();  // also after a restart; HTTP workers keep their jobs
  // A job that arrived before the call has no known start, and is left out of the record.
  Record work(Number ms, const std::function<bool()>& until = {});
  void step();     // Several crews can work at once, if the drill lets the time pass.
  void go_home();  // The HTTP workers finish their jobs first.

  void drop_jobs();                               // of the HTTP workers, as if those had restarted
  std::vector<std::string> running_jobs() const;  // their bodies

  Number job_ms_min = 0, job_ms_max = 0;  // One job in eight then fails, and comes again.
  Number retry_ms = 0;
  std::string poison;                                     // A job with this body always fails.
  std::function<void(const std::string& body)> on_start;  // The job is among the running ones.

 private:
  struct NsqWorker {
    Client* client = nullptr;
    std::multimap<Number, Message> jobs{};  // by their end
  };
  struct HttpWorker {
    Client* client = nullptr;
    std::size_t read_bytes = 0;
    enum class Asks : std::uint8_t { nothing, jobs, end } asks = Asks::nothing;
    std::vector<std::string> receipts{}, bodies{};
    bool runs = false;  // its jobs, which all end together
    Number done_at = 0;
  };

  bool fails(const std::string& body) { return s_.draw(0, 7) == 0 || body == poison; }
  void listen(NsqWorker& worker);
  void listen(HttpWorker& worker);
  void act(NsqWorker& worker);
  void act(HttpWorker& worker);
  void note_start(const std::string& body);

  Scene& s_;
  const std::string nsq_host_, http_host_;
  std::vector<NsqWorker> nsq_;
  std::vector<HttpWorker> http_;
  Number slots_ = 1;  // of each worker
  bool leaving_ = false;
  Record record_;
};

}  // namespace rq::sim::drills
