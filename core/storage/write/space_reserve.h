// Space that is kept for draining a full volume: a file without content whose blocks nobody else can have. A write that must
// not fail and finds no space gets as many of them as it needs and is repeated; what becomes free on a full volume goes back into
// the reserve before anybody publishes into it. So a volume without a free byte can be opened and drained, any number of times
// (R61).
//
//  I1 The file is made by hold() alone, where the volume is large enough for it. From then on it is a promise: what is missing of
//     it is not free for publishing, also after a restart.
//  I2 Requests are answered one after the other, in their order. One that has to wait for space holds up no smaller one.
//  I3 The last kForOpening bytes are for those that cannot wait: an opening or a stop, which fail where a write of theirs fails.
//  I4 A write waits from its first request until it is forgotten. An answer does not end that, because blocks do not help on a
//     volume that has no inodes or quota left.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "core/io/ports.h"

namespace rq::storage {

class SpaceReserve {
 public:
  static constexpr std::int64_t kRetryNs = 60 * kSecond;  // after the file could not be made
  static constexpr std::int64_t kOverdueNs = 5 * kSecond;
  static constexpr std::uint64_t kForOpening = 256 * 1024;
  static constexpr std::uint64_t kBlockBytes = 4096;
  static constexpr std::uint64_t kAmpleBytes = 256 << 20;  // With so much free, many files may be replaced at once.
  static constexpr std::uint64_t kVolumeParts = 32;
  static constexpr unsigned kDoublingsMax = 2;  // of what a write asks for that finds no space again

  // A write that found no space. `answered` runs at depth 0 of a turn: true, there may be some now; false, nothing is left. Where
  // a file is named the space is behind its end, and nobody else can have it; no call may be in flight on it until the answer.
  struct Request {
    void (*answered)(void* self, bool given) = nullptr;
    void* self = nullptr;
    io::FileId file = io::FileId::none;
    std::uint64_t bytes = 0;
    Instant since = Instant::never();  // I4
    bool overdue = false;
    bool waits() const { return since != Instant::never(); }
  };

  // The reserve is one of kVolumeParts of its volume, at least `bytes` and at most `more_bytes` above that.
  SpaceReserve(io::Host& host, std::string path, std::uint64_t bytes, std::uint64_t more_bytes = 0);

  void ask(Request& request, std::uint64_t bytes, io::FileId file = io::FileId::none);
  void forget(Request& request);  // Its write has succeeded, or was given up.
  // Requests wait while nothing is left and are answered once a second by hold(), since space may have come from elsewhere.
  // Otherwise, and at first, they are refused.
  void set_patient(bool patient);

  void load();  // finds out how much is free, and what an earlier process has left of the reserve
  // Once a second. So much is free on the volume; `room`: the volume is large enough for a reserve.
  void hold(Now now, std::uint64_t free_bytes, bool room);

  std::uint64_t held() const { return held_; }
  // A write of that size will find space, as far as one can tell.
  bool room_for(std::uint64_t bytes) const { return bytes <= std::max(held_, free_) / 2; }
  std::uint64_t free() const { return free_; }                                  // on the volume, when it was last measured
  std::uint64_t volume_bytes() const { return std::max(usage_.total, free_); }  // It may have grown since load().
  // How much a replay of the journal can count on after a power loss. On a nearly full volume that is little even beside a whole
  // reserve, which FINs are about to use.
  std::uint64_t for_replay() const { return std::min(promised_ ? held_ - std::min(held_, kForOpening) : free_, free_ / 2); }
  std::uint64_t missing() const { return promised_ || making_ ? bytes_ - held_ : 0; }
  // The largest file that can be written now. The reserve takes free space back for it, up to its own size.
  std::uint64_t for_one_file() const { return std::max(free_, held_ + std::min(free_, missing())); }
  std::uint64_t awaited() const { return awaited_; }  // by the writes that the reserve could not serve at the latest hold()
  // A write still found no space kOverdueNs after its first attempt. Only patient requests count.
  bool write_overdue() const { return overdue_ > 0; }
  bool loaded() const { return looked_; }
  bool idle() const { return !op_.in_flight; }

 private:
  enum class Step : std::uint8_t { measure, find, make, look, take, sync, sync_name, give, refuse, again };

  void open(Step step);
  void resize(Step step, std::uint64_t bytes);
  void nothing(Step step);  // an answer needs a later turn
  void on_op(io::Op& op);
  void on_open(const io::Op& op);
  void on_taken(const io::Op& op);
  void note_wait(Request& request, Instant now);
  bool can_serve(const Request& request) const;
  void help_waiting();
  void serve();
  void answer(bool given);
  void unavailable(const io::Error& error);

  io::Host& host_;
  const std::string path_;
  std::uint64_t bytes_;
  const std::uint64_t bytes_max_;
  io::Op op_;
  Step step_ = Step::measure;
  io::DiskUsage usage_;
  io::FileId file_ = io::FileId::none;
  bool looked_ = false;    // whether there is a file, and what it holds, is known
  bool promised_ = false;  // I1
  bool making_ = false;    // The file is about to take its space for the first time.
  bool patient_ = false;
  std::uint64_t held_ = 0, free_ = 0, awaited_ = 0;
  std::vector<Request*> waiting_;
  bool named_ = false;       // the file's name is durable
  std::size_t served_ = 0;   // of them, from the first on, by the call under way: one, or all that are told to try again
  std::size_t overdue_ = 0;  // requests, also those whose writes are being repeated
  bool answering_ = false;
  Instant next_{};  // the file is not made before
  bool said_given_ = false, said_used_up_ = false, said_unavailable_ = false;
};

}  // namespace rq::storage
