// Holds the operators to what they promise, at each change that they ask the API server for and between them:
//
//  JG1 Only the operator that holds the Lease changes anything.
//  JG2 It deletes a Broker only while every other one serves, and after that Broker has let go of its messages; the only one
//     never, unless it may. A Broker that was unready before its drain may go first, and one whose wait for in-flight messages
//     is over may go with them. For a Topic's home that wait is at most 5 s.
//  JG3 It takes one Broker away at a time, never more, and only one whose acknowledged messages are all finished.
//  JG4 It never deletes a claim, and asks for less only to correct an expansion that failed.
//  JG5 The level of the data format in the configuration never goes down within one installation.
//  JG6 It takes no Broker out of service while another one is.
//
// JG2 and JG6 do not count a Broker that the user scales away, if a third one remains or a lone restart is allowed.
// A look is never newer than the time that it takes: what changed since a pass began does not count against it.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "sim/operator/deed.h"
#include "sim/operator/site.h"

namespace rq::sim::ops {

class Guard {
 public:
  static constexpr std::int64_t kGraceNs = 15 * kSecond;  // a whole pass with slow answers
  static constexpr std::int64_t kHomeWaitSeconds = 5;

  explicit Guard(Site& site) : site_(site) {}
  void begin();  // looks every half second from now on
  void judge(const Deed& deed);

 private:
  struct Broker {
    Instant changed{};  // when it last became ready or unready
    Instant began{};    // this process, to serve
    Instant drained{};  // since when it is out of service; 0: it is not
    Instant ailed{};    // when it last was starting, under disk pressure or without fences
    Instant leaving{};  // when it last was; 0: never
    const ProgramProcess* process = nullptr;
    std::uint64_t boots = 0;
    bool ready = false;
  };
  void look();
  bool was_leaving(const Broker& broker);
  void judge_deletion(const Deed& deed);
  void judge_size(const Deed& deed);
  void judge_claim(const ApiRequest& asked, const kube::Json& body);
  void judge_level(const kube::Json& body);
  broker::Broker* known_to(const SeenPass& pass, const std::string& pod);  // null: none runs, or it started since

  Site& site_;
  std::map<std::string, Broker> brokers_;
  Instant lone_allowed_{};  // when the spec last allowed the restart of a lone Broker
  std::int64_t level_ = 0;
};

}  // namespace rq::sim::ops
