// An open-loop load for many Topics and Channels, against an NSQ V2 server, Redis Streams or NATS JetStream. cloud_volume.py runs
// it.
//   open_load nsq|redis|nats PORT SERVER_PID DEVICE_STAT_FILE TOPICS CHANNELS RATE SECONDS RDY BODY_BYTES BATCH
// 64 connections publish at even intervals, each request to a random Topic, whether or not earlier ones were answered. Only NSQ
// has batches.
// Every Channel has one consumer, which finishes each message at once with a write of its own.
// It sends one message through every Topic, prints "ready" and waits for a line of input. It then runs for one second unmeasured
// and for SECONDS measured, and prints one JSON object. Latency counts from the scheduled time; what never arrives counts as
// infinite.
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <deque>
#include <fstream>
#include <random>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace {

constexpr int kProducers = 64;
constexpr double kWarmSeconds = 1, kGraceSeconds = 1;

struct Connection {
  int fd = -1;
  std::string in, out;
  std::string topic, channel;     // of a consumer
  int unacknowledged = 0;         // of a consumer of NATS: messages since it last asked for more
  std::deque<double> unanswered;  // of a producer: scheduled times
};

struct Tally {
  long count = 0;
  std::vector<double> latencies;  // of what was scheduled in the measured time
};

enum class Protocol { nsq, redis, nats } protocol;
std::size_t body_bytes, batch;
int epoll;
std::string rdy;
double measure_from = INFINITY, measure_until = INFINITY;
Tally published, delivered;
long subscribed = 0;

[[noreturn]] void fail(std::string_view what) {
  std::fprintf(stderr, "open_load: %s\n", std::string(what.substr(0, 200)).c_str());
  std::exit(1);
}

double seconds(clockid_t clock = CLOCK_MONOTONIC) {
  timespec t{};
  clock_gettime(clock, &t);
  return t.tv_sec + t.tv_nsec / 1e9;
}

void note(Tally& tally, double scheduled) {
  ++tally.count;
  if (scheduled >= measure_from && scheduled < measure_until) tally.latencies.push_back(seconds() - scheduled);
}

void note_delivery(std::string_view body) {
  double scheduled;
  if (body.size() != body_bytes) fail("a body has the wrong size");
  std::memcpy(&scheduled, body.data(), sizeof scheduled);
  note(delivered, scheduled);
}

void note_answer(Connection& c) {
  for (std::size_t i = 0; i < batch; ++i) note(published, c.unanswered.front());
  c.unanswered.pop_front();
}

void send(Connection& c, std::string_view bytes = {}) {
  c.out += bytes;
  if (c.out.empty()) return;
  const ssize_t sent = ::send(c.fd, c.out.data(), c.out.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  if (sent < 0 && errno != EAGAIN) fail("the server closed a connection");
  if (sent > 0) c.out.erase(0, sent);
}

std::string resp(std::initializer_list<std::string_view> words) {
  std::string out = "*" + std::to_string(words.size()) + "\r\n";
  for (std::string_view word : words) out.append("$" + std::to_string(word.size()) + "\r\n").append(word).append("\r\n");
  return out;
}

void ask_redis(Connection& c) {
  send(c, resp({"XREADGROUP", "GROUP", c.channel, "c", "BLOCK", "0", "COUNT", rdy, "STREAMS", c.topic, ">"}));
}

// The length of the first complete RESP value, or 0. Its bulk strings are added to `words`.
std::size_t parse_resp(std::string_view in, std::vector<std::string_view>& words) {
  std::size_t at = 0;
  for (long left = 1; left > 0; --left) {
    const std::size_t end = in.find("\r\n", at);
    if (end == in.npos) return 0;
    const char kind = in[at];
    if (kind == '-') fail(in.substr(at));
    const long number = std::atol(&in[at + 1]);
    at = end + 2;
    if (kind == '*') left += number;
    if (kind != '$') continue;
    if (in.size() < at + number + 2) return 0;
    words.push_back(in.substr(at, number));
    at += number + 2;
  }
  return at;
}

// These three handle the first answer in `in`, and return its length, or 0 if it is incomplete.
std::size_t take_redis(Connection& c, std::string_view in) {
  std::vector<std::string_view> words;
  const std::size_t length = parse_resp(in, words);
  if (length == 0 || in[0] == ':') return length;
  if (in[0] == '$') return note_answer(c), length;
  if (in[0] == '+') ++subscribed;
  for (std::size_t i = 1; i + 2 < words.size(); i += 3) {  // the stream's name, then id, field and body of each entry
    note_delivery(words[i + 2]);
    send(c, resp({"XACK", c.topic, c.channel, words[i]}));
  }
  return ask_redis(c), length;
}

std::size_t take_nsq(Connection& c, std::string_view in) {
  std::uint32_t size;
  if (in.size() < 8) return 0;
  std::memcpy(&size, in.data(), 4);
  const std::size_t length = 4 + ntohl(size);
  if (in.size() < length) return 0;
  const std::string_view data = in.substr(8, length - 8);
  if (in[7] == 2) {
    note_delivery(data.substr(26));
    send(c, "FIN " + std::string(data.substr(10, 16)) + "\n");
  } else if (data == "_heartbeat_") {
    send(c, "NOP\n");
  } else if (data != "OK") {
    fail(data);
  } else if (c.channel.empty()) {
    note_answer(c);
  } else {
    ++subscribed;
    send(c, "RDY " + rdy + "\n");
  }
  return length;
}

std::string nats_publish(const Connection& c, const std::string& subject, const std::string& body) {
  return "PUB " + subject + " inbox." + std::to_string(c.fd) + " " + std::to_string(body.size()) + "\r\n" + body + "\r\n";
}

void ask_nats(Connection& c, int messages) {
  send(c, nats_publish(c, "$JS.API.CONSUMER.MSG.NEXT." + c.topic + "." + c.channel, std::to_string(messages)));
}

// "MSG subject id [reply] bytes" and the body. Only a delivery has a subject for its reply.
std::size_t take_nats(Connection& c, std::string_view in) {
  const std::size_t end = in.find("\r\n");
  if (end == in.npos) return 0;
  const std::string_view line = in.substr(0, end);
  if (line == "PING") send(c, "PONG\r\n");
  if (line.starts_with("-ERR")) fail(line);
  if (!line.starts_with("MSG ")) return end + 2;
  const std::size_t last = line.rfind(' '), size = std::atol(&line[last + 1]);
  if (in.size() < end + size + 4) return 0;
  const std::string_view body = in.substr(end + 2, size);
  if (const std::size_t reply = line.find("$JS.ACK."); reply != line.npos) {
    note_delivery(body);
    send(c, "PUB " + std::string(line.substr(reply, last - reply)) + " 0\r\n\r\n");
    if (++c.unacknowledged == std::stoi(rdy) / 2) ask_nats(c, std::exchange(c.unacknowledged, 0));
  } else if (body.find("\"error\"") != body.npos) {
    fail(body);
  } else if (c.channel.empty()) {
    note_answer(c);
  } else if (body.find("consumer_create_response") != body.npos) {
    ++subscribed;
    ask_nats(c, std::stoi(rdy));
  } else {  // The stream is there.
    send(c, nats_publish(c, "$JS.API.CONSUMER.CREATE." + c.topic + "." + c.channel,
                         R"({"stream_name":")" + c.topic + R"(","config":{"ack_policy":"explicit","durable_name":")" + c.channel +
                             "\"}}"));
  }
  return end + size + 4;
}

