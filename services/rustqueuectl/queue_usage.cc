// The commands for Topics, Channels and messages, as CLI11 knows them.
#include "core/base/attributes.h"
#include "services/rustqueuectl/usage_builder.h"

namespace rq::service {
namespace {

using ctl::Action;

class QueueUsage {
 public:
  QueueUsage(UsageBuilder& usage, CLI::App& app, CtlWords& words)
      : usage_(usage), app_(app), words_(words), command_(words.command) {}

  void add_doctor() {
    CLI::App* doctor = usage_.command(&app_, "doctor", Action::doctor,
                                      "Diagnose the cluster and suggest fixes; exit with 1 if something is wrong",
                                      "doctor\ndoctor --grace 10m -o json");
    value(doctor, "--grace", words_.grace, "A backlog younger than this is normal (default: 1m)", "TIME");
    value(doctor, "--interval", words_.interval, "Time over which rates are measured (default: 5s)", "TIME");
    value(doctor, "--proxies", words_.proxies, "HTTP addresses of the proxies, separated by commas (default: their Pods)",
          "LIST");
    repeat_file_flag(doctor, "--console-token-file");
    usage_.add_route(doctor);
  }

  void add_clients() {
    CLI::App* clients = usage_.command(
        &app_, "clients", Action::clients, "List consumers, with what they hold and when they last finished a message",
        "clients                  # the one that has held messages for longest comes first\nclients orders billing");
    add_filter(clients);
  }

  CLI::Option* add_unique_id(CLI::App* command, const char* about) {
    return value(command, "--unique-id", command_.unique_id, about, "TEXT")->check([](const std::string& text) {
      return std::string(defect_of_unique_id(text));
    });
  }

  void add_messages() {
    CLI::App* pub = on_topic(&app_, "pub", Action::publish, "Publish a message, or each line of standard input",
                             "pub orders '{\"id\": 7}'\npub orders < lines.txt\npub images --whole < photo.jpg");
    CLI::Option* message =
        pub->add_option("MESSAGE", words_.message, "Body of the message (default: read standard input)")->type_name("");
    message->check([](const std::string& body) { return std::string(body.empty() ? "a message cannot be empty" : ""); });
    pub->add_flag("--whole", command_.whole, "Publish all of standard input as one message")->excludes(message);
    value(pub, "--defer", words_.defer, "Deliver only after this time, such as 30s", "TIME");
    value(pub, "--key", command_.key, "Key of every message, such as a customer's ID", "KEY")->check([](const std::string& text) {
      return std::string(defect_of_key(text));
    });
    pub->add_option("--traceparent", command_.traceparent, "W3C trace context of every message; an invalid one is dropped")
        ->type_name("TEXT")
        ->join(',');
    CLI::Option* unique_id = add_unique_id(pub, "Name the job, so that a repeat is not stored");
    pub->add_flag("--replace", command_.replace, "Cancel the job that has this unique ID, and store this one")->needs(unique_id);
    repeat_file_flag(pub, "--publish-token-file");

    CLI::App* tail = on_topic(&app_, "tail", Action::tail, "Print a Topic's new messages without taking them from its Channels",
                              "tail orders\ntail orders --count 10 -o json");
    value(tail, "-c,--count", words_.limit, "Exit after this many messages", "N");
    add_raw(tail);

    CLI::App* peek = on_topic(&app_, "peek", Action::peek, "Show unfinished messages, oldest first, without consuming them",
                              "peek orders billing\npeek orders billing --state in-flight   # who holds what\n"
                              "peek orders                             # messages that wait for a first Channel");
    value(peek, "CHANNEL", command_.channel, "Name of the Channel", "");
    value(peek, "--state", command_.state, "Show only waiting, in-flight or deferred messages", "STATE")
        ->check(CLI::IsMember({"waiting", "in-flight", "deferred"}, CLI::ignore_case));
    add_listing(peek);
  }

  void add_find() {
    CLI::App* find = on_topic(&app_, "find", Action::find, "Show what each Channel has done with a message",
                              "find orders --id 0001000000000038 --body\nfind orders --contains order-1234 --since 2h");
    CLI::Option* id = value(find, "--id", command_.id, "ID of the message, or of its dead letter", "ID");
    CLI::Option* unique_id = add_unique_id(find, "Unique ID that the job was published with")->excludes(id);
    value(find, "--contains", command_.contains, "Read the stored messages and dead letters, and look for this text", "TEXT")
        ->excludes(id, unique_id);
    value(find, "--since", words_.since, "Read only those since then (default: oldest)", "2h|TIME|oldest")
        ->excludes(id, unique_id);
    value(find, "--limit", words_.limit, "Stop after this many matches (default: 20)", "N")->excludes(id, unique_id);
    find->add_flag("--body", words_.body, "Show each message's whole body, even if it is finished");
    add_raw(find);
  }

