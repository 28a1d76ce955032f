// The registry that all nodes pull from: which images there are, and what is wrong with them.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "core/http/request_parser.h"
#include "core/http/response.h"
#include "core/kube/json.h"

namespace rq::sim {

struct Image {
  enum class Fault : std::uint8_t {
    none,
    hangs,    // the program runs and answers nobody
    crashes,  // it ends with status 1 as soon as it starts
    no_use,   // it says what it can do, and ends with status 1 when it is to serve
  };
  std::string version = RQ_VERSION;
  // What `rustqueued --capabilities-output` writes where it is another than this build's Broker says: members that stand here
  // replace those, and null takes one away. A text is written as it is.
  kube::Json capabilities{};
  Fault fault = Fault::none;
  // Instead of the real program: what port 4151 answers, or nothing to let the client wait. For Brokers that are older or madder
  // than this build's.
  std::function<std::optional<http::Response>(const http::Request& request)> answer{};
};

class Images {
 public:
  void add(std::string name, Image image = {}) { images_.insert_or_assign(std::move(name), std::move(image)); }
  void remove(std::string_view name);  // nobody can pull it any more; nodes that have it keep it
  const Image* find(std::string_view name) const;

  std::string mirror;  // With this in front, every name leads to the same image.

  static bool is_name(std::string_view name);
  // With the digest that nodes report.
  static std::string id_of(std::string_view name);

 private:
  std::map<std::string, Image, std::less<>> images_;
};

}  // namespace rq::sim
