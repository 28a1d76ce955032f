// A change that somebody asks for, and what is wrong with it.
#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "core/kube/json.h"
#include "core/manage/resource.h"

namespace rq::manage {

struct Refusal {
  int status = 0;  // of HTTP
  std::string_view code;
  std::string detail;
};

struct ChangeRequest {
  Target target;
  Act act = Act::create;
  bool again = false;  // what failed, whatever it was; `act` means nothing
  std::optional<DeliveryPolicy> policy{};
  bool operator==(const ChangeRequest&) const = default;

  std::string action() const { return again ? "retry" : small_act_name(act); }
  bool destroys() const { return !again && (act == Act::empty || act == Act::remove); }
  bool makes() const { return !again && act == Act::create; }
};

// Members of the wrong type are told apart from values that mean nothing: 422 and 400.
std::expected<ChangeRequest, Refusal> read_change_request(const kube::Json& from);

}  // namespace rq::manage
