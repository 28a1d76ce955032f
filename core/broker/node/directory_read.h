// Reads the topics files of a directory, one disk call at a time. It is polled like an io::FileRead.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/declared/sources.h"
#include "core/io/file_read.h"

namespace rq::broker {

class DirectoryRead {
 public:
  DirectoryRead(std::string path, std::string dead_letter_suffix, std::uint64_t bytes_max);  // for all files together

  bool poll(io::DiskCall call);
  const std::string& failure() const { return failure_; }  // empty if every file was read
  const declared::Directory& directory() const { return directory_; }

 private:
  enum class State : std::uint8_t { start, list, read };
  bool read_next(io::DiskCall call);

  const std::string path_;
  std::uint64_t bytes_left_;
  State state_ = State::start;
  std::vector<io::DirEntry> entries_;
  io::FileRead file_;
  declared::Directory directory_;
  std::string failure_;
};

}  // namespace rq::broker
