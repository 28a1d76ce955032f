// What the Console answers, and when: at once, or as soon as a worker or the disk has it.
#include <utility>

#include "core/base/json_writer.h"
#include "core/base/metrics_text.h"
#include "core/console/console.h"

namespace rq::console {
namespace {

std::string status_json(std::string_view status) {
  std::string out;
  JsonWriter(out).begin_object().key("status").value(status).end_object();
  return out;
}

http::Response collecting(std::string_view trouble) {
  std::string out;
  JsonWriter json(out);
  json.begin_object().key("status").value("collecting").key("message");
  json.value(trouble.empty() ? "the first round over the Brokers is under way" : trouble).end_object();
  return plain_json(503, std::move(out));
}

std::string missing_page_text(const std::string& folder) {
  return "cannot read " + folder +
         "/index.html; run `scripts/ui build` in a source tree, or name the page's folder with --static-dir";
}

}  // namespace

void Console::serve(Now now) {
  using Event = http::Arrived::What;
  while (const auto arrived = server_.next()) {
    if (arrived->what == Event::head && server_.request(arrived->id).has_body()) server_.take_body(arrived->id, kBodyBytesMax);
    if (arrived->what == Event::request) on_request(arrived->id, now);
    if (arrived->what == Event::sent) sender_.on_sent(arrived->id);
    if (arrived->what == Event::gone) {
      sender_.on_gone(arrived->id);
      waiting_.erase(arrived->id);
    }
  }
}

void Console::on_request(http::ExchangeId id, Now now) {
  const http::Request& request = server_.request(id);
  Asked asked = read_question(request, options_.base_path);
  const bool gzip = takes_gzip(request);
  switch (asked.what) {
    case Asked::What::snapshot:
      if (!pages_.known()) return server_.answer(id, collecting(trouble_));
      waiting_.emplace(id, Waiting{.gzip = gzip, .with_stamp = asked.with_stamp, .tag = std::move(asked.stamp)});
      return;
    case Asked::What::clients:
      if (!inquiries_.ask(static_cast<std::uint64_t>(id), asked.topic, asked.channel, source_.site().places, now))
        return server_.answer(id, refusal(503, "E_BUSY", "too many ask about Channels at the moment"));
      waiting_.emplace(id, Waiting{.what = Waiting::For::clients, .gzip = gzip, .tag = {}});
      return;
    case Asked::What::find:
      if (!inquiries_.find(static_cast<std::uint64_t>(id), {asked.topic, asked.id, asked.unique_id}, broker_access().token,
                           source_.site()))
        return server_.answer(id, refusal(503, "E_BUSY", "too many ask the Brokers at the moment"));
      waiting_.emplace(id, Waiting{.what = Waiting::For::clients, .gzip = gzip, .tag = {}});
      return;
    case Asked::What::manage:
      return manage(id, asked, now);
    case Asked::What::management: {
      if (guard_) return server_.answer(id, guard_->status(request, now));
      std::string out;
      JsonWriter json(out);
      json.begin_object().key("enabled").value(false).key("unlocked").value(false).key("expires_at_ms").null();
      json.key("csrf_token").null().key("confirmation").value(source_.site().name_space + "/" + options_.name);
      json.key("user").null().key("may_unlock").value(false).key("dead_letters").value(false).end_object();
      return server_.answer(id, plain_json(200, std::move(out)));
    }
    case Asked::What::health:
      return server_.answer(id, plain_json(200, status_json("ok")));
    case Asked::What::readiness:
      return server_.answer(id, fresh(now) ? plain_json(200, status_json("ready")) : plain_json(503, status_json("stale")));
    case Asked::What::metrics: {
      http::Response response = http::text_response(metrics());
      secure(response);
      return server_.answer(id, std::move(response));
    }
    case Asked::What::refused:
      secure(asked.refusal);
      return server_.answer(id, std::move(asked.refusal));
    case Asked::What::file:
      if (!files_.ask(static_cast<std::uint64_t>(id), asked.path))
        return server_.answer(id, refusal(503, "E_BUSY", "too many files are being read"));
      waiting_.emplace(id,
                       Waiting{.what = Waiting::For::file, .gzip = gzip, .tag = std::string(request.header("If-None-Match"))});
  }
}

BrokerAccess Console::broker_access() const { return {source_.site(), token_ && token_->token() ? *token_->token() : ""}; }

void Console::manage(http::ExchangeId id, const Asked& asked, Now now) {
  if (auto response = route_change(id, asked.route, now)) return server_.answer(id, std::move(*response));
  waiting_.emplace(id, Waiting{.what = Waiting::For::change, .tag = {}});
}

// Nothing: the response comes later.
std::optional<http::Response> Console::route_change(http::ExchangeId id, ManageRoute route, Now now) {
  if (!guard_) return refusal(404, "E_MANAGEMENT_DISABLED", "this Console observes only");
  const Incoming incoming{server_.request(id), server_.request(id).has_body() ? server_.body(id) : Slice(), server_.peer(id)};
  switch (route) {
    case ManageRoute::unlock:
      return guard_->unlock(incoming, now);
    case ManageRoute::lock:
      return guard_->lock(incoming, now);
    case ManageRoute::preview:
    case ManageRoute::apply:
      if (!management_) return refusal(404, "E_MANAGEMENT_DISABLED", "this Console does not change Topics and Channels");
      return management_->ask(static_cast<std::uint64_t>(id), route, incoming, now);
    default:
      if (!letters_) return refusal(404, "E_MANAGEMENT_DISABLED", "this Console was started without --dead-letters");
      return letters_->ask(static_cast<std::uint64_t>(id), route, incoming, broker_access(), now);
  }
}

void Console::answer_changes() {
  const auto answer_all = [&](auto& routes) {
    while (auto done = routes.next()) {
      const auto id = static_cast<http::ExchangeId>(done->id);
      if (waiting_.erase(id) > 0) server_.answer(id, std::move(done->response));
    }
  };
  if (management_) answer_all(*management_);
  if (letters_) answer_all(*letters_);
}

void Console::answer_snapshots() {
  for (auto at = waiting_.begin(); at != waiting_.end();) {
    const auto& [id, waiting] = *at;
    const Form form = !waiting.with_stamp             ? Form::whole
                      : waiting.tag == pages_.stamp() ? Form::without_topics
                                                      : Form::topics_once;
    const Text* text = waiting.what == Waiting::For::snapshot ? pages_.find(form) : nullptr;
    if (text == nullptr) {
      ++at;
      continue;
    }
    http::Response head = plain_json(200, {});
    Slice body = choose(head, *text, waiting.gzip);
    sender_.begin(id, head, std::move(body));
    at = waiting_.erase(at);
  }
}

void Console::answer_files() {
  while (auto found = files_.next()) {
    if (found->id == kPageCheck) {
      if (!found->file.found)
        host_.log.log(io::Level::warn, "page_missing", "reason=" + json_quoted(missing_page_text(options_.folder)));
      continue;
    }
    const auto id = static_cast<http::ExchangeId>(found->id);
    const auto at = waiting_.find(id);
    if (at == waiting_.end()) continue;
    const Waiting waiting = std::move(at->second);
    waiting_.erase(at);
    const File& file = found->file;
    if (file.type.empty()) {
      http::Response missing = http::text_response("The RustQueue Console runs, but its web page is missing: it " +
                                                   missing_page_text(options_.folder) + ".\n");
      missing.status = 404;
      missing.headers.add("Cache-Control", "no-store");
      secure(missing);
      server_.answer(id, std::move(missing));
      continue;
    }
    http::Response head;
    head.status = file.found ? 200 : 404;
    head.headers.add("Cache-Control", file.found && file.lasting ? "public, max-age=31536000, immutable" : "no-cache");
    head.headers.add("ETag", file.tag);
    secure(head);
    if (file.found && waiting.tag.find(file.tag) != std::string::npos) {  // a proxy may have put W/ before it
      head.status = 304;
      server_.answer(id, std::move(head));
      continue;
    }
    head.content_type = file.type;
    Slice body = choose(head, file.text, waiting.gzip);
    sender_.begin(id, head, std::move(body));
  }
}

void Console::answer_inquiries() {
  while (auto done = inquiries_.next()) {
    const auto id = static_cast<http::ExchangeId>(done->id);
    if (waiting_.erase(id) == 0) continue;
    if (done->text.found) {
      server_.answer(id, plain_json(200, std::move(done->text.json)));
    } else {
      server_.answer(id, refusal(404, "E_NOT_FOUND", "no Broker has this Channel"));
    }
  }
}

std::string Console::metrics() const {
  std::string out;
  MetricsText text(out);
  text.histogram("rustqueue_console_round_duration_seconds", "Time to poll the whole cluster.", rounds_);
  text.counter("rustqueue_console_round_failures_total", "Polls that could not get the list of Brokers.", failures_);
  text.counter("rustqueue_console_broker_failures_total", "Times that a Broker did not respond to a poll.", poller_.failures());
  text.counter("rustqueue_console_catalogs_total", "Full lists of Topics and Channels that were read from Brokers.",
               poller_.catalogs());
  text.gauge("rustqueue_console_brokers", "Brokers that the Console polls.", source_.site().places.size());
  return out;
}

}  // namespace rq::console
