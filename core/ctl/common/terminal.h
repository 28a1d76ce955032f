// What a command prints, reads and runs. The owner of the program moves the bytes between turns.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/io/ports.h"

namespace rq::ctl {

class Terminal {
 public:
  enum class Input : std::uint8_t {
    none,
    answer,    // a line from the person at the terminal, never from standard input
    messages,  // standard input
  };

  // One run of Command::program.
  struct Run {
    std::uint64_t number = 0;
    std::string input{};
    std::vector<std::string> environment{};  // NAME=VALUE, beside that of this process
  };
  struct Exit {
    std::uint64_t number = 0;
    std::string failure{};  // empty after the exit status 0
    bool started = true;
    int status = 0;  // if it has exited by itself
  };

  // One line of a worker's log.
  struct Event {
    io::Level level;
    std::string_view name;  // a literal
    std::string sentence;
    std::string fields;  // "key=value ...": what a program may want of the sentence
  };

  // --- the command's side
  void print(std::string_view text) { output_ += text; }
  void say(std::string_view line) { output_.append(line).append("\n"); }
  void complain(std::string_view line) { errors_.append(line).append("\n"); }
  void log(io::Level level, std::string_view event, std::string sentence, std::string fields = {}) {
    events_.push_back({level, event, std::move(sentence), std::move(fields)});
  }
  void ask(std::string_view question) {
    errors_ += question;
    wanted_ = Input::answer;
  }
  void read_messages() { wanted_ = Input::messages; }
  std::string take_input() { return std::exchange(input_, {}); }
  bool input_ended() const { return input_ended_; }
  void run(Run run) { runs_.push_back(std::move(run)); }
  void end_run(std::uint64_t number) { overdue_.push_back(number); }  // with its children; its Exit follows
  std::vector<Exit> take_exits() { return std::exchange(exits_, {}); }

  // --- the owner's side
  std::string take_output() { return std::exchange(output_, {}); }
  std::string take_errors() { return std::exchange(errors_, {}); }
  std::vector<Event> take_events() { return std::exchange(events_, {}); }
  Input wanted() const { return wanted_; }
  std::vector<Run> take_runs() { return std::exchange(runs_, {}); }
  std::vector<std::uint64_t> take_overdue() { return std::exchange(overdue_, {}); }
  void exited(Exit exit) { exits_.push_back(std::move(exit)); }  // A turn has to follow.
  // The result of one read. No bytes mean the end of the input. A turn has to follow.
  void give(std::string_view bytes) {
    input_ += bytes;
    input_ended_ = bytes.empty();
    wanted_ = Input::none;
  }

 private:
  std::string output_, errors_, input_;
  std::vector<Event> events_;
  std::vector<Run> runs_;
  std::vector<std::uint64_t> overdue_;
  std::vector<Exit> exits_;
  Input wanted_ = Input::none;
  bool input_ended_ = false;
};

}  // namespace rq::ctl