  void add_cancel() {
    CLI::App* cancel = on_topic(&app_, "cancel", Action::cancel, "Cancel messages by ID, so that they are not delivered",
                                "cancel reminders --id 0001000000000038\ncancel reminders --unique-id reminder-7\n"
                                "cancel reminders mail --id - < ids.txt");
    value(cancel, "CHANNEL", command_.channel, "Name of the Channel (default: all)", "");
    CLI::Option* ids = add_ids(cancel, "ID of a message, as pub -o json or peek shows it");
    add_wait(cancel);
    add_unique_id(cancel, "Unique ID of a job; without a CHANNEL, it is free afterwards")
        ->excludes(ids, cancel->get_option("--wait"));
  }

  void add_consume() {
    CLI::App* consume = usage_.command(
        &app_, "consume", Action::consume, "Run a command for each message, or post it to a URL; a failure requeues it",
        "consume orders billing --parallel 4 --timeout 5m -- ./bill.sh\nconsume orders billing --count 1 -- cat\n"
        "consume orders billing --parallel 16 --post http://127.0.0.1:8080/bill");
    value(consume, "TOPIC", command_.argument, "Name of the Topic", "")->required();
    with_channel(consume);
    consume
        ->add_option("COMMAND", command_.program,
                     "Follows --; gets the body on standard input, RUSTQUEUE_MESSAGE_ID and RUSTQUEUE_ATTEMPTS")
        ->type_name("");
    value(consume, "--post", words_.post, "Post each body to this URL instead; a complete 2xx response finishes the message",
          "URL");
    consume->add_option("--reject", words_.reject, "HTTP or exit statuses that dead-letter a message, such as 400,422")
        ->type_name("LIST")
        ->allow_extra_args(false);
    value(consume, "--content-type", words_.content_type, "Content-Type for --post (default: application/octet-stream)", "TYPE");
    value(consume, "--header-file", words_.files.headers, "File with extra headers for --post, as lines \"Name: value\"", "PATH");
    value(consume, "--post-ca", words_.post_ca, "CA that signs the certificate of an https:// URL (default: the system's)",
          "PATH");
    value(consume, "--hold", words_.hold,
          "Treat 429, 502 and 503 as a 500 once a job has got them for this long (default: never)", "TIME");
    value(consume, "--timeout", words_.timeout, "End a command or request after this time (default: none, or 10m with --post)",
          "TIME");
    value(consume, "--parallel", words_.parallel, "Maximum number of concurrent jobs (default: 1)", "N");
    value(consume, "--rate", words_.rate, "Maximum rate of jobs, including retries, such as 10/s or 500/m", "RATE");
    value(consume, "-c,--count", words_.limit, "Exit after this many messages, with 1 if one has failed", "N");
    value(consume, "--backoff", words_.backoff, "Delay after a first failure, which doubles up to 10m (default: 1s)", "TIME");
    value(consume, "--log-format", words_.log_format, "Log on standard error as text or json; RUST_LOG sets the level", "FORMAT");
    value(consume, "--broker", command_.broker, "Use only this Broker", "NAME");
  }

  void add_topic() {
    CLI::App* topic = group("topic", "List, create, configure, pause, empty or delete Topics on all Brokers",
                            "topic create prices --ttl 30s\ntopic pause orders\ntopic delete trial --yes");
    add_topics(usage_, topic, "list", "topic list", words_);
    add_policy(change(topic, "create", Action::create, "Create a Topic on every Broker",
                      "topic create orders\ntopic create prices --ttl 30s"));
    add_policy(change(topic, "configure", Action::configure, "Set a Topic's delivery policy",
                      "topic configure prices --ttl 5m\ntopic configure prices --reliable"));
    change(topic, "pause", Action::pause, "Stop delivery on all Channels of a Topic; publishing continues", "topic pause orders");
    change(topic, "unpause", Action::unpause, "Resume delivery of a Topic", "topic unpause orders");
    add_up_to(change(topic, "empty", Action::empty, "Discard the unfinished messages of a Topic and all its Channels",
                     "topic empty orders"));
    change(topic, "delete", Action::remove, "Delete a Topic with its Channels and messages", "topic delete trial");
  }

