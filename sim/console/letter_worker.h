// Publishes jobs to one Broker, and receives them over HTTP. Most of them fail, until the run is calm.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "sim/console/letter_book.h"
#include "sim/kit/caller.h"

namespace rq::sim::desk {

inline constexpr std::string_view kJobChannel = "topic=jobs&channel=work";
// A job's body and its error are these, followed by its number.
inline constexpr std::string_view kJobBody = "body-of-", kJobError = "error-of-";

class LetterWorker {
 public:
  LetterWorker(Site& site, const Site::Broker& broker, LetterBook& book, SimDisk& disk);
  void rest();  // and then it acts, again and again

 private:
  void post(const std::string& target, std::string_view body, Caller::Then then);
  void create_channel();
  void publish();
  void receive();
  void end(std::size_t job, const std::string& receipt);

  Site& site_;
  const Site::Broker& broker_;
  LetterBook& book_;
  Random draws_;
  Caller caller_;
  bool has_channel_ = false;
};

}  // namespace rq::sim::desk
