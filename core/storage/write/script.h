// A sequence of disk steps, run one after the other, that ends at the first failure. Every change of files that a crash must not
// leave half done is a script. All steps are known before the start.
//
//  I1 Steps take effect strictly in order. What is done to a file that the script opened is submitted in one go, since the port
//     keeps the order of calls on one handle (core/io/ports.h I4) and makes one job of them; every other step waits for the one
//     before it.
//  I2 After a failure no further step has an effect, except that files which the script opened are closed: after a failed append
//     no barrier of that handle succeeds.
//  I3 A step that finds no space asks the reserve for some and is repeated, with the file that it writes to from its beginning.
#pragma once

#include <array>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/io/ports.h"
#include "core/storage/format/types.h"
#include "core/storage/write/space_reserve.h"

namespace rq::storage {

class Committer;
class Script;

// Waits for Committer::retire(). `done` runs when the Committer settles.
struct Retirement {
  void (*done)(void* self) = nullptr;
  void* self = nullptr;
};

// Content of a file that is made piece by piece while a script runs, so that a large file needs little memory.
class ScriptContent {
 public:
  virtual ~ScriptContent() = default;
  // The next bytes and where in the file they stand; pieces may come in any order. False: that was all.
  virtual bool next(std::uint64_t& at, std::string& piece) = 0;
  virtual bool syncs_each_piece() const { return false; }  // That keeps a large file from taking the whole device for a while.
  virtual io::OpenMode open_mode() const { return io::OpenMode::rewrite; }
  virtual void begin_again() = 0;  // the next piece is the first one
};

// What is no storage fault to a script: want of space, where a reserve has some; and, if `for_handles`, of file handles (EMFILE):
// it goes on when asked again a moment later. It must outlive every script that was given it.
class ScriptRetries {
 public:
  static constexpr std::int64_t kAfterNs = 5 * kMillisecond;
  explicit ScriptRetries(SpaceReserve* reserve = nullptr, bool for_handles = true)
      : reserve_(reserve), for_handles_(for_handles) {}
  ~ScriptRetries();
  ScriptRetries(const ScriptRetries&) = delete;
  ScriptRetries& operator=(const ScriptRetries&) = delete;
  SpaceReserve* reserve() const { return reserve_; }
  bool for_handles() const { return for_handles_; }
  bool empty() const { return waiting_.empty(); }
  void add(Script& script) { waiting_.push_back(&script); }
  void run();

 private:
  friend class Script;
  SpaceReserve* reserve_;
  bool for_handles_;
  std::size_t scripts_ = 0;  // that point here
  std::vector<Script*> waiting_;
};

class Script {
 public:
  // `done` runs at depth 0 of a turn, or never if the script is destroyed before start(). Must not be destroyed while running().
  using Done = void (*)(void* self, Script& script);
  // Without `retries` a lack of file handles is a failure.
  Script(io::Host& host, void* self, Done done, ScriptRetries* retries = nullptr);
  ~Script();
  Script(const Script&) = delete;
  Script& operator=(const Script&) = delete;

  // --- steps
  void make_dir(std::string path);
  void sync_dir(std::string path);
  void unlink(std::string path);                             // a missing file is fine
  void remove_dir(std::string path);                         // missing is fine; with a stranger's directory in it, it stays
  void remove_files(std::string dir);                        // every file in it; a missing directory is fine
  void set_aside_files(std::string dir);                     // likewise, but files with content get a name that readers ignore
  void replace_file(std::string path, std::string content);  // temporary, barrier, rename, directory sync
  void replace_file(std::string path, std::unique_ptr<ScriptContent> content);
  void write_new(std::string path, std::string content);  // created or truncated, barrier; no directory sync
  void create_new(std::string path);              // empty; a name that is taken is a failure (Errc::exists); no directory sync
  void rename(std::string from, std::string to);  // no directory sync
  void truncate(std::string path, std::uint64_t bytes);                    // and barrier
  void append_to(std::string path, std::string content);                   // and barrier
  void write_at(std::string path, std::uint64_t at, std::string content);  // of an existing file, and barrier
  void barrier(io::FileId file);                                           // full, on a handle of somebody else
  void rewrite(io::FileId file, std::uint64_t at, std::string content);    // in place, then barrier
  // As write_new(), in two parts: the file is created, which may take as long as a barrier, and a hold() stands before the
  // content, which is supplied then.
  void write_new_later(std::string path);
  // At feature level 3, waits until no replay of the journal can reach this log's file any more. Nothing may be appended to the
  // log meanwhile, and another kind of step must follow. Neighbouring steps of this kind wait together.
  void retire(Committer& committer, std::uint32_t log);
  // What was added before the n-th of these runs first, the rest after release(n).
  void hold();

