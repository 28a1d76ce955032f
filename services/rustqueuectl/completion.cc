#include "services/rustqueuectl/completion.h"

#include <CLI/CLI.hpp>
#include <utility>

#include "services/rustqueuectl/usage.h"

namespace rq::service {
namespace {

constexpr const char* kBash = R"(# bash completion of rustqueuectl
_rustqueuectl() {
  local line
  COMPREPLY=()
  while IFS= read -r line; do
    [[ $line == :* ]] || COMPREPLY+=("${line%%$'\t'*}")
  done < <("${COMP_WORDS[0]}" __complete "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)
}
complete -F _rustqueuectl rustqueuectl
)";

constexpr const char* kZsh = R"(#compdef rustqueuectl
_rustqueuectl() {
  local line
  local -a candidates
  while IFS= read -r line; do
    [[ $line == :* ]] || candidates+=("${${line//:/\\:}/$'\t'/:}")
  done < <("${words[1]}" __complete "${(@)words[2,CURRENT]}" 2>/dev/null)
  _describe rustqueuectl candidates
}
if [ "$funcstack[1]" = _rustqueuectl ]; then _rustqueuectl; else compdef _rustqueuectl rustqueuectl; fi
)";

constexpr const char* kFish = R"(# fish completion of rustqueuectl
function __rustqueuectl
    set -l words (commandline -opc) (commandline -ct)
    $words[1] __complete $words[2..] 2>/dev/null | string match -v ':*'
end
complete -c rustqueuectl -f -a '(__rustqueuectl)'
)";

using Choices = std::vector<std::pair<const char*, std::vector<const char*>>>;
// Of flags and arguments that take one of a few words.
const Choices& choices() {
  static const Choices all{{"--output", {"table", "plain", "json"}},
                           {"--sort", {"waiting", "in-flight", "deferred", "stored", "disk", "age", "name"}},
                           {"--state", {"waiting", "in-flight", "deferred"}},
                           {"enable|disable", {"enable", "disable"}},
                           {"SHELL", {"bash", "zsh", "fish"}}};
  return all;
}

class Completion {
 public:
  explicit Completion(const std::vector<std::string>& words) {
    describe_usage(app_, given_);
    for (std::size_t i = 0; i + 1 < words.size(); ++i) pass(words[i]);
    last_ = words.empty() ? "" : words.back();
    if (last_ == "=" && value_of_ != nullptr) last_.clear();  // bash takes "--sort=name" apart
  }

  Candidates find() {
    if (value_of_ != nullptr) {
      offer_choices(value_of_->get_name());
    } else if (const std::size_t equals = last_.find('='); last_.starts_with("--") && equals != last_.npos) {
      offer_choices(last_.substr(0, equals), last_.substr(0, equals + 1));
    } else if (last_.starts_with('-')) {
      offer_flags(*command_);
      if (command_ != &app_) offer_flags(app_);
    } else if (positionals_ == 0 || command_->get_subcommands([](const CLI::App*) { return true; }).empty()) {
      for (const CLI::App* each : command_->get_subcommands([](const CLI::App*) { return true; }))
        offer(each->get_name(), each->get_description());
      offer_positional();
    }
    return std::move(out_);
  }

 private:
  // A word that is complete.
  void pass(const std::string& word) {
    if (word == "=") return;
    if (const CLI::Option* flag = std::exchange(value_of_, nullptr); flag != nullptr) return keep(flag, word);
    if (word.starts_with('-')) {
      const CLI::Option* flag = command_->get_option_no_throw(word);
      if (flag == nullptr) flag = app_.get_option_no_throw(word);
      if (flag != nullptr && flag->get_items_expected_min() > 0) value_of_ = flag;
      if (word.starts_with("--") && word.find('=') != word.npos) context_.push_back(word);
      return;
    }
    const auto commands = command_->get_subcommands([&](const CLI::App* each) { return each->get_name() == word; });
    if (commands.empty()) {
      if (positionals_++ == 0) topic_ = word;
    } else {
      command_ = commands.front();
    }
  }
  // Which cluster is meant: what is asked of it has to go to the same.
  void keep(const CLI::Option* flag, const std::string& value) {
    if (app_.get_option_no_throw(flag->get_name()) == flag && flag->get_name() != "--output")
      context_.insert(context_.end(), {flag->get_name(), value});
  }

  void offer(const std::string& word, const std::string& what) {
    if (word.starts_with(last_)) out_.lines.push_back(what.empty() ? word : word + "\t" + what);
  }
  void offer_choices(const std::string& name, const std::string& before = "") {
    for (const auto& [of, words] : choices())
      if (name == of)
        for (const char* word : words) offer(before + word, "");
  }
  void offer_flags(const CLI::App& command) {
    for (const CLI::Option* each : command.get_options([](const CLI::Option* option) { return option->nonpositional(); }))
      for (const std::string& name : each->get_lnames()) offer("--" + name, each->get_description());
  }
  void offer_positional() {
    const auto all = command_->get_options([](const CLI::Option* option) { return option->get_positional(); });
    if (positionals_ >= all.size()) return;
    const std::string name = all[positionals_]->get_name();
    offer_choices(name);
    if (name != "BROKER" && name != "TOPIC" && name != "CHANNEL") return;
    out_.more = context_;
    out_.more.insert(out_.more.end(), {name == "BROKER" ? "brokers" : "topics", "--output", "plain"});
    if (name == "CHANNEL") out_.more.insert(out_.more.end(), {"--", topic_});
  }

  CLI::App app_{"", "rustqueuectl"};
  CtlWords given_;
  const CLI::App* command_ = &app_;
  const CLI::Option* value_of_ = nullptr;  // the flag whose value comes next
  std::size_t positionals_ = 0;
  std::string last_, topic_;
  std::vector<std::string> context_;
  Candidates out_;
};

}  // namespace

std::string completion_script(std::string_view shell) { return shell == "zsh" ? kZsh : shell == "fish" ? kFish : kBash; }

Candidates complete(const std::vector<std::string>& words) { return Completion(words).find(); }

}  // namespace rq::service
