#include "services/rustqueuectl/children.h"

#include <fmt/format.h>
#include <poll.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "core/ctl/common/table.h"

namespace rq::service {
namespace {

bool is_executable_file(const std::string& path) {
  struct stat facts {};
  return ::stat(path.c_str(), &facts) == 0 && S_ISREG(facts.st_mode) && ::access(path.c_str(), X_OK) == 0;
}

// Empty if there is none.
std::string find_executable(const std::string& program) {
  if (program.find('/') != program.npos) return is_executable_file(program) ? program : "";
  const char* given = std::getenv("PATH");
  const std::string path = given != nullptr ? given : "/bin:/usr/bin";
  for (std::size_t at = 0, end = 0; at <= path.size(); at = end + 1) {
    end = std::min(path.find(':', at), path.size());
    std::string candidate = end == at ? program : path.substr(at, end - at) + "/" + program;
    if (is_executable_file(candidate)) return candidate;
  }
  return {};
}

// Leaves the file's offset at its start. Returns 0 or an errno.
int fill_file(int file, std::string_view content) {
  for (std::size_t at = 0; at < content.size();) {
    const ssize_t written = ::pwrite(file, content.data() + at, content.size() - at, static_cast<off_t>(at));
    if (written < 0 && errno != EINTR) return errno;
    if (written > 0) at += static_cast<std::size_t>(written);
  }
  return 0;
}

// The commands inherit both outputs. Once a reader has left, as `head` does, every later one would fail too.
bool an_output_is_closed() {
  pollfd outputs[] = {{STDOUT_FILENO, 0, 0}, {STDERR_FILENO, 0, 0}};
  return ::poll(outputs, 2, 0) > 0;
}

ctl::Terminal::Exit exit_of(std::uint64_t number, int status) {
  if (status == 0) return {number};
  if (an_output_is_closed()) return {number, "the command's output is closed", false};
  if (!WIFEXITED(status)) return {number, fmt::format("signal {}", WTERMSIG(status))};
  return {.number = number, .failure = fmt::format("exit status {}", WEXITSTATUS(status)), .status = WEXITSTATUS(status)};
}

struct Process {
  pid_t id = 0, parent = 0, group = 0;
};

std::vector<Process> all_processes() {
  std::vector<Process> out;
  std::error_code error;
  for (std::filesystem::directory_iterator at("/proc", error), end; !error && at != end; at.increment(error)) {
    Process process{.id = std::atoi(at->path().filename().c_str())};
    std::string line;  // "ID (NAME) STATE PARENT GROUP ...", where the name may contain anything
    if (process.id <= 0 || !std::getline(std::ifstream(at->path() / "stat"), line, '\0')) continue;
    char state = 0;
    if (std::istringstream(line.substr(line.rfind(')') + 1)) >> state >> process.parent >> process.group) out.push_back(process);
  }
  return out;
}

// Programs such as `timeout` and `setsid` leave their parent's group.
std::set<pid_t> with_groups_of_descendants(std::set<pid_t> groups) {
  const std::vector<Process> all = all_processes();
  std::set<pid_t> members;
  for (std::size_t before = SIZE_MAX; std::exchange(before, members.size()) != members.size();) {
    for (const Process& process : all) {
      if (process.group == ::getpgrp() || (!groups.contains(process.group) && !members.contains(process.parent))) continue;
      members.insert(process.id);
      if (process.group > 1) groups.insert(process.group);
    }
  }
  return groups;
}

void signal_groups(const std::set<pid_t>& groups, int number) {
  for (const pid_t group : groups) ::kill(-group, number);
}

}  // namespace

std::string why_not_runnable(const std::string& program) {
  const std::string path = find_executable(program);
  if (path.empty()) return "there is no such executable file";
  std::string start(256, '\0');
  start.resize(static_cast<std::size_t>(std::ifstream(path, std::ios::binary).read(start.data(), std::ssize(start)).gcount()));
  if (start.starts_with("\xef\xbb\xbf")) return "it begins with a byte order mark; save it as UTF-8 without one";
  if (!start.starts_with("#!")) {
    // The kernel can be told to run other text files by their suffix.
    const std::string suffix = std::filesystem::path(path).extension();
    const bool is_script =
        !start.empty() && start.find('\0') == start.npos && (suffix.empty() || suffix == ".sh" || suffix == ".py");
    return is_script ? "its first line must name an interpreter, such as #!/bin/sh" : "";
  }
  const std::string line = start.substr(2, start.find('\n') - 2);
  if (line.ends_with('\r')) return "it has Windows line ends; save it with LF";
  std::string interpreter;
  std::istringstream(line) >> interpreter;
  return is_executable_file(interpreter) ? "" : fmt::format("its interpreter {} does not exist", ctl::printable(interpreter));
}

Children::Children(std::vector<std::string> program) : program_(std::move(program)) {
  std::signal(SIGCHLD, SIG_DFL);  // A parent that ignores it would make the exit statuses vanish.
}

bool Children::tend(ctl::Terminal& terminal, Instant now) {
  bool reported = false;
  for (ctl::Terminal::Run& run : terminal.take_runs()) {
    changed_ = now;
    const int input = ::memfd_create("message", MFD_CLOEXEC);
    int error = input < 0 ? errno : fill_file(input, run.input);
    if (error == 0) error = spawn(run, input);
    if (input >= 0) ::close(input);
    if (error == 0) continue;
    terminal.exited({run.number, fmt::format("cannot run {}: {}", program_.front(), std::strerror(error)), false});
    reported = true;
  }
  for (const std::uint64_t number : terminal.take_overdue()) end(number, now);
  int status = 0;
  for (pid_t child = 0; (!running_.empty() || !ending_.empty()) && (child = ::waitpid(-1, &status, WNOHANG)) > 0;) {
    const auto ended = running_.extract(child);
    if (!ended) continue;  // As the first process of a container, this one inherits orphans.
    terminal.exited(exit_of(ended.mapped(), status));
    reported = true;
  }
  const auto report = [&](const Ending& ending) {
    if (!is_over(ending, now)) return false;
    terminal.exited({ending.number, "ended"});
    return true;
  };
  return std::erase_if(ending_, report) > 0 || reported;
}

void Children::end(std::uint64_t number, Instant now) {
  const auto child = std::ranges::find_if(running_, [&](const auto& entry) { return entry.second == number; });
  if (child == running_.end()) return;  // Its exit is on the way.
  changed_ = now;
  ending_.push_back({number, with_groups_of_descendants({child->first}), now + kGraceNs});
  running_.erase(child);
  signal_groups(ending_.back().groups, SIGTERM);
}

// Nothing runs on after SIGKILL, and a process that is stuck in the kernel must not hold its message.
bool Children::is_over(const Ending& ending, Instant now) {
  if (now >= ending.kill_at) {
    signal_groups(with_groups_of_descendants(ending.groups), SIGKILL);
    return true;
  }
  return std::ranges::none_of(ending.groups, [](pid_t group) { return ::kill(-group, 0) == 0; });
}

int Children::spawn(ctl::Terminal::Run& run, int input) {
  std::vector<char*> arguments, variables;
  for (std::string& word : program_) arguments.push_back(word.data());
  for (std::string& variable : run.environment) variables.push_back(variable.data());
  for (char** inherited = environ; *inherited != nullptr; ++inherited) {
    const auto replaces = [&](const std::string& own) { return std::strncmp(own.c_str(), *inherited, own.find('=') + 1) == 0; };
    if (std::ranges::none_of(run.environment, replaces)) variables.push_back(*inherited);
  }
  arguments.push_back(nullptr);
  variables.push_back(nullptr);
  posix_spawn_file_actions_t files;
  posix_spawnattr_t attributes;
  ::posix_spawn_file_actions_init(&files);
  ::posix_spawnattr_init(&attributes);
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP);
  pid_t child = 0;
  int error = ::posix_spawn_file_actions_adddup2(&files, input, STDIN_FILENO);
  if (error == 0) error = ::posix_spawnp(&child, arguments.front(), &files, &attributes, arguments.data(), variables.data());
  ::posix_spawnattr_destroy(&attributes);
  ::posix_spawn_file_actions_destroy(&files);
  if (error == 0) running_[child] = run.number;
  return error;
}

// A short command is noticed soon, and a long one costs few looks.
Instant Children::next_look(Instant now) const {
  return running_.empty() && ending_.empty() ? Instant::never() : now + std::max(kMillisecond, (now - changed_) / 8);
}

void Children::terminate() const {
  std::set<pid_t> groups;
  for (const auto& [child, number] : running_) groups.insert(child);
  if (!groups.empty()) signal_groups(with_groups_of_descendants(groups), SIGTERM);
  for (const Ending& ending : ending_) signal_groups(ending.groups, SIGKILL);
}

}  // namespace rq::service
