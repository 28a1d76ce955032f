#include "bench/load/greeting.h"

#include <fmt/format.h>

#include "core/base/host_port.h"
#include "core/base/json_reader.h"
#include "core/nsq/frames.h"

namespace rq::load {
namespace {

void put_with_body(std::string& out, std::string_view name, std::string_view body) {
  out.append(name).append("\n");
  put32(out, static_cast<std::uint32_t>(body.size()));
  out += body;
}

}  // namespace

Greeting::Greeting(std::string_view address, const Credentials& credentials)
    : secret_(credentials.secret),
      tls_{.server_name = std::string(host_of(address)),
           .roots = {.file = credentials.ca_file},
           .certificate = {.file = credentials.certificate_file},
           .private_key = {.file = credentials.key_file}} {}

void Greeting::begin(Link& link, std::string_view identity) {
  state_ = State::identify;
  auth_required_ = false;
  error_.clear();
  std::string body = "{" + std::string(identity);
  if (!tls_.roots.empty() || !secret_.empty()) body += R"(,"feature_negotiation":true)";
  if (!tls_.roots.empty()) body += R"(,"tls_v1":true)";
  put_with_body(link.text(), "IDENTIFY", body + "}");
}

void Greeting::on_frame(const nsq::Frame& frame, Link& link, Instant deadline) {
  if (done() || !error_.empty()) return;
  const std::string_view payload = text_of(frame.payload);
  if (frame.type != 0) {
    error_ = fmt::format("it answers {} with {}", state_ == State::auth ? "AUTH" : "IDENTIFY", payload.substr(0, 200));
  } else if (payload == nsq::kHeartbeat) {
    link.text() += "NOP\n";
  } else {
    on_reply(payload, link, deadline);
  }
}

void Greeting::on_reply(std::string_view reply, Link& link, Instant deadline) {
  bool offers_tls = false;
  if (state_ == State::identify && reply != nsq::kOk) {
    JsonObject features;
    features.add("tls_v1", offers_tls, JsonObject::Need::optional);
    features.add("auth_required", auth_required_, JsonObject::Need::optional);
    if (read_json(bytes_of(reply), features)) error_ = "its answer to IDENTIFY is invalid";
  }
  if (!error_.empty()) return;
  if (state_ == State::identify && !tls_.roots.empty()) {
    state_ = State::tls;
    if (offers_tls) return link.start_tls(tls_, deadline);
    error_ = "it does not offer TLS";
  } else if (state_ != State::auth && auth_required_ && !secret_.empty()) {
    state_ = State::auth;
    put_with_body(link.text(), "AUTH", secret_);
  } else {
    state_ = State::done;
  }
}

}  // namespace rq::load
