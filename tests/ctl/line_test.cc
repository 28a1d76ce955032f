// What a command line means, and what it is refused for.
#include <gtest/gtest.h>

#include <cstdlib>
#include <string>
#include <variant>
#include <vector>

#include "core/base/time.h"
#include "services/rustqueuectl/command_line.h"
#include "services/rustqueuectl/completion.h"

namespace rq::service {
namespace {

struct Parsed {
  std::variant<CtlLine, int> line;
  std::string out, err;
  int status() const { return std::holds_alternative<int>(line) ? std::get<int>(line) : -1; }
  const ctl::Command& command() const { return std::get<CtlLine>(line).command; }
};

Parsed parse(std::vector<std::string> arguments, std::string_view program = "/usr/bin/rustqueuectl") {
  testing::internal::CaptureStdout();
  testing::internal::CaptureStderr();
  Parsed out{parse_ctl_line(program, std::move(arguments), false), {}, {}};
  out.out = testing::internal::GetCapturedStdout();
  out.err = testing::internal::GetCapturedStderr();
  return out;
}

// CTL-01
TEST(CtlLine, HelpAndVersionNeedNoCluster) {
  for (const char* flag : {"--help", "-h", "--version", "-V"}) {
    const Parsed asked = parse({flag});
    EXPECT_EQ(asked.status(), 0) << flag;
    EXPECT_NE(asked.out, "");
    EXPECT_EQ(asked.err, "");
  }
  for (const char* command :
       {"status", "brokers", "topics", "stats", "scrub", "maintenance", "rollout", "storage", "completion",   "clients",
        "doctor", "pub",     "tail",   "peek",  "find",  "consume",     "topic",   "channel", "dead-letters", "drain"})
    EXPECT_NE(parse({command, "--help"}).out.find("\nExamples:\n  rustqueuectl " + std::string(command)), std::string::npos)
        << command;
  EXPECT_NE(parse({"topics", "--help"}).out.find("Sort by waiting, in-flight, deferred, stored, disk, age or name"),
            std::string::npos);
  EXPECT_NE(parse({"storage", "--help"}, "/opt/kubectl-rustqueue").out.find("\n  kubectl rustqueue storage 500Gi"),
            std::string::npos);
}

// CTL-02
TEST(CtlLine, WrongUseIsOneLineThatNamesIt) {
  const auto refusal = [](std::vector<std::string> arguments) {
    const Parsed refused = parse(std::move(arguments));
    EXPECT_EQ(refused.status(), 2);
    EXPECT_EQ(refused.out, "");
    EXPECT_EQ(refused.err.find('\n'), refused.err.size() - 1) << refused.err;
    return refused.err;
  };
  EXPECT_EQ(refusal({"statsu"}), "Error: unknown command \"statsu\"; did you mean \"stats\"? (see rustqueuectl --help)\n");
  EXPECT_EQ(refusal({"-n", "prod"}), "Error: a command is missing (see rustqueuectl --help)\n");
  EXPECT_EQ(refusal({"rollout", "undo"}), "Error: unknown command \"undo\" (see rustqueuectl rollout --help)\n");
  EXPECT_EQ(refusal({"storage"}), "Error: SIZE is required (see rustqueuectl storage --help)\n");
  EXPECT_NE(refusal({"maintenance", "q-1"}).find("enable|disable"), std::string::npos);
  EXPECT_NE(refusal({"maintenance", "q-1", "on"}).find("on not in {enable,disable}"), std::string::npos);
  EXPECT_NE(refusal({"status", "-o", "yaml"}).find("yaml"), std::string::npos);
  EXPECT_NE(refusal({"topics", "--json"}).find("-o json"), std::string::npos);
  EXPECT_NE(refusal({"status", "--fast"}).find("--fast"), std::string::npos);
  EXPECT_NE(refusal({"topics", "--direct", "--proxied"}).find("--proxied"), std::string::npos);
  EXPECT_EQ(refusal({"storage", "5Gi", "--wait=soon"}), "Error: --wait: \"soon\" is not a duration such as 10m\n");
  EXPECT_EQ(parse({}).status(), 2);
}

// CTL-04
TEST(CtlLine, FlagsComeBeforeTheEnvironment) {
  EXPECT_EQ(parse({"status"}).command().name, "rustqueue");
  EXPECT_FALSE(std::get<CtlLine>(parse({"status"}).line).name_space_given);
  EXPECT_EQ(parse({"status"}).command().name_space, "default");
  ::setenv("RUSTQUEUE_NAMESPACE", "prod", 1);
  ::setenv("RUSTQUEUE_NAME", "orders", 1);
  EXPECT_EQ(parse({"status"}).command().name_space, "prod");
  EXPECT_EQ(parse({"status"}).command().name, "orders");
  EXPECT_EQ(parse({"status", "-n", "test", "--name=events"}).command().name_space, "test");
  EXPECT_EQ(parse({"status", "-n", "test", "--name=events"}).command().name, "events");
  ::unsetenv("RUSTQUEUE_NAMESPACE");
  ::unsetenv("RUSTQUEUE_NAME");
}

TEST(CtlLine, TheEnvironmentNamesDiscoveryUnlessAFlagNamesACluster) {
  ::setenv("RUSTQUEUE_LOOKUP", " discovery\r\n", 1);
  EXPECT_EQ(parse({"doctor"}).command().lookups.at(0).address(), "discovery:4161");
  for (const char* flag : {"-nprod", "--name=orders", "--context=east", "--proxied", "--brokers=a"})
    EXPECT_TRUE(parse({"topic", "delete", "orders", flag}).command().lookups.empty()) << flag;
  EXPECT_TRUE(parse({"status"}).command().lookups.empty());
  ::setenv("RUSTQUEUE_NAMESPACE", "prod", 1);
  EXPECT_NE(parse({"topic", "delete", "orders"}).err.find("name two clusters"), std::string::npos);
  ::unsetenv("RUSTQUEUE_NAMESPACE");
  ::unsetenv("RUSTQUEUE_LOOKUP");
}

TEST(CtlLine, EveryCommandTakesEveryConnectionFlagAndEachHasAVariable) {
  const std::vector<std::string> flags{"--brokers=https://a",    "--token-file=1",       "--publish-token-file=2",
                                       "--console-token-file=3", "--auth-secret-file=4", "--tls-ca=5",
                                       "--tls-cert=6",           "--tls-key=7"};
  const auto paths = [](const Parsed& parsed) {
    const SecretFiles& files = std::get<CtlLine>(parsed.line).files;
    const ctl::Credentials& own = parsed.command().credentials;
    EXPECT_EQ(parsed.command().https, std::set<std::string>{"a:4152"});
    return files.token + files.publish_token + files.console_token + files.auth_secret + own.ca_file + own.certificate_file +
           own.key_file;
  };
  for (std::vector<std::string> line : std::vector<std::vector<std::string>>{{"topics"},
                                                                             {"doctor"},
                                                                             {"pub", "t", "x"},
                                                                             {"tail", "t"},
                                                                             {"consume", "t", "c", "--post=http://b"},
                                                                             {"topic", "pause", "t"}}) {
    line.insert(line.begin(), flags.begin(), flags.end());
    EXPECT_EQ(paths(parse(line)), "1234567") << line.back();
  }
  const auto variable_of = [](const std::string& flag) {
    std::string name = "RUSTQUEUE_";
    for (const char c : flag.substr(2, flag.find('=') - 2)) name += c == '-' ? '_' : static_cast<char>(c - 'a' + 'A');
    return name;
  };
  for (const std::string& flag : flags) ::setenv(variable_of(flag).c_str(), flag.substr(flag.find('=') + 1).c_str(), 1);
  EXPECT_EQ(paths(parse({"topics"})), "1234567");
  EXPECT_EQ(paths(parse({"topics", "--token-file=9"})), "9234567");
  EXPECT_TRUE(parse({"topics", "-nprod"}).command().brokers.empty());
  for (const std::string& flag : flags) ::unsetenv(variable_of(flag).c_str());
}

TEST(CtlLine, AMisspelledVariableForTlsIsNotSilent) {
  ::setenv("RUSTQUEUE_TLS_CA_FILE", "ca.pem", 1);
  EXPECT_EQ(parse({"topics"}).err, "Error: unknown variable RUSTQUEUE_TLS_CA_FILE; did you mean RUSTQUEUE_TLS_CA?\n");
  ::unsetenv("RUSTQUEUE_TLS_CA_FILE");
  ::setenv("RUSTQUEUE_CA_FILE", "ca.pem", 1);  // of the client libraries
  EXPECT_TRUE(parse({"tail", "orders"}).err.starts_with("Warning: RUSTQUEUE_CA_FILE is ignored"));
  EXPECT_EQ(parse({"tail", "orders", "--tls-ca", "ca.pem"}).err, "");
  ::unsetenv("RUSTQUEUE_CA_FILE");
}

TEST(CtlLine, HelpHasNoNotationOfTheParser) {
  for (std::vector<std::string> command : std::vector<std::vector<std::string>>{
           {}, {"topics"}, {"peek"}, {"drain"}, {"maintenance"}, {"completion"}, {"topic", "create"}, {"rollout", "status"}}) {
    command.emplace_back("--help");
    const std::string help = parse(command).out, options = help.substr(0, help.find("Examples:"));
    for (const char* notation : {"{", "REQUIRED", "Excludes", "Env:"}) EXPECT_EQ(options.find(notation), options.npos) << options;
  }
  EXPECT_NE(parse({"topic", "create", "--help"}).out.find("  --wait[=TIME]  "), std::string::npos);
}

TEST(CtlLine, FlagsStandOnEitherSideAsKubectlTakesThem) {
  for (const std::vector<std::string>& arguments :
       std::vector<std::vector<std::string>>{{"-n", "prod", "--context", "east", "rollout", "retry"},
                                             {"rollout", "--context=east", "retry", "-nprod"},
                                             {"rollout", "retry", "-n=prod", "--context", "east"},
                                             {"-n", "x", "rollout", "retry", "-n", "prod", "--context", "east"}}) {
    const Parsed asked = parse(arguments);
    ASSERT_EQ(asked.status(), -1) << asked.err;
    EXPECT_EQ(asked.command().action, ctl::Action::rollout_retry);
    EXPECT_EQ(asked.command().name_space, "prod");
    EXPECT_EQ(std::get<CtlLine>(asked.line).context, "east");
  }
  EXPECT_EQ(parse({"topics", "status"}).command().argument, "status");  // a Topic of that name
  EXPECT_EQ(parse({"status", "-n", "Prod"}).err,
            "Error: namespace \"Prod\": Kubernetes names may contain only lower-case letters, digits and -\n");
}

TEST(CtlLine, AServerTakesThePlaceOfAKubeconfig) {
  const Parsed asked = parse({"status", "-s", "http://127.0.0.1:8001"});
  ASSERT_EQ(asked.status(), -1) << asked.err;
  EXPECT_EQ(std::get<CtlLine>(asked.line).server->address(), "127.0.0.1:8001");
  EXPECT_EQ(parse({"status", "-s", "127.0.0.1:8001"}).status(), 2);
  EXPECT_EQ(parse({"status", "-s", "http://a", "--context", "b"}).status(), 2);
}

TEST(CtlLine, TimesAreWrittenInSeveralWays) {
  EXPECT_EQ(read_duration("90"), 90 * kSecond);
  EXPECT_EQ(read_duration(" 1H30m "), 5'400 * kSecond);
  EXPECT_EQ(read_duration("1s500ms"), 1'500 * kMillisecond);
  EXPECT_EQ(parse({"topic", "create", "t", "--ttl", "500ms"}).err, "Error: --ttl must be at least 1s\n");
  EXPECT_EQ(parse({"topic", "create", "t", "--ttl", "1500ms"}).err, "Error: --ttl must be a whole number of seconds\n");
  for (const char* wrong : {"", "m", "5x", "1m30", "-5m", "99999999999999999999s", "10000h"})
    EXPECT_FALSE(read_duration(wrong)) << wrong;
  EXPECT_EQ(parse({"storage", "--wait", "5Gi"}).command().wait_ns, 600 * kSecond);
  EXPECT_EQ(parse({"storage", "5Gi", "--wait", "5m"}).command().wait_ns, 300 * kSecond);
  EXPECT_EQ(parse({"topics", "-w"}).command().every_ns, 2 * kSecond);
}

TEST(CtlLine, AnUnsetShellVariableDoesNotChangeTheCommand) {
  for (const std::vector<std::string>& arguments :
       std::vector<std::vector<std::string>>{{"channel", "delete", "orders", ""},
                                             {"channel", "empty", "orders", " "},
                                             {"channel", "delete", "orders"},
                                             {"topic", "delete", "orders", "--brokers", ""},
                                             {"topic", "delete", "orders", "--lookup", ","},
                                             {"topic", "empty", "orders", "--broker", ""},
                                             {"topic", "empty", "orders", "billing"},
                                             {"topic", "empty", "orders", "--name", ""},
                                             {"dead-letters", "redrive", "orders", "billing", "--id", ""},
                                             {"pub", "orders", ""}})
    EXPECT_EQ(parse(arguments).status(), 2) << arguments[0] << " " << arguments.back();
}

TEST(CtlLine, AMessageIsTakenAsItIs) {
  for (const char* body : {"[1,2]", "{}", "status", " two words ", "a,b"})
    EXPECT_EQ(parse({"pub", "orders", body}).command().message, body);
  EXPECT_EQ(parse({"pub", "orders", "--", "-n"}).command().message, "-n");
  EXPECT_FALSE(parse({"pub", "orders"}).command().message);
}

TEST(CtlLine, BrokersAreNamedAsPeopleWriteThem) {
  EXPECT_EQ(parse({"topics", "--brokers", "a, http://b:80/,[::1]:5,a:4151,"}).command().brokers,
            (std::vector<std::string>{"a:4151", "b:80", "[::1]:5"}));
  EXPECT_EQ(parse({"topics", "--lookup", "discovery"}).command().lookups.at(0).address(), "discovery:4161");
  for (const char* flag : {"--context=prod", "-nprod", "--name=orders"})
    EXPECT_EQ(parse({"topics", "--brokers", "a", flag}).status(), 2) << flag;
  EXPECT_EQ(parse({"doctor", "--brokers", "a", "--grace", "1500ms"}).status(), 2);
  EXPECT_EQ(parse({"rollout", "status", "--brokers", "a"}).status(), 1);
  EXPECT_EQ(parse({"topic", "empty", "it's", "--up-to", "a=0001000000000001"}).status(), 1);
  EXPECT_EQ(parse({"topic", "empty", "a#ephemeral", "--up-to", "q-0=0001000000000001", "-y"}).command().invocation,
            "rustqueuectl topic empty 'a#ephemeral' -y");
}

TEST(Completion, OffersWhatMayComeNext) {
  const auto words = [](const std::vector<std::string>& typed) {
    std::vector<std::string> out;
    for (const std::string& line : complete(typed).lines) out.push_back(line.substr(0, line.find('\t')));
    return out;
  };
  using Words = std::vector<std::string>;
  EXPECT_EQ(words({"st"}), (Words{"stats", "status", "storage"}));
  EXPECT_EQ(words({"-n", "rollout", "rollout", "re"}), (Words{"resume", "retry", "restart"}));
  EXPECT_EQ(words({"topics", "--so"}), Words{"--sort"});
  EXPECT_EQ(words({"topics", "--sort", ""}).size(), 7u);
  EXPECT_EQ(words({"topics", "--sort", "=", "na"}), Words{"name"});  // as bash takes it apart
  EXPECT_EQ(words({"topics", "--sort=na"}), Words{"--sort=name"});
  EXPECT_EQ(words({"maintenance", "q-1", "e"}), Words{"enable"});
  EXPECT_EQ(complete({"--context", "east", "maintenance", ""}).more,
            (Words{"--context", "east", "brokers", "--output", "plain"}));
  EXPECT_EQ(complete({"channel", "pause", "orders", ""}).more, (Words{"topics", "--output", "plain", "--", "orders"}));
  EXPECT_EQ(words({"nonsense", ""}), Words{});
}

}  // namespace
}  // namespace rq::service
