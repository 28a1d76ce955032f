#include "core/broker/node/directory_read.h"

#include <fmt/format.h>

#include <utility>

#include "core/storage/write/script.h"

namespace rq::broker {

DirectoryRead::DirectoryRead(std::string path, std::string dead_letter_suffix, std::uint64_t bytes_max)
    : path_(std::move(path)), bytes_left_(bytes_max), directory_{.dead_letter_suffix = std::move(dead_letter_suffix)} {}

bool DirectoryRead::poll(io::DiskCall call) {
  using Result = io::FileRead::Result;
  switch (state_) {
    case State::start:
      state_ = State::list;
      call.disk.list(call.op, path_, entries_);
      return false;
    case State::list:
      if (call.op.error) {
        failure_ = storage::describe(call.op.error);
        return true;
      }
      std::erase_if(entries_, [](const io::DirEntry& entry) { return !declared::Directory::is_source(entry.name); });
      state_ = State::read;
      return read_next(call);
    case State::read:
      break;
  }
  if (!file_.poll(call)) return false;
  const std::string& name = entries_[directory_.files.size()].name;
  if (file_.result() == Result::missing) failure_ = name + ": it does not exist";
  if (file_.result() == Result::too_large) failure_ = name + ": the files are too large together";
  if (file_.result() == Result::failed) failure_ = fmt::format("{}: {}", name, storage::describe(file_.error()));
  if (!failure_.empty()) return true;
  bytes_left_ -= file_.content().size();
  directory_.files.push_back({name, std::move(file_.content())});
  return read_next(call);
}

bool DirectoryRead::read_next(io::DiskCall call) {
  if (directory_.files.size() == entries_.size()) return true;
  file_.begin(fmt::format("{}/{}", path_, entries_[directory_.files.size()].name), bytes_left_);
  return file_.poll(call);
}

}  // namespace rq::broker
