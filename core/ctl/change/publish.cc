#include "core/ctl/change/publish.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/value.hpp>

#include "core/base/attributes.h"
#include "core/ctl/common/holding.h"
#include "core/ctl/common/json_text.h"
#include "core/ctl/common/table.h"

namespace rq::ctl {
namespace {

void put_size(std::string& out, std::size_t size) {
  for (int shift = 24; shift >= 0; shift -= 8) out += static_cast<char>(size >> shift & 0xff);
}

}  // namespace

void Publish::start(Now now) {
  if (command_.message) messages_.push_back(*command_.message);
  if (!command_.traceparent.empty() && usable_traceparent(command_.traceparent).empty())
    session_.terminal.complain("Warning: --traceparent is not one valid W3C trace context, so it is dropped");
  unanswered_ = session_.brokers.size();
  for (const Broker& broker : session_.brokers) session_.calls.ask(broker.name, {.target = "/info", .limit_ns = kReadNs}, now);
}

void Publish::on_answer(Answer answer, Now now) {
  const bool is_result = in_flight_ > 0 && answer.broker == candidates_.front();
  is_result ? take_result(answer, now) : take_candidate(answer, now);
}

// A Broker that hangs delays the first batch only briefly if an owner has answered. It becomes a last resort if it answers later.
void Publish::take_candidate(const Answer& answer, Now now) {
  if (answer.failure.empty() && !stalled_.contains(answer.broker)) {
    stalled_[answer.broker] = kube::number_at(answer.document, {"stalled_ms"}).has_value();
    return session_.calls.ask(answer.broker,
                              {.target = target_of("/v1/stats", {{"topic", command_.argument}}), .limit_ns = kReadNs}, now);
  }
  --unanswered_;
  if (!answer.failure.empty()) {
    session_.report(answer);
  } else if (!sending_ && !stalled_[answer.broker] && holding_of(command_, answer.broker, answer.document).has_topic) {
    candidates_.push_front(answer.broker);
    retry_at_ = std::min(retry_at_, now.mono + kChoiceNs);
  } else {
    candidates_.push_back(answer.broker);
  }
  if (!sending_)
    std::stable_partition(candidates_.begin(), candidates_.end(), [this](const std::string& each) { return !stalled_[each]; });
  if (unanswered_ > 0 || sending_) return;
  if (candidates_.empty()) return finish(session_.calls.all_failed_text());
  retry_at_ = now.mono;
}

void Publish::settle(Now now) {
  if (retry_at_ <= now.mono) {
    retry_at_ = Instant::never();
    sending_ = true;
  }
  if (!sending_ || in_flight_ > 0 || retry_at_ != Instant::never()) return;
  if (messages_.empty()) split_input();
  if (partial_.size() > kMessageBytesMax) return finish("a message is larger than 100 MiB");
  if (!messages_.empty()) return send_batch(now);
  if (command_.message || session_.terminal.input_ended()) return finish({});
  session_.terminal.read_messages();
}

// Each line that is not empty is a message, as for POST /mpub.
void Publish::split_input() {
  const std::string input = session_.terminal.take_input();
  const auto end_message = [this] {
    if (!partial_.empty()) messages_.push_back(std::exchange(partial_, {}));
  };
  std::string_view rest = input;
  for (std::size_t end = 0; !command_.whole && (end = rest.find('\n')) != rest.npos; rest.remove_prefix(end + 1)) {
    partial_ += rest.substr(0, end);
    end_message();
  }
  partial_ += rest;
  if (session_.terminal.input_ended()) end_message();
}

void Publish::send_batch(Now now) {
  std::size_t bytes = messages_.front().size();
  const std::size_t most = command_.defer_ms > 0 ? 1 : std::min(messages_.size(), kBatchMessagesMax);  // only /pub can defer
  for (in_flight_ = 1; in_flight_ < most && bytes + messages_[in_flight_].size() <= kBatchBytesMax; ++in_flight_)
    bytes += messages_[in_flight_].size();
  const std::string& token = session_.tokens.publish.empty() ? session_.command.tokens.admin : session_.tokens.publish;
  // The Broker counts an invalid one, so it gets that too, but not so much of it that the URL is refused.
  const std::string traceparent = command_.traceparent.substr(0, Attributes::kKeyBytesMax);
  Question request{.method = "POST", .token = token, .limit_ns = 60 * kSecond, .repeatable = false};
  if (!command_.unique_id.empty()) {
    put_with_unique_id(request, traceparent);
  } else if (in_flight_ == 1) {
    request.target = target_of("/pub", {{"topic", command_.argument},
                                        {"defer", command_.defer_ms > 0 ? std::to_string(command_.defer_ms) : ""},
                                        {"key", command_.key},
                                        {"traceparent", traceparent},
                                        {"ids", "true"}});
    request.body = messages_.front();
  } else {
    request.target = target_of(
        "/mpub",
        {{"topic", command_.argument}, {"binary", "true"}, {"key", command_.key}, {"traceparent", traceparent}, {"ids", "true"}});
    put_size(request.body, in_flight_);
    for (std::size_t i = 0; i < in_flight_; ++i) {
      put_size(request.body, messages_[i].size());
      request.body += messages_[i];
    }
  }
  session_.calls.ask(candidates_.front(), std::move(request), now);
}

// A Broker of 0.17.0 refuses this form, whereas it would ignore the parameter unique_id.
void Publish::put_with_unique_id(Question& request, const std::string& traceparent) const {
  request.target = target_of("/mpub", {{"topic", command_.argument},
                                       {"binary", "unique"},
                                       {"defer", command_.defer_ms > 0 ? std::to_string(command_.defer_ms) : ""},
                                       {"replace", command_.replace ? "true" : ""}});
  std::string attributes;
  put_attributes(attributes, {command_.key, traceparent});
  put_short_text(attributes, command_.unique_id);
  for (const std::size_t field : {0uz, 1uz, attributes.size() + messages_.front().size()}) put_size(request.body, field);
  request.body.append(attributes).append(messages_.front());
}

void Publish::take_result(const Answer& answer, Now now) {
  if (answer.failure.empty()) {
    messages_.erase(messages_.begin(), messages_.begin() + static_cast<std::ptrdiff_t>(in_flight_));
    if (published_ == 0) first_id_ = kube::text_at(answer.document, {"first_id"});
    last_id_ = kube::text_at(answer.document, {"last_id"});
    for (const kube::Json& id : kube::list_at(answer.document, {"ids"})) first_id_ = last_id_ = kube::text_at(id, {});
    is_duplicate_ = !kube::list_at(answer.document, {"duplicates"}).empty();
    published_ += std::exchange(in_flight_, 0) - (is_duplicate_ ? 1 : 0);
    refusals_ = 0;
    return;
  }
  const bool is_too_old = !command_.unique_id.empty() && answer.code == "BAD_BODY";
  const std::string failure =
      answer.broker + ": " + (is_too_old ? "--unique-id needs a Broker of 0.18.0 or later" : answer.failure);
  if (answer.may_have_happened) return finish(failure);
  in_flight_ = 0;
  if (refusals_++ == 0) give_up_at_ = now.mono + kRetryNs;
  if (!answer.temporary || now.mono >= give_up_at_) return finish(failure);
  std::rotate(candidates_.begin(), candidates_.begin() + 1, candidates_.end());
  if (refusals_ % candidates_.size() == 0) retry_at_ = now.mono + kPauseNs;
}

std::string Publish::outcome() const {
  std::string out = fmt::format("published {} to {}", count_of(published_, "message"), command_.argument);
  if (in_flight_ > 0) out += fmt::format("; the next {} may or may not be stored", grouped(in_flight_));
  return out;
}

// Scripts may compare the line of the plain format, so only people get the ids there.
std::string Publish::ids_text() const {
  if (command_.format != Format::table || first_id_.empty() || last_id_.empty()) return {};
  if (is_duplicate_) return ", because the job " + printable(first_id_) + " has this unique ID";
  if (published_ == 1) return ", with the id " + printable(first_id_);
  return fmt::format("; the first has the id {}, and the last {}", printable(first_id_), printable(last_id_));
}

// Somebody who types the messages does not want lines in between.
std::string Publish::progress(Now) const {
  return published_ < kBatchMessagesMax ? "" : fmt::format("published {} so far", count_of(published_, "message"));
}

void Publish::interrupt() { session_.terminal.complain("Interrupted: " + outcome()); }

void Publish::finish(const std::string& failure) {
  if (command_.format == Format::json) {
    boost::json::object report{
        {"topic", command_.argument}, {"complete", failure.empty()}, {"published", published_}, {"in_doubt", in_flight_}};
    if (!first_id_.empty()) report["first_id"] = first_id_;
    if (!last_id_.empty()) report["last_id"] = last_id_;
    if (!command_.unique_id.empty() && failure.empty()) report["duplicate"] = is_duplicate_;
    session_.terminal.print(pretty(report));
  } else if (failure.empty()) {
    session_.terminal.say(outcome() + ids_text());
  }
  session_.end(failure.empty() ? 0 : 1, failure.empty() ? "" : fmt::format("{} ({})", failure, outcome()));
}

}  // namespace rq::ctl
