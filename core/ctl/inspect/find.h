// `find`: says what each Channel has done with a message, which is named by its id, its unique ID or a part of its body.
//
// For --contains, it reads each Broker's log of the Topic and of its dead letters page by page, and looks each match up by its
// id. For --id, it reads the body from the Topic's log or, once that has lost it, from a dead letter or a redriven copy.
//
//  I1 A message is reported as missing only as far as it was looked for. The output names each Broker that failed, and the span
//     of time that was read on each other.
//  I2 Memory holds one page for each Broker, and the matches. Messages that are newer than a log's first page are left out.
#pragma once

#include <deque>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/ctl/common/message.h"
#include "core/ctl/common/task.h"
#include "core/wire/whereabouts.h"

namespace rq::ctl {

class Find final : public Task {
 public:
  using Task::Task;

  void start(Now now) override;
  void on_answer(Answer answer, Now now) override;
  std::string progress(Now now) const override;
  void interrupt() override { print(); }

 private:
  struct Match {
    std::string id, excerpt;
    std::optional<std::string> body{};  // if it is to be shown
  };
  struct Copy {
    std::string topic, id;
  };
  struct Source {
    std::string broker;
    std::optional<wire::Whereabouts> first{};  // its first answer
    std::deque<std::string> logs{};            // that are left to read
    std::uint64_t from = 0, end = 0;           // in the first of them
    std::string log_id{};
    std::deque<Match> matches{};  // that are left to look up
    std::deque<Copy> copies{};    // of the message that --id names, which are left to try for its body
    std::set<std::string> matched{};
    std::uint64_t read = 0;
    std::optional<std::int64_t> oldest_ms{}, newest_ms{};  // of the Topic's own messages that were read
    bool done = false, failed = false;
    bool complete() const { return done && !failed && logs.empty(); }
  };
  struct Found {
    std::string broker;
    wire::Whereabouts message;
    std::optional<std::string> excerpt{}, body{};
  };

  bool by_id() const { return command_.contains.empty(); }
  bool shows_bodies() const { return command_.body_bytes > 0; }
  void ask(Source& source, Now now);
  void list_copies(Source& source, const wire::Whereabouts& message) const;
  void take_copy(Source& source, const Answer& answer);
  // These two return what is wrong with the answer.
  std::string take_whereabouts(Source& source, const kube::Json& document);
  std::string take_page(Source& source, const kube::Json& page);

  // find_report.cc
  std::string_view verdict() const;
  std::string table() const;
  std::string json() const;
  bool lacks_a_body() const;
  void print();
  void finish();

  std::vector<Source> sources_;
  std::vector<Found> found_;
  std::int64_t since_ms_ = 0;
  std::uint64_t matches_ = 0;
  bool bodies_withheld_ = false;  // from a search by content
  std::string why_no_body_ = "it is no longer stored";
};

}  // namespace rq::ctl