  bool empty() const { return steps_.empty(); }
  void start();  // an empty script completes in the next turn as well
  // `told` runs whenever the script stops at a hold().
  void when_held(Done told) { when_held_ = told; }
  // Lets a started script go past its first `holds` holds, when it gets there or now. Further calls do nothing.
  void release(std::size_t holds);
  void supply(std::string content);    // for write_new_later(), while its hold stands
  bool held() const { return held_; }  // at a hold()
  bool running() const { return running_; }
  bool failed() const { return static_cast<bool>(error_); }
  const io::Error& error() const { return error_; }
  Fault fault() const;  // path and reason of the failed step

 private:
  friend class ScriptRetries;
  enum class Kind : std::uint8_t {
    make_dir,
    sync_dir,
    unlink,
    remove_dir,
    list,
    list_to_set_aside,
    open_create,
    open_new,
    open_rewrite,
    open_append,
    append,
    truncate,
    barrier_own,
    barrier_other,
    rewrite,
    rewrite_own,
    pieces,
    close,
    rename,
    hold,
    retire,
    nothing,
  };
  struct Step {
    Kind kind;
    std::string path, other;  // other: rename target, content
    std::uint64_t number = 0;
  };
  void add(Kind kind, std::string path, std::string other = {}, std::uint64_t number = 0);
  void next();
  bool retire_logs();
  void run(io::Op& op, const Step& step);
  void run_on_own_file();
  void on_done(io::Op& op);
  void on_success(const io::Op& op, std::size_t at);
  void fail(std::size_t at, const io::Error& error);
  void end();
  std::vector<Step> steps_that_clear(const Step& listing) const;
  bool may_repeat() const;
  void ask_for_space();
  void on_space(bool given);

  io::Host& host_;
  void* self_;
  Done done_;
  ScriptRetries* retries_;
  static constexpr std::size_t kOpsMax = 3;  // append or truncate, barrier, close
  std::array<io::Op, kOpsMax> ops_;          // each with the index of its step as tag
  std::size_t in_flight_ = 0;
  std::vector<Step> steps_;
  std::vector<std::unique_ptr<ScriptContent>> contents_;
  std::string piece_;
  std::size_t at_ = 0;                 // the first step that was not submitted yet, or that is on its way alone
  io::FileId own_ = io::FileId::none;  // opened by the current composite step
  std::size_t opened_at_ = kNotOpen;   // the step that did
  static constexpr std::size_t kNotOpen = SIZE_MAX;
  std::size_t passed_ = 0;  // no hold before this step stops the script any more
  SpaceReserve::Request space_;
  std::uint64_t wanted_ = 0;  // for the file that is being opened again
  unsigned repeats_ = 0;      // of the step that found none
  bool refused_ = false;
  Committer* committer_ = nullptr;
  Retirement retirement_;
  std::size_t retiring_ = 0;  // logs that it waits for
  std::vector<io::DirEntry> entries_;
  io::Error error_{};
  std::size_t failed_at_ = 0;
  bool running_ = false;
  Done when_held_ = nullptr;
  bool held_ = false;
  std::size_t holds_ = 0;     // that it came to
  std::size_t released_ = 0;  // that are open
};

// Text for a Fault: "<call>: <reason>", with errno where there is one.
std::string describe(const io::Error& error);
Fault fault_of(std::string path, const io::Error& error, std::optional<std::uint64_t> offset = std::nullopt);

}  // namespace rq::storage
