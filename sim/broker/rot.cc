#include "sim/broker/rot.h"

#include <algorithm>
#include <vector>

namespace rq::sim {

void Rot::flip(Random& draws) {
  std::vector<std::string> sealed;
  const std::vector<std::string> files = disk_.files();
  for (std::size_t i = 0; i < files.size(); ++i) {
    const bool sidecar = files[i].ends_with(".rqidx");
    const auto next = std::find_if(files.begin() + static_cast<std::ptrdiff_t>(i) + 1, files.end(),
                                   [](const std::string& path) { return path.ends_with(".rqlog"); });
    const bool segment =
        files[i].ends_with(".rqlog") && next != files.end() && next->starts_with(files[i].substr(0, files[i].rfind('/')));
    if (sidecar || segment) sealed.push_back(files[i]);
  }
  if (sealed.empty()) return;
  const std::string& path = sealed[draws.below(sealed.size())];
  const std::uint64_t size = disk_.content(path).size();
  if (size == 0 || !disk_.rot(path, draws.below(size))) return;
  ++flipped_;
  rotten_.insert(path);
}

bool Rot::mend(const std::string& reason) {
  for (const std::string& path : rotten_) {
    if (reason.find(path.substr(path.find("topics/"))) == std::string::npos) continue;
    disk_.mend(path);
    ++found_;
    return true;
  }
  return false;
}

void Rot::mend_all() {
  for (const std::string& path : disk_.rotten()) disk_.mend(path);
}

}  // namespace rq::sim