  void add_channel() {
    CLI::App* channel = group("channel", "Create, pause, rewind, empty or delete a Channel on all Brokers",
                              "channel create orders billing\nchannel pause orders billing\nchannel empty orders billing --yes");
    const auto add = [&](const char* name, Action action, const char* what) {
      return with_channel(change(channel, name, action, what, std::string("channel ") + name + " orders billing"));
    };
    constexpr const char* kWhen = "2h|TIME|oldest";
    value(add("create", Action::create, "Create a Channel of an existing Topic on every Broker"), "--from", words_.since,
          "Start with the stored messages since then, as for rewind --to", kWhen);
    value(with_channel(change(channel, "rewind", Action::rewind, "Deliver the stored messages since a time to this Channel again",
                              "channel rewind orders billing --to 2h\nchannel rewind orders billing --to 2026-03-01T14:30:00Z")),
          "--to", words_.since, "How long ago, or a date and time, which is local unless it has a zone", kWhen)
        ->required();
    add("pause", Action::pause, "Stop delivery on a Channel; it keeps collecting messages");
    add("unpause", Action::unpause, "Resume delivery on a Channel");
    add_up_to(add("empty", Action::empty, "Discard a Channel's unfinished messages"));
    add("delete", Action::remove, "Delete a Channel with its messages, and disconnect its consumers");
  }

  void add_dead_letters() {
    CLI::App* letters = group("dead-letters", "List, redrive or purge a Channel's dead letters",
                              "dead-letters list orders billing\ndead-letters redrive orders billing");
    CLI::App* list =
        usage_.command(letters, "list", Action::letters_list,
                       "Show dead letters with their cause and last error, oldest first, without consuming them",
                       "dead-letters list                  # the Channels that have dead letters\n"
                       "dead-letters list orders billing\ndead-letters list orders billing --all -o json > letters.json");
    add_filter(list);
    CLI::App* redrive = with_channel(
        change(letters, "redrive", Action::letters_redrive, "Move the current dead letters back, to this Channel only",
               "dead-letters redrive orders billing\ndead-letters redrive orders billing --id 0001000000000038"));
    CLI::App* purge =
        with_channel(change(letters, "purge", Action::letters_purge, "Discard the current dead letters",
                            "dead-letters purge orders billing\ndead-letters purge orders billing --id - --yes < ids.txt"));
    add_listing(list);
    add_up_to(redrive);
    add_ids(redrive, "Redrive only the dead letters with this ID or original ID")->excludes("--up-to");
    value(redrive, "--limit", words_.limit, "Redrive at most this many dead letters", "N")->excludes("--id");
    add_up_to(purge);
    add_ids(purge, "Discard only the dead letters with this ID or original ID")->excludes("--up-to");
    purge->add_flag("--with-refused", command_.with_refused, "Also discard the messages that could not be dead-lettered");
    for (CLI::App* each : {list, redrive, purge})
      value(each, "--via", command_.via, "Channel to read the dead letters from, if their Topic has Channels", "NAME");
    CLI::App* move = with_channel(change(letters, "move", Action::letters_move, "Move one unfinished message to the dead letters",
                                         "dead-letters move orders billing 0001000000000038"));
    value(move, "ID,--id", command_.id, "ID of the message, as peek shows it", "")->required();
  }

  void add_keys() {
    CLI::App* keys = group("keys", "List the keys that a failing job blocks, and retry or skip that job",
                           "keys blocked orders billing\nkeys retry orders billing 0001000000000038");
    CLI::App* blocked = with_channel(on_topic(keys, "blocked", Action::keys_blocked,
                                              "Show each blocked key with its job, last error and backlog, the largest first",
                                              "keys blocked orders billing\nkeys blocked orders billing --limit 1000 -o json"));
    value(blocked, "--limit", words_.limit, "Show at most this many, up to 1000 (default: 20)", "N");
    CLI::App* retry = on_topic(keys, "retry", Action::keys_retry, "End the retry delay of a job that blocks its key",
                               "keys retry orders billing 0001000000000038");
    CLI::App* skip =
        change(keys, "skip", Action::letters_move, "Move a job to the dead letters with its error, so that its key goes on",
               "keys skip orders billing 0001000000000038");
    skip->preparse_callback([&command = command_](std::size_t) { command.blocking = true; });
    for (CLI::App* each : {retry, skip})
      value(with_channel(each), "JOB,--id", command_.id, "ID of the job, as `keys blocked` shows it", "")->required();
  }

