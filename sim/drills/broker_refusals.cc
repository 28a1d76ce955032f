// The limits, budgets and pauses of a Broker, each as a Refusal.
#include <fmt/format.h>

#include "sim/broker/auth_server.h"
#include "sim/drills/broker_scene.h"
#include "sim/drills/refusals.h"

namespace rq::sim::drills {
namespace {

constexpr Number kVolumeReadingMs = 1'100;
constexpr Text kLongLease = R"({"msg_timeout":900000})";

// A cause that consists of so many open connections.
std::function<void(bool)> held_by(Number count, const std::function<Client&()>& open) {
  return [count, open, holders = std::vector<Client*>()](bool present) mutable {
    for (Client* holder : std::exchange(holders, {})) holder->close();
    while (present && std::ssize(holders) < count) holders.push_back(&open());
  };
}

bool admits(BrokerScene& s, Text command) {
  Client& client = s.connect("broker");
  client.send(command);
  const bool admitted = client.answer(40'000).type == 0;
  client.close();
  s.pass(5);
  return admitted;
}

// Service means that a new message arrives, and all that had to wait.
std::function<bool()> delivery_to(BrokerScene& s, Client& consumer, Number bytes = 20) {
  return [&s, &consumer, bytes, owed = Number{0}]() mutable {
    s.publish(1, bytes);
    owed += 1 - s.finish_all(consumer);
    return owed <= 0;
  };
}

Client& open_feed(BrokerScene& s) {
  return s.send_http("broker",
                     "GET /v1/ws/topics/t HTTP/1.1\r\nHost: broker\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
                     "Origin: https://a.example\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Version: 13\r\n"
                     "Sec-WebSocket-Protocol: rustqueue.live.v1\r\n\r\n");
}

}  // namespace

void a_limit_on_connections_ends_with_them(BrokerScene& s) {
  const Number most = s.draw(1, 4);
  s.config.limits.max_connections = most;
  s.start();
  const auto serves = admission_at(s, "broker", [&] { return s.process.broker().access_state().refused_in_a_row; });
  check_that_it_ends(s, {held_by(most, [&]() -> Client& { return s.connect("broker", "{}"); }), serves});
}

void a_limit_on_consumers_ends_with_them(BrokerScene& s) {
  const Number most = s.draw(1, 4);
  s.config.limits.max_channel_consumers = most;
  s.start();
  check_that_it_ends(s, {held_by(most, [&]() -> Client& { return s.consumer(1); }), [&] { return admits(s, "SUB t c\n"); }});
}

void a_limit_on_requests_ends_with_them(BrokerScene& s) {
  const Number most = s.draw(3, 6);  // The audit opens a connection while its last one is still closing.
  s.config.limits.max_http_connections = most;
  s.config.limits.http_body_timeout_ms = 600'000;
  s.start();
  const auto upload = [&]() -> Client& {
    return s.send_http("broker", "POST /pub?topic=t HTTP/1.1\r\nHost: b\r\nContent-Length: 9\r\n\r\nm");
  };
  check_that_it_ends(s, {held_by(most, upload), [&] { return status_of(s, "broker", "POST", "/pub?topic=t") == 200; }});
}

void a_limit_on_live_feeds_ends_with_them(BrokerScene& s) {
  const Number most = s.draw(1, 3);
  s.config.websocket.enabled = true;
  s.config.websocket.allowed_origins = {"https://a.example"};
  s.config.websocket.max_connections = most + s.draw(0, 1);
  s.config.websocket.max_connections_per_topic = most;
  s.start();
  s.post("/v1/topics/policy?topic=t&create=true&delivery_mode=TTL_DISCARD&message_ttl_seconds=5");
  const auto serves = [&] {
    Client& feed = open_feed(s);
    s.pass(20);
    const bool opened = feed.raw().starts_with("HTTP/1.1 101");
    feed.close();
    s.pass(5);
    return opened;
  };
  check_that_it_ends(s, {.cause = held_by(most, [&]() -> Client& { return open_feed(s); }), .serves = serves, .longest = 20'000});
}

void a_limit_on_topics_ends_with_a_deletion(BrokerScene& s) {
  s.config.queue.max_topics = 1;
  s.start();
  const auto serves = [&] {
    return admits(s, pub_command("t", "m")) && status_of(s, "broker", "POST", "/topic/delete?topic=t") == 200;
  };
  check_that_it_ends(s, {[&](bool present) { s.post(present ? "/topic/create?topic=u" : "/topic/delete?topic=u"); }, serves});
}

void the_publish_budget_returns_after_stalled_uploads(BrokerScene& s) {
  const Number units = s.draw(2, 5);
  s.config.limits.node_publish_inflight_bytes = s.config.limits.connection_publish_inflight_bytes = units * 4'096;
  s.start();
  Client& producer = s.connect("broker");
  const auto upload = [&]() -> Client& { return s.dial("broker:4150", "  V2" + pub_command("t", "message").substr(0, 12)); };
  check_that_it_ends(s, {.cause = held_by(units, upload), .serves = [&] { return is_accepted(producer); }, .longest = 20'000});
}

// A disk call that has stalled takes its time, also after the cause has gone.
void a_publish_worker_returns_after_a_slow_commit(BrokerScene& s) {
  constexpr Number kStallMs = 3'000;
  s.vary_storage();
  s.config.queue.max_publish_workers = 1;
  s.start();
  Client& other = s.connect("broker");
  s.expect(is_accepted(other, "u"), "a publish to the other Topic");
  const auto stall = [&](bool on) {
    s.disk.faults.stall = on ? 1'024 : 0;
    s.disk.faults.stall_ns_max = kStallMs * kMillisecond;
    if (on) other.pub("u", "m");
  };
  const auto serves = [&] { return admits(s, pub_command("t", "m")); };  // This refusal closes the connection.
  check_that_it_ends(s, {.cause = stall, .serves = serves, .bound = kStallMs + 500, .longest = 1'500});
}

void connections_are_accepted_once_there_are_descriptors(BrokerScene& s) {
  s.start();
  const auto serves = [&] { return s.coin() ? admits(s, pub_command("t", "m")) : status_of(s, "broker", "GET", "/ping") == 200; };
  check_that_it_ends(s, {.cause = [&](bool on) { s.world.net().no_handles = on ? 1'024 : 0; }, .serves = serves, .bound = 200});
}

void publishes_return_after_a_drain_or_disk_pressure(BrokerScene& s) {
  s.start();
  Client& producer = s.connect("broker");
  const auto serves = [&] { return s.coin() ? is_accepted(producer) : status_of(s, "broker", "POST", "/pub?topic=t") == 200; };
  if (s.coin())
    return check_that_it_ends(s, {[&](bool full) { s.disk.claims_full = full; }, serves, kVolumeReadingMs, kVolumeReadingMs});
  const auto drain = [&](bool on) {
    s.post("/v1/drain", fmt::format(R"({{"enabled":{},"freeze_deliveries":{}}})", on, on && s.coin()));
  };
  check_that_it_ends(s, {drain, serves});
}

void a_full_topic_accepts_once_it_has_room(BrokerScene& s) {
  s.vary_storage();
  s.config.queue.topics_file = "topics.toml";
  s.disk.put("topics.toml", "[[topics]]\nname = 't'\nmax_backlog_bytes = 3000\nchannels = [{ name = 'c' }]\n");
  s.start();
  Client &producer = s.connect("broker"), &consumer = s.consumer(0);
  const auto cause = [&](bool full) {
    for (int i = 0; full && i < 20; ++i) is_accepted(producer, "t", s.body(300));
    if (full) return;
    if (s.coin()) return s.post("/channel/empty?topic=t&channel=c");
    consumer.rdy(50);
    s.finish_all(consumer);
    consumer.rdy(0);
  };
  check_that_it_ends(s, {.cause = cause, .serves = [&] { return is_accepted(producer); }, .bound = kVolumeReadingMs});
}

void a_name_returns_when_its_fence_is_lifted(BrokerScene& s) {
  s.config.security.console_management_enabled = true;
  s.start();
  const auto fence = [&](bool on) { s.post("/v1/manage/fences/sync", on ? R"({"topics":{"t":4000000000000}})" : "{}"); };
  fence(false);
  check_that_it_ends(s, {fence, [&] { return admits(s, pub_command("t", "m")); }});
}

void deliveries_return_after_each_pause(BrokerScene& s) {
  s.vary_storage();
  s.start();
  Client& consumer = s.consumer(50);
  const Text what = s.coin() ? "topic" : "channel";
  const auto pause = [&](bool on) { s.post(fmt::format("/{}/{}pause?topic=t&channel=c", what, on ? "" : "un")); };
  check_that_it_ends(s, {pause, delivery_to(s, consumer)});
}

// Another consumer holds the Broker's only slot, or the oldest message of an ack window. It lets go in one of three ways.
void deliveries_return_when_a_held_message_goes(BrokerScene& s) {
  s.vary_storage();
  (s.coin() ? s.config.limits.node_delivery_inflight_messages : s.config.queue.max_ack_gap) = 1;
  s.start();
  Client &consumer = s.consumer(50), &holder = s.consumer(0, kLongLease);
  std::string id;
  const auto hold = [&](bool on) {
    if (const Number way = s.draw(0, 2); !on)
      return way == 0
                 ? holder.fin(id)
                 : s.post(fmt::format("{}?topic=t&channel=c&id={}", way == 1 ? "/topic/cancel" : "/v1/dead-letters/move", id));
    consumer.rdy(0);
    holder.rdy(10);
    s.pass(5);
    s.publish(1);
    id = s.take(holder).at(0).id;
    holder.rdy(0);
    consumer.rdy(50);
  };
  check_that_it_ends(s, {hold, delivery_to(s, consumer)});
}

void the_delivery_budget_returns_after_stalled_readers(BrokerScene& s) {
  constexpr Number kBytes = 300'000;  // A smaller message would get the reserve.
  s.config.queue.max_message_bytes = s.config.limits.connection_delivery_inflight_bytes = kBytes;
  s.config.limits.node_delivery_inflight_bytes = 3 * kBytes;
  s.start();
  Client& consumer = s.consumer(50);
  s.publish(1, kBytes, "u");
  const auto stall = [&]() -> Client& {
    Client& reader = s.consumer(0, kLongLease, "c", "u");
    reader.stop_reading(true);
    reader.rdy(1);
    return reader;
  };
  check_that_it_ends(s, {.cause = held_by(1, stall), .serves = delivery_to(s, consumer, kBytes), .longest = 0});
}

// The server fails, hangs, or answers too much.
void clients_are_admitted_when_the_auth_server_is_back(BrokerScene& s) {
  static constexpr Number kTimeout = 700;
  WebServer& server = s.auth_server.emplace(s.world, s.spare_disk, "auth", "0.0.0.0:80");
  const std::string grant = AuthServer::grant(R"(["publish"])", ".*", R"([".*"])");
  const std::string failures[] = {AuthServer::status(500), "", AuthServer::document(std::string(5'000, ' ') + R"({"ttl":1})")};
  const auto fail = [&](bool on) {
    server.answer = [text = on ? failures[s.draw(0, 2)] : grant](const std::string&) { return text; };
  };
  fail(false);
  server.start();
  s.config.security.auth_http_addresses = {server.process().ip() + ":80"};
  s.config.limits.auth_timeout_ms = kTimeout;
  s.config.limits.auth_max_ttl_seconds = 1;
  s.config.limits.auth_cache_max_entries = s.draw(1, 3);
  s.config.limits.auth_response_bytes = 4'096;
  s.config.limits.auth_memory_bytes = 8 << 20;
  s.start();
  const auto serves = [&] {
    s.start_watch();
    const bool admitted = admits(s, auth_with(fmt::format("secret-{}", s.draw(1, 4))));
    s.took(0, kTimeout + kAtOnce, "the response to AUTH");
    return admitted;
  };
  check_that_it_ends(s, {.cause = fail, .serves = serves, .onset = 1'100});
}

}  // namespace rq::sim::drills
