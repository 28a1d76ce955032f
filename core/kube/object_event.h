// What a program tells people about an object, as an Event of Kubernetes.
#pragma once

#include <string>
#include <string_view>

#include "core/kube/request.h"

namespace rq::kube {

struct ObjectEvent {
  static constexpr std::size_t kMessageBytesMax = 1'000;  // servers take 1,024

  std::string_view api_version, kind, name, uid;  // of the object that it is about; the uid may be empty
  std::string_view name_space;
  std::string_view component;  // who tells it
  std::string_view reason;     // one word
  std::string_view message;    // a sentence
  std::string_view action{};
  bool warning = false;
};

// `serial`: another one for each event of this process.
Request event_request(const ObjectEvent& event, WallTime now, std::uint64_t serial);

}  // namespace rq::kube
