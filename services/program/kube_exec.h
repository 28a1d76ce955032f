// Runs a kubeconfig's exec credential plugin, such as `aws eks get-token`, and keeps its credential fresh.
//
//  I1 The plugin gets standard input only if that is a terminal, and only on the first run. It never consumes a pipe.
//  I2 Later runs happen on a thread of their own, so the event loop never waits for the plugin.
//  I3 A failed renewal keeps the last credential. The API server decides whether it is still valid.
#pragma once

#include <chrono>
#include <condition_variable>
#include <expected>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/kube/config.h"
#include "core/kube/json.h"

namespace rq::service {

class ExecPlugin final : public kube::CredentialSource {
 public:
  struct Spec {
    std::string command{}, api_version{}, install_hint{};
    std::vector<std::string> arguments{};
    std::vector<std::pair<std::string, std::string>> environment{};
    bool may_prompt = true, must_prompt = false;
    boost::json::object cluster{};  // empty unless the plugin asks for it
  };

  // Runs the plugin once and waits for it. The result lives as long as the process.
  static std::expected<ExecPlugin*, std::string> start(Spec spec);

  Credential current() override;
  void rejected() override;

 private:
  using Clock = std::chrono::system_clock;
  struct Issued {
    Credential credential;
    std::optional<Clock::time_point> expiry;
  };

  ExecPlugin(Spec spec, Issued first) : spec_(std::move(spec)), issued_(std::move(first)) {}
  static std::expected<Issued, std::string> run(const Spec& spec, bool interactive);
  [[noreturn]] void keep_fresh();

  const Spec spec_;
  std::mutex mutex_;  // guards the members below
  std::condition_variable wake_;
  Issued issued_;
  bool rejected_ = false;
};

}  // namespace rq::service
