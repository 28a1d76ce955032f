#include "core/migration/entry_sort.h"

#include <algorithm>
#include <utility>

namespace rq::migration {

// Only this process reads the file, so it holds the entries as they lie in memory.
void EntrySort::write_run() {
  std::sort(last_.begin(), last_.end());
  std::string bytes(text_of(std::as_bytes(std::span(last_))));
  storage::Script& script = job_.disk.new_script();
  if (has_file()) {
    script.append_to(job_.target.in_root(kRunsFile), std::move(bytes));
  } else {
    script.write_new(job_.target.in_root(kRunsFile), std::move(bytes));
  }
  runs_.push_back({written_, written_, written_ + last_.size(), {}, 0});
  written_ += last_.size();
  last_.clear();
  script.start();
}

void EntrySort::finish() {
  std::sort(last_.begin(), last_.end());
  runs_.push_back({0, 0, 0, std::exchange(last_, {}), 0});
}

void EntrySort::rewind() {
  heap_.clear();
  without_head_.clear();
  for (Run& run : runs_) {
    if (run.end > run.first) run.entries.clear();
    run.next = run.first;
    run.at = 0;
    without_head_.push_back(without_head_.size());
  }
}

Pull EntrySort::next(Entry& out) {
  const auto later = [](const Head& a, const Head& b) { return b.entry < a.entry; };
  for (; !without_head_.empty(); without_head_.pop_back()) {
    Run& run = runs_[without_head_.back()];
    if (run.at < run.entries.size()) {
      heap_.push_back({run.entries[run.at++], without_head_.back()});
      std::push_heap(heap_.begin(), heap_.end(), later);
    } else if (run.next < run.end) {
      const std::uint64_t share = std::max<std::uint64_t>(1, job_.options.bounds.merge_entries / runs_.size());
      run.entries.resize(std::min(share, run.end - run.next));
      run.at = 0;
      job_.disk.read(job_.target.in_root(kRunsFile), run.next * sizeof(Entry), std::as_writable_bytes(std::span(run.entries)));
      run.next += run.entries.size();
      return Pull::wait;
    }
  }
  if (heap_.empty()) return Pull::end;
  std::pop_heap(heap_.begin(), heap_.end(), later);
  out = heap_.back().entry;
  without_head_.push_back(heap_.back().run);
  heap_.pop_back();
  return Pull::item;
}

}  // namespace rq::migration
