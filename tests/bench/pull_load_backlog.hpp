// Checks that each numbered job of backlog.py arrives once and unchanged, and that each finish succeeds.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "pull_load_connection.hpp"

namespace pull_load {

class Backlog {
 public:
  // Jobs in a batch are compared in their escaped form, which saves decoding the JSON.
  Backlog(std::size_t jobs, bool batches) : arrived_(jobs) {
    const std::string quote = batches ? "\\\"" : "\"";
    before_ = "{" + quote + "number" + quote + ":";
    after_ = "," + quote + "text" + quote + ":" + quote + std::string(kTextBytes, 'x') + quote + "}";
  }

  bool complete() const { return finished_ == arrived_.size(); }

  // These two append the receipts to `target`, and return their count.
  std::size_t take_single(const Response& response, std::string& target) {
    if (!take_job(response.body).empty()) fail("a job has grown:", response.body);
    target.append(response.header("X-RustQueue-Receipt: "));
    return 1;
  }

  std::size_t take_batch(const Response& response, std::string& target) {
    std::size_t count = 0;
    for (std::string_view rest = response.body; skip_past(rest, R"("receipt":")"); ++count) {
      target.append(count == 0 ? "" : ",").append(rest.substr(0, rest.find('"')));
      if (!skip_past(rest, R"("body":")")) fail("a job has no text body:", rest);
      rest = take_job(rest);
      if (!rest.starts_with('"')) fail("a job has grown:", rest);
    }
    if (count == 0) fail("this is no batch:", response.body);
    return count;
  }

  void finished_single() { ++finished_; }

  void finished_batch(const Response& response, std::size_t count) {
    std::string_view rest = response.body;
    for (std::size_t i = 0; i < count; ++i) {
      if (!skip_past(rest, R"("status":200)")) fail("a finish has failed:", response.body);
    }
    finished_ += count;
  }

 private:
  static constexpr std::size_t kFirstNumber = 10'000'000, kDigits = 8, kTextBytes = 995;

  static bool skip_past(std::string_view& text, std::string_view mark) {
    const std::size_t at = text.find(mark);
    if (at == std::string_view::npos) return false;
    text.remove_prefix(at + mark.size());
    return true;
  }

  // `text` begins with a job. Returns what follows it.
  std::string_view take_job(std::string_view text) {
    const std::size_t number_end = before_.size() + kDigits;
    if (text.size() < number_end || !text.starts_with(before_) || !text.substr(number_end).starts_with(after_))
      fail("a job has changed:", text);
    const std::size_t index = number_in(text.substr(before_.size(), kDigits)) - kFirstNumber;
    if (index >= arrived_.size() || arrived_[index]) fail("a job is unknown, or has arrived twice:", text);
    arrived_[index] = true;
    return text.substr(number_end + after_.size());
  }

  std::string before_, after_;  // a job's text around its number
  std::vector<bool> arrived_;
  std::size_t finished_ = 0;
};

}  // namespace pull_load
