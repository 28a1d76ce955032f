#include "services/rustqueuectl/usage.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "services/rustqueuectl/help_format.h"
#include "services/rustqueuectl/usage_builder.h"

namespace rq::service {
namespace {

using ctl::Action;

void add_rollout(UsageBuilder& usage, CLI::App& app, CtlWords& words) {
  CLI::App* rollout = app.add_subcommand("rollout", "Manage rolling updates of the Brokers");
  rollout->group("Commands")->require_subcommand(1);
  usage.add_examples(rollout, "rollout status\nrollout restart --wait\nrollout rollback registry.example/rustqueue:0.17.0");
  CLI::App* status =
      usage.command(rollout, "status", Action::rollout_status, "Watch the rollout until it finishes",
                    "rollout status\nrollout status --timeout=15m\nrollout status --watch=false   # print the progress once");
  status->add_flag("-w,--watch", words.follow,
                   "Watch until the rollout finishes (default); --watch=false prints the progress once");
  status->add_option("--timeout", words.wait, "Stop watching after this time, such as 15m")->type_name("TIME");
  status
      ->add_option("--for", words.command.argument,
                   "ready (default): until the cluster is Ready; rollout: do not wait for a scale-down")
      ->check(CLI::IsMember({"ready", "rollout"}).description(""))
      ->type_name("WHAT");
  struct Row {
    const char* name;
    Action action;
    const char* what;
  };
  for (const auto& [name, action, what] : {
           Row{"pause", Action::rollout_pause, "Pause the rollout before the next Broker"},
           Row{"resume", Action::rollout_resume, "Resume a paused rollout"},
           Row{"approve", Action::rollout_approve, "Approve the canary and update the remaining Brokers"},
           Row{"retry", Action::rollout_retry, "Retry a failed or blocked rollout"},
           Row{"restart", Action::rollout_restart, "Restart all Brokers one at a time, without losing messages"},
           Row{"forward", Action::rollout_forward, "End a rollback and return all Brokers to spec.image"},
       }) {
    usage.add_wait(
        usage.command(rollout, name, action, what, std::string("rollout ") + name + "\nrollout " + name + " --wait=20m"));
  }
  CLI::App* back =
      usage.command(rollout, "rollback", Action::rollout_rollback, "Run all Brokers on IMAGE until `rollout forward`",
                    "rollout rollback registry.example/rustqueue:0.17.0 --wait");
  back->add_option("IMAGE", words.command.argument, "Image to roll back to")->type_name("")->required();
  usage.add_wait(back);
}

void add_users(UsageBuilder& usage, CLI::App& app, NewCredentials& asked) {
  usage.add_route(
      usage.command(&app, "users", Action::users, "List the users' secrets and tokens, and whether they are in use", "users"));
  const auto by = [](std::string_view (*defect_of)(std::string_view)) {
    return CLI::Validator([defect_of](std::string& value) { return std::string(defect_of(value)); }, "");
  };
  CLI::App* user = app.add_subcommand("new-user", "Write NAME.secret and NAME.token, and print an entry for the users file");
  user->add_option("NAME", asked.user.name, "Name of the user")->type_name("")->required()->check(by(&users::defect_of_name));
  const auto grants = [&](const char* flag, std::vector<std::string>& list, const char* what) {
    return user->add_option(flag, list, what)->type_name("LIST")->delimiter(',')->allow_extra_args(false);
  };
  grants("--publish", asked.user.publish, "Topics to publish to, separated by commas; each may end in *")
      ->check(by(&users::defect_of_publish));
  grants("--subscribe", asked.user.subscribe, "Channels to consume, as TOPIC/CHANNEL; each part may end in *")
      ->check(by(&users::defect_of_subscribe));
  user->add_flag("--admin", asked.user.admin, "Allow all that the admin token allows, which includes reading every message");
  user->add_option("--dir", asked.directory, "Directory for the files (default: the current one)")
      ->type_name("PATH")
      ->check(not_blank());
  usage.add_examples(user,
                     "new-user billing --publish 'invoices,logs.*' --subscribe orders/billing >> users.toml\nnew-user alice "
                     "--admin >> users.toml");
  CLI::App* secret = app.add_subcommand("new-secret", "Write a new secret or token for a rotation, and print its hash");
  secret->add_option("FILE", asked.secret_file, "File to create")->type_name("")->required()->check(not_blank());
  usage.add_examples(secret, "new-secret billing-2.secret");
}

void add_topics_check(UsageBuilder& usage, CLI::App& app, TopicsCheck& asked) {
  CLI::App* check = app.add_subcommand("check-topics", "Check topics files as a Broker or the operator would, without a cluster");
  check->add_option("PATH", asked.paths, "Files or directories, which are merged")->type_name("")->required()->check(not_blank());
  check->add_flag("--strict", asked.strict, "Also fail on a warning");
  usage.add_examples(check, "check-topics topics.toml\ncheck-topics shop/topics.toml billing/topics.toml   # do they conflict?");
}

void add_global(CLI::App& app, CtlWords& words) {
  const auto text = [&](const char* flag, std::string& value, const char* what, const char* type) {
    return app.add_option(flag, value, what)->type_name(type)->take_last();
  };
  text("-n,--namespace", words.name_space,
       "Namespace of the RustQueue object (default: RUSTQUEUE_NAMESPACE, then that of the context)", "NAME");
  text("--name", words.name, "Name of the RustQueue object (default: RUSTQUEUE_NAME, then rustqueue)", "NAME")
      ->check(not_blank());
  text("--context", words.context, "Kubeconfig context (default: the current context)", "NAME");
  text("--kubeconfig", words.kubeconfig,
       "Kubeconfig file (default: KUBECONFIG, then ~/.kube/config, then the Pod's service account)", "PATH");
  text("-s,--server", words.server,
       "API server URL to use without a kubeconfig, such as http://127.0.0.1:8001 for `kubectl proxy`", "URL");
  text("--brokers", words.brokers,
       "HTTP addresses of the Brokers, separated by commas, instead of Kubernetes (default: RUSTQUEUE_BROKERS)", "LIST")
      ->check(not_blank());
  text("--lookup", words.lookup, "HTTP addresses of discovery or nsqlookupd, separated by commas (default: RUSTQUEUE_LOOKUP)",
       "LIST")
      ->check(not_blank());
  for (const FileFlag& flag : file_flags(words))
    app.add_option(flag.name, flag.value, fmt::format("{} (default: {}{})", flag.what, flag.variable, flag.otherwise))
        ->type_name("PATH")
        ->take_last();
  text("-o,--output", words.output, "Output as table, plain or json (default: table on a terminal, otherwise plain)", "FORMAT")
      ->check(CLI::IsMember({"table", "plain", "json"}, CLI::ignore_case));
}

// The help lists the groups in this order. A command's own subcommands stay in one group.
void group_commands(CLI::App& app) {
  const std::pair<const char*, std::vector<const char*>> groups[] = {
      {"Look at the cluster", {"doctor", "topics", "brokers", "clients", "stats", "scrub"}},
      {"Work with messages", {"pub", "consume", "tail", "peek", "find", "cancel", "dead-letters", "keys"}},
      {"Change Topics, Channels and Brokers", {"topic", "channel", "drain", "check-topics"}},
      {"Manage users", {"users", "new-user", "new-secret"}},
      {"Operate on Kubernetes", {"status", "rollout", "maintenance", "storage"}},
      {"Other commands", {"help", "version", "completion"}}};
  std::vector<CLI::App_p> commands;
  for (const auto& [group, names] : groups)
    for (const char* name : names) {
      commands.push_back(app.get_subcommand_ptr(name));
      app.remove_subcommand(commands.back()->group(group));
    }
  for (CLI::App_p& command : commands) app.add_subcommand(std::move(command));
}

}  // namespace

void hide_rare_flags(CLI::App& app) {
  constexpr std::string_view kRare[] = {"--direct",       "--proxied", "--via",      "--up-to",
                                        "--with-refused", "--server",  "--tls-cert", "--tls-key"};
  constexpr std::string_view kRareIfGlobal[] = {"--publish-token-file", "--console-token-file"};  // Their commands show them.
  bool any = false;
  for (CLI::Option* option : app.get_options()) {
    const std::string name = option->get_name();
    if (std::ranges::count(kRare, name) == 0 && (app.get_parent() != nullptr || std::ranges::count(kRareIfGlobal, name) == 0))
      continue;
    option->group("");
    any = true;
  }
  if (any) app.footer(app.get_footer() + (app.get_parent() == nullptr ? "\n" : "") + "\nRare flags: --help-all");
  for (CLI::App* command : app.get_subcommands([](CLI::App*) { return true; })) hide_rare_flags(*command);
}

void add_topics(UsageBuilder& usage, CLI::App* parent, const char* name, std::string_view path, CtlWords& words) {
  CLI::App* topics = usage.command(parent, name, Action::topics, "List Topics and their backlogs",
                                   fmt::format("{0}                 # all Topics, largest backlog first\n"
                                               "{0} --backlog -w    # watch the Topics that have a backlog\n"
                                               "{0} --sort disk     # what takes the disk space\n"
                                               "{0} orders          # one Topic, by Channel and Broker",
                                               path));
  topics->add_option("TOPIC", words.command.argument, "Show this Topic by Channel and Broker")->type_name("");
  topics->add_option("--sort", words.sort, "Sort by waiting, in-flight, deferred, stored, disk, age or name")
      ->type_name("COLUMN")
      ->capture_default_str()
      ->check(CLI::IsMember({"waiting", "in-flight", "deferred", "stored", "disk", "age", "name"}, CLI::ignore_case));
  topics->add_flag("--backlog", words.command.backlog_only, "Show only Topics with waiting messages");
  topics->add_flag("-w{2s},--watch{2s}", words.every, "Refresh every 2s, or every --watch=TIME");
  topics->add_option("--broker", words.command.broker, "Use only this Broker")->type_name("NAME")->check(not_blank());
  usage.add_route(topics);
}

std::vector<FileFlag> file_flags(CtlWords& words) {
  ctl::Credentials& own = words.command.credentials;
  return {{"--token-file", "RUSTQUEUE_TOKEN_FILE", words.files.token, "File with the admin token",
           ", then the Secret or the token of scripts/run"},
          {"--publish-token-file", "RUSTQUEUE_PUBLISH_TOKEN_FILE", words.files.publish_token, "File with the token for pub",
           ", then the Secret, then --token-file"},
          {"--console-token-file", "RUSTQUEUE_CONSOLE_TOKEN_FILE", words.files.console_token, "File with the token for doctor",
           ", then the Secret"},
          {"--tls-ca", "RUSTQUEUE_TLS_CA", own.ca_file, "Use TLS for every direct connection to a Broker, and trust this CA"},
          {"--tls-cert", "RUSTQUEUE_TLS_CERT", own.certificate_file, "Client certificate"},
          {"--tls-key", "RUSTQUEUE_TLS_KEY", own.key_file, "Key of the client certificate"},
          {"--auth-secret-file", "RUSTQUEUE_AUTH_SECRET_FILE", words.files.auth_secret, "File with the secret for AUTH"}};
}

void describe_usage(CLI::App& app, CtlWords& words) {
  UsageBuilder usage(app, words);
  app.set_help_flag("-h,--help", "Print this help and exit");
  app.set_version_flag("-V,--version", "rustqueuectl " RQ_VERSION, "Print the version and exit");
  app.add_flag("--help-all")->description("Print the help with its rare flags, and exit");
  app.fallthrough();
  app.require_subcommand(1);
  app.formatter(std::make_shared<HelpFormat>());
  app.get_formatter()->column_width(32);
  app.get_formatter()->label("SUBCOMMAND", "COMMAND");
  add_global(app, words);

  usage.add_examples(&app, "doctor -n prod\ntopics --backlog --lookup 127.0.0.1:4161\npeek orders billing\nrollout status");
  usage.command(&app, "status", Action::status, "Show the cluster's phase, current operation and conditions",
                "status\nstatus -n prod --name orders\nstatus -o json   # the whole RustQueue object");
  usage.command(&app, "brokers", Action::brokers, "List the Brokers", "brokers");
  add_topics(usage, &app, "topics", "topics", words);
  usage.add_route(usage.command(&app, "stats", Action::stats, "Show each Broker's statistics",
                                "stats\nstats -o json | jq '.[].stats.topics'"));
  usage.add_route(
      usage.command(&app, "scrub", Action::scrub, "Verify the checksums of each Broker's sealed segments (no timeout)", "scrub"));
  add_queue_commands(usage, app, words);
  add_users(usage, app, words.generate);
  add_topics_check(usage, app, words.check);

  CLI::App* maintenance =
      usage.command(&app, "maintenance", Action::maintenance_begin, "Empty a Broker for maintenance, or return it to service",
                    "maintenance rustqueue-4 enable --wait=1h\nmaintenance rustqueue-4 disable");
  maintenance->add_option("BROKER", words.command.argument, "Pod name or ordinal of the Broker")->type_name("")->required();
  maintenance->add_option("enable|disable", words.switched, "enable drains the Broker, disable returns it to service")
      ->type_name("")
      ->required()
      ->check(CLI::IsMember({"enable", "disable"}, CLI::ignore_case));
  usage.add_wait(maintenance);
  add_rollout(usage, app, words);
  CLI::App* storage = usage.command(&app, "storage", Action::storage, "Expand each Broker's volume", "storage 500Gi --wait");
  storage->add_option("SIZE", words.command.argument, "New volume size, such as 500Gi")->type_name("")->required();
  usage.add_wait(storage);

  CLI::App* completion = app.add_subcommand("completion", "Print a shell completion script");
  completion->add_option("SHELL", words.shell, "Shell to print the script for: bash, zsh or fish")
      ->type_name("")
      ->required()
      ->check(CLI::IsMember({"bash", "zsh", "fish"}));
  usage.add_examples(completion,
                     "completion bash > /etc/bash_completion.d/rustqueuectl\n"
                     "completion zsh > \"${fpath[1]}/_rustqueuectl\"\n"
                     "completion fish > ~/.config/fish/completions/rustqueuectl.fish");

  CLI::App* help = app.add_subcommand("help", "Print the help of a command");
  help->add_option("COMMAND", words.help_for, "Name of the command, such as dead-letters redrive")->type_name("");
  usage.add_examples(help, "help consume");
  usage.add_examples(app.add_subcommand("version", "Print the version"), "version");
  group_commands(app);
}

}  // namespace rq::service
