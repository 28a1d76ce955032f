#include "sim/bystanders/traffic.h"

#include <algorithm>
#include <utility>

namespace rq::sim::bystanders {
namespace {
constexpr Number kOutageRetryMs = 15'000;
}  // namespace

Number Reader::finished_at(Number serial) const {
  const auto found = finished.find(serial);
  return found == finished.end() ? kNever : found->second;
}

void Traffic::set_handler(const std::string& topic, const std::string& channel, Handler handler) {
  const Reader fresh{topic, channel};
  Reader& reader = record_.readers.try_emplace(fresh.name(), fresh).first->second;
  Consumer& consumer = consumers_[reader.name()];
  consumer.reader = &reader;
  consumer.handler = handler;
  if (handler == Handler::fails || handler == Handler::away) {
    reader.down_from = std::min(reader.down_from, scene_.now());
    reader.down_until = kNever;
  } else {
    reader.down_until = std::min(reader.down_until, scene_.now());
  }
  if (consumer.client == nullptr) subscribe(consumer);
  if (handler != Handler::away) return;
  std::erase(inboxes_, &consumer.client->frames());
  std::exchange(consumer.client, nullptr)->close();
}

void Traffic::subscribe(Consumer& consumer) {
  consumer.client = &scene_.consumer(plan_.rdy, R"({"user_agent":"worker"})", consumer.reader->channel, consumer.reader->topic);
  inboxes_.push_back(&consumer.client->frames());
}

// A body is the serial number, followed by '!' for poison and by '.' otherwise.
void Traffic::publish(Publish publish) {
  Producer& producer = producers_[publish.kind == Kind::ordinary || publish.kind == Kind::eager ? publish.topic : ""];
  if (producer.client == nullptr) {
    producer.client = &scene_.connect("broker");
    inboxes_.push_back(&producer.client->frames());
  }
  publish.sent = scene_.now();
  publish.due = std::max(publish.due, publish.sent);
  publish.first = record_.messages;
  std::vector<std::string> bodies;
  for (Number i = 0; i < publish.count; ++i)
    bodies.emplace_back(std::to_string(record_.messages++)).resize(publish.bytes, publish.kind == Kind::poison ? '!' : '.');
  if (publish.count > 1) {
    producer.client->mpub(publish.topic, bodies);
  } else if (publish.due > publish.sent) {
    producer.client->dpub(publish.topic, publish.due - publish.sent, bodies[0]);
  } else {
    producer.client->pub(publish.topic, bodies[0]);
  }
  producer.unanswered.push_back(&record_.publishes.emplace_back(std::move(publish)));
}

void Traffic::restart_broker(drills::Ending how) {
  record_.stopped = scene_.now();
  scene_.end(how);
  producers_.clear();
  inboxes_.clear();
  scene_.start();
  for (auto& [name, consumer] : consumers_)
    if (consumer.handler != Handler::away) subscribe(consumer);
  record_.restarted = scene_.now();
}

void Traffic::run_until(Number time, const std::function<bool()>& done) {
  const auto wakes = [&] {
    return (done && done()) || std::ranges::any_of(inboxes_, [](const auto* inbox) { return !inbox->empty(); });
  };
  while (scene_.now() < time && !(done && done())) {
    const Number next = agenda_.empty() ? time : std::min(time, agenda_.begin()->first);
    if (next > scene_.now()) scene_.world.run_until(wakes, next * kMillisecond - scene_.world.now().ns);
    if (const auto& end = scene_.process.ended()) throw drills::BrokenPromise("the Broker ended: " + end->reason);
    take_frames();
    if (!agenda_.empty() && agenda_.begin()->first <= scene_.now()) agenda_.extract(agenda_.begin()).mapped()();
  }
}

void Traffic::take_frames() {
  for (auto& [name, producer] : producers_) take_answers(producer);
  for (auto& [name, consumer] : consumers_)
    if (consumer.client != nullptr) take_messages(consumer);
}

void Traffic::take_answers(Producer& producer) {
  for (const Frame& frame : producer.client->take_frames()) {
    scene_.expect(!producer.unanswered.empty(), "one answer for each publish");
    Publish& answered = *producer.unanswered.front();
    producer.unanswered.pop_front();
    if (frame.payload == "OK") record_.acknowledged += answered.count;
    if (frame.payload == "OK" && scene_.now() < answered.again_until) publish(answered);
    answered.answer = frame.payload;
  }
  scene_.expect(!producer.client->closed(), "a producer stays connected");
}

void Traffic::take_messages(Consumer& consumer) {
  for (const Frame& frame : consumer.client->take_frames()) {
    if (frame.is_error("E_FIN_FAILED") && consumer.reader->discarded_until > 0) continue;
    const std::optional<Message> message = message_of(frame);
    if (!message) throw drills::BrokenPromise("a consumer got an error: " + frame.payload);
    ++record_.deliveries;
    const Number serial = drills::number_after(message->body, "");
    if (consumer.handler == Handler::fails || (consumer.handler == Handler::fails_on_poison && message->body.ends_with('!'))) {
      consumer.client->req(message->id, consumer.handler == Handler::fails ? kOutageRetryMs : plan_.retry_ms);
      Number& attempts = consumer.failed.try_emplace(serial, message->id, 0).first->second.second;
      attempts = std::max<Number>(attempts, message->attempts);
    } else {
      consumer.client->fin(message->id);
      if (const auto before = consumer.failed.extract(serial); before && before.mapped().first != message->id)
        consumer.reader->given_up_after = std::min(consumer.reader->given_up_after, before.mapped().second);
      if (!consumer.reader->finished.try_emplace(serial, scene_.now()).second) consumer.reader->repeats.push_back(serial);
    }
  }
  scene_.expect(!consumer.client->closed(), "a consumer stays connected");
}

}  // namespace rq::sim::bystanders
