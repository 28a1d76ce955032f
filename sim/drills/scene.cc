#include "sim/drills/scene.h"

#include <fmt/format.h>

#include <charconv>

#include "core/base/json_writer.h"

namespace rq::sim::drills {

Number number_after(Text text, Text label) {
  Number number = -1;
  if (const std::size_t at = text.find(label); at != Text::npos)
    std::from_chars(text.data() + at + label.size(), text.data() + text.size(), number);
  return number;
}

Scene::Scene(World& its_world) : world(its_world), spare_disk(world.make_disk("spare")), random_(world.random("drill")) {
  world.net().fragment = false;
  world.set_log([this](Text process, io::Level, Text event, Text fields) {
    log.push_back(fmt::format("{} {} {}", process, event, fields));
  });
}

Number Scene::draw(Number least, Number most) {
  return least + static_cast<Number>(random_.below(static_cast<std::uint64_t>(most - least + 1)));
}

Number Scene::one_of(std::initializer_list<Number> values) { return *(values.begin() + random_.below(values.size())); }

std::string Scene::body(Number bytes) {
  std::string text = std::to_string(++bodies_);
  text.resize(static_cast<std::size_t>(bytes), '.');
  return text;
}

// --- checks

void Scene::expect(bool condition, Text promise) {
  ++checks;
  if (!condition) throw BrokenPromise(fmt::format("check {} at {} ms expects: {}", checks, now(), promise));
}

void Scene::between(Number value, Number least, Number most, Text what) {
  expect(least <= value && value <= most, fmt::format("{} from {} to {}, not {}", what, least, most, value));
}

void Scene::has(Text text, Text part, Text what) {
  expect(text.find(part) != Text::npos,
         fmt::format("{} with {}, not {}", what, json_quoted(part), json_quoted(text.substr(0, 400))));
}

void Scene::took(Number least, Number most, Text what) {
  between(now() - watch_, least, most, fmt::format("a time until {}", what));
}

void Scene::await(const std::function<bool()>& condition, Number limit, Text promise) {
  expect(world.run_until(condition, limit * kMillisecond), promise);
}

void Scene::answers(Client& client, Text part, Number least, Number most) {
  start_watch();
  has(client.answer(most + 1'000).payload, part, "a frame");
  took(least, most, part);
}

void Scene::closes(Client& client, Number least, Number most) {
  start_watch();
  const Frame frame = client.answer(most + 1'000);
  expect(frame.type < 0, "a close, not " + frame.payload);
  took(least, most, "the close");
  client.close();
}

HttpReply Scene::replies(Client& client, int status, Text part, Number least, Number most) {
  start_watch();
  HttpReply reply = reply_to(client, most + 1'000).value_or(HttpReply{});
  equal(reply.status, status, fmt::format("for \"{:.200}\" a status", reply.body));
  has(reply.body, part, "a response");
  took(least, most, fmt::format("{} {}", status, part));
  return reply;
}

// --- clients

Client& Scene::dial(const std::string& address, Text magic) {
  Client& client = clients_.emplace_back(world, spare_disk, fmt::format("client-{}", clients_.size()));
  client.connect(address, magic);
  return client;
}

Client& Scene::connect(const std::string& host, Text identify) {
  Client& client = dial(host + ":4150", "  V2");
  if (identify.empty()) return client;
  client.identify(identify);
  expect(client.answer().type == 0, "a response to IDENTIFY");
  return client;
}

Client& Scene::send_http(const std::string& host, Text bytes) {
  Client& client = dial(host + ":4151", "");
  client.send(bytes);
  return client;
}

Client& Scene::request(const std::string& host, Text method, Text target, Text content) {
  if (content.starts_with('{'))
    return send_http(host, http_request(method, target, content, {{"Content-Type", "application/json"}}));
  return send_http(host, http_request(method, target, content, {}));
}

std::optional<HttpReply> Scene::reply_to(Client& client, Number limit) {
  std::optional<HttpReply> reply;
  world.run_until([&] { return (reply = parse_reply(client.raw(), client.closed())) || client.closed(); }, limit * kMillisecond);
  return reply;
}

std::string Scene::must(const std::string& host, Text method, Text target, Text content) {
  Client& client = request(host, method, target, content);
  HttpReply reply = reply_to(client, 10'000).value_or(HttpReply{});
  client.close();
  equal(reply.status, 200, fmt::format("for {} ({:.100}) a status", target, reply.body));
  return std::move(reply.body);
}

void Scene::close_clients() {
  for (Client& client : clients_)
    if (client.process().running()) client.close();
}

// --- what the programs report

Number Scene::metric(const std::string& host, Text name) {
  return number_after(must(host, "GET", "/metrics"), fmt::format("\nrustqueue_{} ", name));
}

void Scene::metrics(const std::string& host, std::initializer_list<std::pair<Text, Number>> wanted) {
  const std::string text = must(host, "GET", "/metrics");
  for (const auto& [name, value] : wanted) equal(number_after(text, fmt::format("\nrustqueue_{} ", name)), value, name);
}

std::vector<std::string> Scene::logged(Text beginning) const {
  std::vector<std::string> found;
  for (const std::string& line : log)
    if (line.starts_with(beginning)) found.push_back(line);
  return found;
}

BrokerProcess& Scene::add_broker(const std::string& name) {
  broker::Config config = image_config();
  config.node.id = brokers_.size() + 1;
  config.node.broadcast_address = name;
  config.storage.min_free_bytes = 0;
  BrokerProcess& added = brokers_.emplace_back(world, name, world.make_disk(name), config);
  world.name(name, {name});
  return added;
}

}  // namespace rq::sim::drills