std::size_t take(Connection& c, std::string_view in) {
  return protocol == Protocol::nsq ? take_nsq(c, in) : protocol == Protocol::redis ? take_redis(c, in) : take_nats(c, in);
}

void serve(double until) {
  static char buffer[1 << 18];
  epoll_event events[64];
  const timespec wait{0, static_cast<long>(std::clamp(until - seconds(), 0.0, 0.01) * 1e9)};
  const int count = epoll_pwait2(epoll, events, 64, &wait, nullptr);
  for (int i = 0; i < count; ++i) {
    Connection& c = *static_cast<Connection*>(events[i].data.ptr);
    if (events[i].events & EPOLLOUT) send(c);
    for (ssize_t got = sizeof buffer; got == sizeof buffer;) {
      got = recv(c.fd, buffer, sizeof buffer, MSG_DONTWAIT);
      if (got == 0 || (got < 0 && errno != EAGAIN)) fail("the server closed a connection");
      if (got > 0) c.in.append(buffer, got);
    }
    std::string_view in = c.in;
    while (const std::size_t length = take(c, in)) in.remove_prefix(length);
    c.in.erase(0, c.in.size() - in.size());
  }
}

void wait_for(const long& counter, long value) {
  for (const double limit = seconds() + 300; counter < value; serve(limit))
    if (seconds() > limit) fail("the setup timed out");
}

void dial(Connection& c, int port) {
  const sockaddr_in address{AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}};
  const int on = 1;
  c.fd = socket(AF_INET, SOCK_STREAM, 0);
  if (connect(c.fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) fail("cannot connect");
  setsockopt(c.fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  epoll_event event{EPOLLIN | EPOLLOUT | EPOLLET, {&c}};
  epoll_ctl(epoll, EPOLL_CTL_ADD, c.fd, &event);
  if (protocol == Protocol::nsq) send(c, "  V2");
  if (protocol == Protocol::nats) send(c, "CONNECT {\"verbose\":false}\r\nSUB inbox." + std::to_string(c.fd) + " 1\r\n");
}

void subscribe(Connection& c) {
  if (protocol == Protocol::nsq) return send(c, "SUB " + c.topic + " " + c.channel + "\n");
  if (protocol == Protocol::redis) return send(c, resp({"XGROUP", "CREATE", c.topic, c.channel, "$", "MKSTREAM"}));
  send(c, nats_publish(c, "$JS.API.STREAM.CREATE." + c.topic, R"({"storage":"file","name":")" + c.topic + "\"}"));
}

