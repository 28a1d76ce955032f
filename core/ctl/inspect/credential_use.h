// `users`: each secret and token of the users file, with its connections and its last use on any Broker.
//
//  I1 A Broker that fails is named and makes the exit status 1, because a secret may be in use only there.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>

#include "core/ctl/common/task.h"

namespace rq::ctl {

class CredentialUse final : public Task {
 public:
  using Task::Task;

  void start(Now now) override;
  void on_answer(Answer answer, Now now) override;
  std::string progress(Now) const override { return "waiting for " + session_.calls.awaited(); }

 private:
  struct Use {
    std::uint64_t brokers = 0, connections = 0;
    std::optional<std::int64_t> last_ms;
  };

  void add(const kube::Json& document);
  std::string table(Now now) const;
  std::string json() const;

  std::map<std::tuple<std::string, std::string, std::string>, Use> uses_;  // by user, kind and hash
  std::set<std::string> failed_;
  std::size_t unanswered_ = 0;
  std::int64_t since_ms_ = 0;  // the latest start of a Broker
};

}  // namespace rq::ctl