  void add_drain() {
    CLI::App* drain = usage_.command(
        &app_, "drain", Action::drain_begin, "Start or end the drain of a Broker outside Kubernetes",
        "drain 10.0.0.7:4151 enable --freeze --lookup discovery\ndrain 10.0.0.7:4151 disable --brokers 10.0.0.7:4151");
    value(drain, "BROKER", command_.broker, "HTTP address of the Broker", "")->required();
    value(drain, "enable|disable", words_.switched, "enable makes it refuse publishes, disable returns it to service", "")
        ->required()
        ->check(CLI::IsMember({"enable", "disable"}, CLI::ignore_case));
    drain->add_flag("--freeze", command_.freeze, "Also stop new deliveries, as for a backup");
  }

 private:
  static CLI::Option* value(CLI::App* to, const char* name, std::string& into, const char* what, const char* type) {
    return to->add_option(name, into, what)->type_name(type)->check(not_blank());
  }
  // The flag is global, but the help of the command that needs it shows it too.
  void repeat_file_flag(CLI::App* to, std::string_view name) {
    for (const FileFlag& flag : file_flags(words_))
      if (flag.name == name) value(to, flag.name, flag.value, flag.what, "PATH")->take_last();
  }
  CLI::App* group(const char* name, const char* what, const char* examples) {
    CLI::App* out = app_.add_subcommand(name, what);
    out->group("Commands")->require_subcommand(1);
    usage_.add_examples(out, examples);
    return out;
  }
  CLI::App* on_topic(CLI::App* parent, const char* name, Action action, const char* what, const std::string& examples) {
    CLI::App* out = usage_.command(parent, name, action, what, examples);
    value(out, "TOPIC", command_.argument, "Name of the Topic", "")->required();
    value(out, "--broker", command_.broker, "Use only this Broker", "NAME");
    usage_.add_route(out);
    return out;
  }
  void add_filter(CLI::App* to) {
    value(to, "TOPIC", command_.argument, "Name of the Topic (default: all)", "");
    value(to, "CHANNEL", command_.channel, "Name of the Channel (default: all)", "");
    value(to, "--broker", command_.broker, "Use only this Broker", "NAME");
    usage_.add_route(to);
  }
  CLI::App* with_channel(CLI::App* to) {
    value(to, "CHANNEL", command_.channel, "Name of the Channel", "")->required();
    return to;
  }
  CLI::App* change(CLI::App* parent, const char* name, Action action, const char* what, const std::string& examples) {
    CLI::App* out = on_topic(parent, name, action, what, examples);
    out->add_flag("-y,--yes", command_.yes, "Do not ask before messages are discarded or delivered again");
    add_wait(out);
    return out;
  }
  void add_wait(CLI::App* to) {
    to->add_flag("--wait{10m}", words_.wait, "Wait for unreachable Brokers, up to 10m or --wait=TIME");
  }
  CLI::Option* add_ids(CLI::App* to, const std::string& what) {
    return to->add_option("--id", words_.ids, what + "; repeat it for several, or give - to read them from standard input")
        ->type_name("ID")
        ->allow_extra_args(false)
        ->check(not_blank());
  }
  void add_policy(CLI::App* to) {
    CLI::Option* ttl = value(to, "--ttl", words_.ttl, "Discard messages at this age, such as 30s", "TIME");
    to->add_flag("--reliable", words_.reliable, "Keep messages until they are finished")->excludes(ttl);
  }
  void add_up_to(CLI::App* to) {
    value(to, "--up-to", words_.up_to, "Resume an interrupted run, which prints this value; newer messages are left alone",
          "TAILS");
  }
  void add_raw(CLI::App* to) {
    to->add_flag("--raw", command_.raw, "Print only the bodies, each with a newline; a terminal gets control characters escaped");
  }
  void add_listing(CLI::App* to) {
    value(to, "--id", command_.id, "Show only the message with this ID", "ID");
    CLI::Option* limit = value(to, "--limit", words_.limit, "Show at most this many messages (default: 20)", "N");
    to->add_flag("--all", words_.all, "Show all messages")->excludes(limit);
    value(to, "--body-bytes", words_.body_bytes,
          "Show at most this much of each body (default: its start in a table, otherwise all)", "N");
    add_raw(to);
  }

  UsageBuilder& usage_;
  CLI::App& app_;
  CtlWords& words_;
  ctl::Command& command_;
};

}  // namespace

void add_queue_commands(UsageBuilder& usage, CLI::App& app, CtlWords& words) {
  QueueUsage queue(usage, app, words);
  queue.add_clients();
  queue.add_doctor();
  queue.add_messages();
  queue.add_find();
  queue.add_cancel();
  queue.add_consume();
  queue.add_topic();
  queue.add_channel();
  queue.add_dead_letters();
  queue.add_keys();
  queue.add_drain();
}

}  // namespace rq::service
