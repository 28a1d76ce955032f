#include "services/program/kube_exec.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <cerrno>
#include <cstring>
#include <map>
#include <thread>

#include "core/base/text.h"
#include "core/base/utc.h"

namespace rq::service {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t kPluginOutputBytesMax = 1 << 20;

std::vector<std::string> plugin_environment(const ExecPlugin::Spec& spec, bool interactive) {
  std::map<std::string, std::string> values;
  for (char** each = environ; *each != nullptr; ++each)
    if (const char* equals = std::strchr(*each, '='))
      values.emplace(std::string(*each, static_cast<std::size_t>(equals - *each)), equals + 1);
  for (const auto& [name, value] : spec.environment) values[name] = value;
  boost::json::object request{{"interactive", interactive}};
  if (!spec.cluster.empty()) request["cluster"] = spec.cluster;
  values["KUBERNETES_EXEC_INFO"] = boost::json::serialize(
      boost::json::object{{"kind", "ExecCredential"}, {"apiVersion", spec.api_version}, {"spec", std::move(request)}});
  std::vector<std::string> out;
  for (const auto& [name, value] : values) out.push_back(name + "=" + value);
  return out;
}

std::vector<char*> pointers_to(std::vector<std::string>& words) {
  std::vector<char*> out;
  for (std::string& word : words) out.push_back(word.data());
  out.push_back(nullptr);
  return out;
}

// Returns 0 or an errno. The child starts with default signal handling, whatever this process ignores or blocks.
int spawn_plugin(pid_t& child, const ExecPlugin::Spec& spec, bool interactive, int output) {
  std::vector<std::string> arguments = spec.arguments, environment = plugin_environment(spec, interactive);
  arguments.insert(arguments.begin(), spec.command);
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO);
  if (!interactive) posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  sigset_t none, all;
  sigemptyset(&none);
  sigfillset(&all);
  posix_spawnattr_setsigmask(&attributes, &none);
  posix_spawnattr_setsigdefault(&attributes, &all);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
  const int error = ::posix_spawnp(&child, spec.command.c_str(), &files, &attributes, pointers_to(arguments).data(),
                                   pointers_to(environment).data());
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&files);
  return error;
}

std::string read_plugin_output(int from) {
  std::string out;
  std::array<char, 4096> buffer{};
  while (out.size() <= kPluginOutputBytesMax) {
    const ssize_t got = ::read(from, buffer.data(), buffer.size());
    if (got < 0 && errno == EINTR) continue;
    if (got <= 0) break;
    out.append(buffer.data(), static_cast<std::size_t>(got));
  }
  return out;
}

// The plugin's standard output. Its standard error goes to the user, since it may hold a login prompt.
std::expected<std::string, std::string> plugin_output(const ExecPlugin::Spec& spec, bool interactive) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return std::unexpected(fmt::format("cannot be started: {}", std::strerror(errno)));
  pid_t child = 0;
  const int error = spawn_plugin(child, spec, interactive, ends[1]);
  ::close(ends[1]);
  std::string output = read_plugin_output(ends[0]);
  ::close(ends[0]);
  if (error == ENOENT)
    return std::unexpected("was not found" +
                           (spec.install_hint.empty() ? "; install it, or add it to PATH" : "\n" + spec.install_hint));
  if (error != 0) return std::unexpected(fmt::format("cannot be started: {}", std::strerror(error)));
  int status = 0;
  while (::waitpid(child, &status, 0) < 0 && errno == EINTR) continue;
  if (output.size() > kPluginOutputBytesMax) return std::unexpected<std::string>("printed more than 1 MiB");
  if (WIFSIGNALED(status)) return std::unexpected(fmt::format("was killed by signal {}", WTERMSIG(status)));
  if (WEXITSTATUS(status) != 0) return std::unexpected(fmt::format("failed with exit status {}", WEXITSTATUS(status)));
  return output;
}

