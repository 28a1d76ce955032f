// The routes through which browsers preview and apply changes to Topics and Channels. The Guard says who may.
#pragma once

#include <cstdint>
#include <optional>

#include "core/console/answers.h"
#include "core/console/guard.h"
#include "core/manage/manager.h"

namespace rq::console {

class Management {
 public:
  Management(io::Host& host, Guard& guard, manage::Options options);

  manage::Manager& manager() { return manager_; }
  const manage::Manager& manager() const { return manager_; }
  // Nothing: the answer comes by next().
  std::optional<http::Response> ask(std::uint64_t id, ManageRoute route, const Incoming& incoming, Now now);
  struct Done {
    std::uint64_t id;
    http::Response response;
  };
  std::optional<Done> next();

 private:
  http::Response preview(const manage::Session& session, const manage::ChangeRequest& change, Now now);

  const Guard& guard_;
  manage::Manager manager_;
};

}  // namespace rq::console