std::string big_endian(std::size_t number) {
  const std::uint32_t bytes = htonl(number);
  return {reinterpret_cast<const char*>(&bytes), sizeof bytes};
}

void publish(Connection& c, int number, double scheduled) {
  const std::string topic = "t" + std::to_string(number);
  std::string body(body_bytes, 'x');
  std::memcpy(body.data(), &scheduled, sizeof scheduled);
  c.unanswered.push_back(scheduled);
  if (protocol == Protocol::redis) return send(c, resp({"XADD", topic, "*", "b", body}));
  if (protocol == Protocol::nats) return send(c, nats_publish(c, topic, body));
  if (batch == 1) return send(c, "PUB " + topic + "\n" + big_endian(body_bytes) + body);
  c.out += "MPUB " + topic + "\n" + big_endian(4 + batch * (4 + body_bytes)) + big_endian(batch);
  for (std::size_t i = 0; i < batch; ++i) c.out.append(big_endian(body_bytes)).append(body);
  send(c);
}

double percentile_ms(Tally& tally, std::size_t expected, double share) {
  std::sort(tally.latencies.begin(), tally.latencies.end());
  const auto rank = static_cast<std::size_t>(expected * share);
  return rank < tally.latencies.size() ? tally.latencies[rank] * 1e3 : 1e300;
}

struct Sample {
  double time, cpu, published, delivered;
  std::array<double, 17> device;  // the fields of /sys/block/*/stat
};

Sample sample(clockid_t server, const char* stat_file) {
  Sample s{seconds(), seconds(server), static_cast<double>(published.count), static_cast<double>(delivered.count), {}};
  std::ifstream file(stat_file);
  for (double& field : s.device) file >> field;
  return s;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 12)
    fail("usage: nsq|redis|nats PORT SERVER_PID DEVICE_STAT_FILE TOPICS CHANNELS RATE SECONDS RDY BODY_BYTES BATCH");
  const int port = std::atoi(argv[2]), topics = std::atoi(argv[5]), channels = std::atoi(argv[6]);
  const double rate = std::atof(argv[7]), duration = std::atof(argv[8]);
  clockid_t server;
  if (clock_getcpuclockid(std::atoi(argv[3]), &server) != 0) fail("no such process");
  const std::string_view name = argv[1];
  protocol = name == "redis" ? Protocol::redis : name == "nats" ? Protocol::nats : Protocol::nsq;
  rdy = argv[9], body_bytes = std::atol(argv[10]), batch = std::atol(argv[11]), epoll = epoll_create1(0);
  if (batch > 1 && protocol != Protocol::nsq) fail("only NSQ has batches");

  std::vector<Connection> producers(kProducers), consumers(topics * channels);
  for (int i = 0; i < topics * channels; ++i) {
    Connection& c = consumers[i];
    c.topic = "t" + std::to_string(i % topics), c.channel = "c" + std::to_string(i / topics);
    dial(c, port);
    subscribe(c);
    wait_for(subscribed, i - 15);
  }
  wait_for(subscribed, topics * channels);
  // A Broker closes a connection whose first command is late, and thousands of subscriptions take longer than that.
  for (Connection& c : producers) dial(c, port);
  for (int i = 0; i < topics; ++i) publish(producers[i % kProducers], i, 0);
  wait_for(delivered.count, static_cast<long>(batch) * topics * channels);
  std::puts("ready"), std::fflush(stdout), std::getchar();

  std::mt19937 random(1);
  const double start = seconds();
  measure_from = start + kWarmSeconds, measure_until = measure_from + duration;
  long sent = 0;
  std::size_t measured = 0;
  const auto run_until = [&](double end) {
    for (double next = start + sent / rate; next < end || seconds() < end; serve(std::min(next, end)))
      for (; next < end && next <= seconds(); next = start + ++sent / rate) {
        publish(producers[sent % kProducers], random() % topics, next);
        measured += next >= measure_from ? batch : 0;
      }
    return sample(server, argv[4]);
  };
  const Sample a = run_until(measure_from), b = run_until(measure_until);
  const std::size_t copies = measured * channels;
  while ((published.latencies.size() < measured || delivered.latencies.size() < copies) && seconds() < b.time + kGraceSeconds)
    serve(b.time + kGraceSeconds);

  const double time = b.time - a.time, messages = std::max(1.0, b.published - a.published);
  const auto device = [&](int field) { return b.device[field] - a.device[field]; };
  std::printf(R"({"pub/s":%g,"out/s":%g,"pub p50":%g,"pub p99":%g,"out p50":%g,"out p99":%g,"cpu us":%g,)"
              R"("iops":%g,"MB/s":%g})"
              "\n",
              messages / time, (b.delivered - a.delivered) / channels / time, percentile_ms(published, measured, 0.5),
              percentile_ms(published, measured, 0.99), percentile_ms(delivered, copies, 0.5),
              percentile_ms(delivered, copies, 0.99), (b.cpu - a.cpu) * 1e6 / messages, (device(0) + device(4)) / time,
              device(6) * 512e-6 / time);
}
