// What a command prints and reads. The owner of the program moves the bytes between turns.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

namespace rq::ctl {

class Terminal {
 public:
  enum class Input : std::uint8_t {
    none,
    answer,    // a line from the person at the terminal, never from standard input
    messages,  // standard input
  };

  // --- the command's side
  void print(std::string_view text) { output_ += text; }
  void say(std::string_view line) { output_.append(line).append("\n"); }
  void complain(std::string_view line) { errors_.append(line).append("\n"); }
  void ask(std::string_view question) {
    errors_ += question;
    wanted_ = Input::answer;
  }
  void read_messages() { wanted_ = Input::messages; }
  std::string take_input() { return std::exchange(input_, {}); }
  bool input_ended() const { return input_ended_; }

  // --- the owner's side
  std::string take_output() { return std::exchange(output_, {}); }
  std::string take_errors() { return std::exchange(errors_, {}); }
  Input wanted() const { return wanted_; }
  // The result of one read. No bytes mean the end of the input. A turn has to follow.
  void give(std::string_view bytes) {
    input_ += bytes;
    input_ended_ = bytes.empty();
    wanted_ = Input::none;
  }

 private:
  std::string output_, errors_, input_;
  Input wanted_ = Input::none;
  bool input_ended_ = false;
};

}  // namespace rq::ctl
