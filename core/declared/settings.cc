#include "core/declared/settings.h"

namespace rq::declared {
namespace {

template <class Owner, auto kMember>
constexpr Setting<Owner> numeric_setting(std::string_view key, std::string_view field, Kind kind, std::string_view about) {
  return {key,
          field,
          kind,
          about,
          [](const Owner& owner) -> std::optional<std::uint64_t> {
            if (owner.*kMember == Owner{}.*kMember) return std::nullopt;
            return owner.*kMember;
          },
          [](Owner& owner, std::uint64_t value) { owner.*kMember = value; }};
}

constexpr Setting<Entry> kEntrySettings[] = {
    {"name", "name", Kind::name,
     "The Topic's name, or a prefix that ends in *. The exact name wins, and then the longest prefix. Only entries of different "
     "files merge."},
    numeric_setting<Entry, &Entry::max_backlog_bytes>("max_backlog_bytes", "maxBacklogBytes", Kind::size,
                                                      "The most bytes that the Topic's unfinished messages may have on each "
                                                      "Broker, such as 10GiB. It is at least 8MiB. Without it "
                                                      "there is no limit."),
    {"overflow", "overflow", Kind::overflow,
     "What happens at that limit: refuse (the default) refuses publishes, and drop_oldest discards the oldest messages."},
    numeric_setting<Entry, &Entry::keep_finished_seconds>(
        "keep_finished_seconds", "keepFinishedSeconds", Kind::duration,
        "How long after their publish finished messages are kept for a rewind, such as 86400 or 24h."),
    numeric_setting<Entry, &Entry::ttl_seconds>(
        "ttl_seconds", "ttlSeconds", Kind::duration,
        "Messages are discarded at this age, finished or not. 0 declares that the Topic has no TTL. A prefix cannot have it."),
    numeric_setting<Entry, &Entry::max_defer_seconds>(
        "max_defer_seconds", "maxDeferSeconds", Kind::duration,
        "The longest delay of a publish, such as 30d. It can also raise the limit for the retries of HTTP workers. "
        "Without it the Broker's limit applies, as it always does to a REQ."),
    numeric_setting<Entry, &Entry::max_lease_seconds>(
        "max_lease_seconds", "maxLeaseSeconds", Kind::duration,
        "How long an HTTP worker may hold a job, such as 4h. Without it the Broker's limit applies, "
        "as it always does to NSQ consumers."),
    numeric_setting<Entry, &Entry::home>(
        "home", "home", Kind::node,
        "The node ID of the only Broker that accepts the Topic's publishes, such as 1. Publishes wait while that Broker is away. "
        "A schedule, unique IDs and a Channel's limits need it."),
    numeric_setting<Entry, &Entry::unique_seconds>(
        "unique_seconds", "uniqueSeconds", Kind::duration,
        "Lets publishes name their jobs with unique IDs. An ID is taken until its job is finished, and for at least this long "
        "after the publish, such as 0 or 24h. The Topic needs a home."),
    {"schedule", "schedule", Kind::schedule,
     "A cron expression such as @daily or 30 2 * * MON-FRI, in UTC unless a time zone such as Europe/Berlin follows it. The home "
     "publishes one message for each tick, with the tick's time as its body. A prefix cannot have it."},
    {"channels", "channels", Kind::channels, "The Channels that every Broker creates with the Topic."},
};

constexpr Setting<Channel> kChannelSettings[] = {
    {"name", "name", Kind::name, "The Channel's name."},
    numeric_setting<Channel, &Channel::max_deliveries>(
        "max_deliveries", "maxDeliveries", Kind::count,
        "How often a message is delivered before it becomes a dead letter. 0 means no limit. Without it the Broker's limit "
        "applies, whose default spares jobs that keep their key's order."),
    {"rate", "rate", Kind::rate,
     "The maximum rate of deliveries to all the Channel's workers together, including retries, such as 10/s, 500/m or 100/h. "
     "The Topic needs a home.",
     nullptr, nullptr, &Channel::rate},
    numeric_setting<Channel, &Channel::max_running>(
        "max_running", "maxRunning", Kind::slots,
        "The most jobs that all the Channel's workers may hold at a time. The Topic needs a home."),
    numeric_setting<Channel, &Channel::max_running_per_key>(
        "max_running_per_key", "maxRunningPerKey", Kind::slots,
        "The most jobs with the same key that may be started and unfinished. With 1, they run in order. The Topic needs a home."),
    {"rate_per_key", "ratePerKey", Kind::rate,
     "The maximum rate of deliveries with the same key, including retries, such as 2/s or 100/m. The Topic needs a home.",
     nullptr, nullptr, &Channel::rate_per_key},
};

}  // namespace

std::span<const Setting<Entry>> entry_settings() { return kEntrySettings; }
std::span<const Setting<Channel>> channel_settings() { return kChannelSettings; }

}  // namespace rq::declared