// Plugins write their expiry in UTC or with the local offset, such as +02:00.
std::optional<std::int64_t> expiry_seconds(std::string_view text) {
  const std::string_view offset = text.substr(text.size() - std::min<std::size_t>(text.size(), 6));
  if (offset.size() < 6 || (offset[0] != '+' && offset[0] != '-')) return parse_rfc3339(text);
  const auto local = parse_rfc3339(std::string(text.substr(0, text.size() - 6)) + "Z");
  const auto ahead = parse_rfc3339(fmt::format("1970-01-01T{}:00Z", offset.substr(1)));
  if (!local || !ahead) return std::nullopt;
  return offset[0] == '+' ? *local - *ahead : *local + *ahead;
}

}  // namespace

std::expected<ExecPlugin::Issued, std::string> ExecPlugin::run(const Spec& spec, bool interactive) {
  const auto wrong = [&](std::string_view why) {
    return std::unexpected(fmt::format("the exec plugin \"{}\" {}", spec.command, why));
  };
  const auto output = plugin_output(spec, interactive);
  if (!output) return wrong(output.error());
  boost::system::error_code ec;
  const kube::Json document = boost::json::parse(*output, ec);
  if (ec || kube::text_at(document, {"kind"}) != "ExecCredential") return wrong("did not print an ExecCredential as JSON");
  if (kube::text_at(document, {"apiVersion"}) != spec.api_version)
    return wrong("answered in another apiVersion than " + spec.api_version);
  const auto member = [&](std::string_view name) { return std::string(kube::text_at(document, {"status", name})); };
  Issued out{{std::string(trimmed(member("token"), " \t\r\n")),
              {.text = member("clientCertificateData")},
              {.text = member("clientKeyData")}},
             {}};
  if (out.credential.certificate.empty() != out.credential.private_key.empty())
    return wrong("returned only one of a certificate and its key");
  if (out.credential.token.empty() && out.credential.certificate.empty())
    return wrong("returned neither a token nor a certificate");
  constexpr std::int64_t kYear2200 = 7'258'118'400;  // the clock's range ends in 2262
  if (const auto seconds = expiry_seconds(member("expirationTimestamp")); seconds && *seconds > 0 && *seconds < kYear2200)
    out.expiry = Clock::time_point(std::chrono::seconds(*seconds));
  return out;
}

std::expected<ExecPlugin*, std::string> ExecPlugin::start(Spec spec) {
  const bool interactive = spec.may_prompt && ::isatty(STDIN_FILENO) == 1;
  if (spec.must_prompt && !interactive)
    return std::unexpected(
        fmt::format("the exec plugin \"{}\" has interactiveMode Always, but standard input is not a terminal", spec.command));
  auto first = run(spec, interactive);
  if (!first) return std::unexpected(first.error());
  auto* plugin = new ExecPlugin(std::move(spec), std::move(*first));
  std::thread(&ExecPlugin::keep_fresh, plugin).detach();
  return plugin;
}

kube::CredentialSource::Credential ExecPlugin::current() {
  const std::lock_guard lock(mutex_);
  return issued_.credential;
}

void ExecPlugin::rejected() {
  const std::lock_guard lock(mutex_);
  rejected_ = true;
  wake_.notify_one();
}

// Renews a minute before the expiry. Many plugins return their cached credential until its last seconds, so the next attempts
// come at half of the remaining time. Attempts that bring nothing usable back off to a minute.
void ExecPlugin::keep_fresh() {
  sigset_t all;
  sigfillset(&all);
  ::pthread_sigmask(SIG_BLOCK, &all, nullptr);
  for (std::chrono::seconds pause = 1s;;) {
    std::this_thread::sleep_for(pause);
    std::unique_lock lock(mutex_);
    const auto was_rejected = [this] { return rejected_; };
    if (issued_.expiry) {
      wake_.wait_until(lock, *issued_.expiry - std::min<Clock::duration>(1min, (*issued_.expiry - Clock::now()) / 2),
                       was_rejected);
    } else {
      wake_.wait(lock, was_rejected);
    }
    lock.unlock();
    auto next = run(spec_, false);
    if (!next) fmt::print(stderr, "Warning: {}\n", next.error());
    lock.lock();
    if (next) issued_ = std::move(*next);
    const bool useless = std::exchange(rejected_, false) || !next || (issued_.expiry && *issued_.expiry <= Clock::now());
    pause = useless ? std::min<std::chrono::seconds>(2 * pause, 1min) : 1s;
  }
}

}  // namespace rq::service
