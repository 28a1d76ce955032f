// The disk as an import uses it: one step at a time. A machine starts a step and returns, and is polled again once busy() is
// false. After a failed step its owner stops polling it, so the machines handle no errors.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/io/ports.h"
#include "core/storage/write/script.h"
#include "core/storage/write/tree_removal.h"

namespace rq::migration {

// What a machine that produces items answers. After `wait` it has started a step.
enum class Pull : std::uint8_t { item, wait, end };

class DiskSteps {
 public:
  explicit DiskSteps(io::Host& host);

  // A missing name is no failure for these three: see missing().
  void lock_directory(const std::string& path);  // until the process ends
  void list(const std::string& path, std::vector<io::DirEntry>& out);
  void stat(const std::string& path, io::Stat& out);
  void usage(const std::string& path, io::DiskUsage& out);
  // Fills all of `into`. The file stays open until another one is read, or until close().
  void read(const std::string& path, std::uint64_t at, MutBuf into);
  bool close();  // false if no file was open, so that no step has started
  void remove_tree(const std::string& path);
  storage::Script& new_script();  // The caller adds its steps and starts it.

  bool busy() const { return op_.in_flight || (script_ && script_->running()); }
  bool missing() const { return missing_; }
  std::optional<storage::Fault> take_failure() { return std::exchange(failure_, std::nullopt); }

 private:
  enum class Step : std::uint8_t { plain, look, close, close_for_next, open, read, remove };
  void begin(Step step, const std::string& path);
  void go_on_reading();
  void on_op(io::Op& op);
  static void on_script(void* self, storage::Script& script);

  io::Host& host_;
  io::Op op_;
  Step step_ = Step::plain;
  std::string path_, open_path_;
  io::FileId file_ = io::FileId::none;
  std::uint64_t at_ = 0;
  MutBuf into_;
  bool missing_ = false;
  storage::TreeRemoval removal_;
  std::unique_ptr<storage::Script> script_;
  std::optional<storage::Fault> failure_;
};

inline MutBuf writable(std::string& text) { return std::as_writable_bytes(std::span(text)); }

}  // namespace rq::migration
