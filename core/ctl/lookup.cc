#include "core/ctl/lookup.h"

#include <fmt/format.h>

#include <boost/json/parse.hpp>
#include <utility>

#include "core/admin/changes.h"
#include "core/base/host_port.h"
#include "core/ctl/common/holding.h"
#include "core/ctl/common/table.h"
#include "core/wire/error_body.h"
#include "core/wire/producers.h"

namespace rq::ctl {
namespace {

constexpr std::string_view kRelayedHeader = "X-RustQueue-Broker";  // The proxy adds it to a Broker's response.
constexpr const char* kIsProxy =
    "this is the proxy, which shows only one Broker at a time; give discovery's address, usually with port 4161";

std::string address_in(const kube::Json& producer, std::string_view port) {
  return join_host_port(kube::text_at(producer, {"broadcast_address"}), static_cast<std::uint16_t>(count_at(producer, port)));
}

Lookup::Result read_owners(const kube::Json& document) {
  Lookup::Found found{.owners_only = true};
  for (const kube::Json& producer : kube::list_at(document, {"producers"})) {
    const std::string address = address_in(producer, "tcp_port");
    if (!is_host_port(address)) return std::unexpected<std::string>("it lists a Broker without a valid address");
    found.brokers.push_back({.name = address, .absence = "the lookup lists only its NSQ port", .nsq_address = address});
  }
  return found;
}

Lookup::Found only(const std::string& address) { return {.brokers = {{.name = address, .address = address}}}; }

std::string prefix_of(const http::Url& server) { return server.target.substr(0, server.target.find_last_not_of('/') + 1); }

}  // namespace

void Lookup::start(Now now) {
  asked_ = 0;
  best_.reset();
  joined_.reset();
  silent_.clear();
  failures_.clear();
  ask(Step::brokers, now);
}

void Lookup::ask(Step step, Now now) {
  step_ = step;
  const std::string target = step == Step::brokers  ? "/v1/brokers"
                             : step == Step::info   ? "/info"
                             : step == Step::nodes  ? "/nodes"
                             : step == Step::owners ? admin::target_of("/lookup", {{"topic", command_.argument}})
                                                    : "/v1/stats?topic=-";  // Any name keeps the response small.
  const http::Url& server = servers_[asked_];
  const bool direct = step == Step::advertised_id;
  // Discovery has no TLS of its own, and a lookup has neither a token nor a body.
  const bool tls = direct ? command_.credentials.want_tls() : server.https;
  http_.start({.origin = {direct ? selves_.at(asked_).advertised : server.address(), tls, tls_of(command_, {})},
               .target = direct ? target : prefix_of(server) + target,
               .gather_bytes_max = 16 * wire::kProducersBytesMax,  // /nodes lists the Topics too
               .repeatable = true,
               .limits = {.connect_ns = 2 * kSecond, .all_ns = 10 * kSecond}},
              now);
}

std::optional<Lookup::Result> Lookup::settle(Now now) {
  std::optional<Result> out;
  while (const auto event = http_.next()) {
    std::optional<Result> result = take(*event, now);
    if (!result) continue;
    add(std::move(*result));
    if (++asked_ < servers_.size()) {
      ask(Step::brokers, now);
    } else {
      out = conclude();
    }
  }
  http_.settle(now);
  return out;
}

// ---- all servers

void Lookup::add(Result result) {
  const http::Url& server = servers_[asked_];
  if (!result) {
    failures_ += fmt::format("{}{}: {}", failures_.empty() ? "" : "; ", server.authority, result.error());
    const bool known = selves_.contains(asked_) && !selves_.at(asked_).address.empty();
    silent_.push_back({.name = known ? selves_.at(asked_).address : server.address(), .absence = result.error()});
    return;
  }
  if ((step_ == Step::brokers || step_ == Step::owners) && (!best_ || result->missing < best_->missing)) best_ = *result;
  if (!joined_) joined_ = Found{};
  if (!result->doubt.empty()) joined_->doubt = result->doubt;
  for (Broker& broker : result->brokers)
    if (std::ranges::count(joined_->brokers, broker.name, &Broker::name) == 0) joined_->brokers.push_back(std::move(broker));
}

Lookup::Result Lookup::conclude() {
  if (best_) {
    for (Broker& broker : joined_->brokers) {
      const bool usable = !(best_->owners_only ? broker.nsq_address : broker.address).empty();
      if (usable && std::ranges::count(best_->brokers, broker.name, &Broker::name) == 0)
        best_->brokers.push_back(std::move(broker));
    }
    return *best_;
  }
  if (!joined_)
    return std::unexpected(fmt::format("--lookup {}. Without discovery, name the Brokers with --brokers.", failures_));
  // One nsqlookupd stands in for another, but a Broker does not.
  if (selves_.empty()) return *joined_;
  for (Broker& broker : silent_) {
    if (std::ranges::count(joined_->brokers, broker.name, &Broker::name) > 0) continue;
    joined_->brokers.push_back(std::move(broker));
    ++joined_->missing;
  }
  return *joined_;
}

// ---- one server

std::optional<Lookup::Result> Lookup::take(const http::CallEvent& event, Now now) {
  const int status = event.what == http::CallEvent::What::end ? http_.head(event.id).status : 0;
  const auto own_document = [&] {
    if (status != 200 || http_.head(event.id).headers.find(kRelayedHeader) != nullptr) return kube::Json();
    const Slice body = http_.body(event.id);
    boost::system::error_code ec;
    return boost::json::parse(text_of(body.bytes()), ec);
  };
  if (step_ == Step::advertised_id) return take_advertised_id(kube::text_at(own_document(), {"start_id"}));
  if (status == 0) return Result(std::unexpected(std::string(event.failure.reason)));
  if (step_ == Step::info && status < 500) return take_info(own_document(), now);
  if (step_ == Step::own_id) {
    selves_.at(asked_).start_id = kube::text_at(own_document(), {"start_id"});
    ask(Step::advertised_id, now);
    return std::nullopt;
  }
  if (status == 404 && step_ != (subscribes(command_.action) ? Step::owners : Step::nodes)) {
    ask(step_ == Step::brokers ? Step::info : Step::owners, now);
    return std::nullopt;
  }
  Result result = read(event);
  const std::string doubt = result ? doubt_of(*result, event) : "";
  if (doubt.empty()) return result;
  if (!subscribes(command_.action) && command_.action != Action::publish) return Result(std::unexpected(doubt));
  result->doubt = fmt::format("{}: {}", servers_[asked_].authority, doubt);
  return result;
}

std::optional<Lookup::Result> Lookup::take_info(const kube::Json& info, Now now) {
  if (!kube::number_at(info, {"node_id"})) {
    ask(Step::nodes, now);
    return std::nullopt;
  }
  Self& self = selves_[asked_];
  const std::string advertised = address_in(info, "http_port");
  if (self.advertised != advertised) self = {advertised};
  if (advertised == servers_[asked_].address()) self.address = advertised;
  if (!self.address.empty()) return only(self.address);
  if (!is_host_port(advertised)) return take_advertised_id({});
  ask(Step::own_id, now);
  return std::nullopt;
}

Lookup::Result Lookup::take_advertised_id(std::string_view start_id) {
  Self& self = selves_.at(asked_);
  const http::Url& server = servers_[asked_];
  const bool same = !start_id.empty() && start_id == self.start_id;
  if (!same && (server.https || !prefix_of(server).empty()))
    return std::unexpected(fmt::format("this Broker does not answer at {}, which it advertises", printable(self.advertised)));
  self.address = same ? self.advertised : server.address();
  return only(self.address);
}

std::string Lookup::doubt_of(const Found& found, const http::CallEvent& event) {
  if (http_.head(event.id).headers.find(kRelayedHeader) != nullptr) return kIsProxy;
  if (is_this_machine(servers_[asked_].host)) return {};
  for (const Broker& broker : found.brokers)
    if (is_this_machine(host_of(found.owners_only ? broker.nsq_address : broker.address)))
      return fmt::format("it lists {}, which from here may be another Broker; set that Broker's node.broadcast_address",
                         broker.name);
  return {};
}

Lookup::Result Lookup::read(const http::CallEvent& event) {
  const Slice body = http_.body(event.id);
  const std::string_view text = text_of(body.bytes());
  if (step_ == Step::owners && http_.head(event.id).status == 404 && wire::read_error_body(text).code == "TOPIC_NOT_FOUND")
    return Found{.owners_only = true};
  if (text.starts_with("E_BROKER_REQUIRED ")) return std::unexpected<std::string>(kIsProxy);
  if (const int status = http_.head(event.id).status; status != 200)
    return std::unexpected(fmt::format("{} {}", status, printable(text.substr(0, std::min<std::size_t>(text.find('\n'), 200)))));
  boost::system::error_code ec;
  const kube::Json document = boost::json::parse({text.data(), text.size()}, ec);
  if (kube::find(document, {"producers"}) == nullptr)
    return std::unexpected<std::string>("the response is not a list of Brokers");
  if (step_ == Step::owners) return read_owners(document);
  Found found;
  for (const kube::Json& producer : kube::list_at(document, {"producers"})) {
    const std::string address = address_in(producer, "http_port");
    if (!is_host_port(address)) return std::unexpected<std::string>("it lists a Broker without a valid address");
    // Commands change and count per Broker, so two of them must not hide behind one address.
    if (std::ranges::count(found.brokers, address, &Broker::name) > 0)
      return std::unexpected(
          fmt::format("two Brokers announce {}; give each its own node.broadcast_address, or use --brokers", address));
    found.brokers.push_back({.name = address, .address = address, .node_id = count_at(producer, "node_id")});
  }
  const std::size_t listed = found.brokers.size(), expected = std::min<std::uint64_t>(count_at(document, "expected"), 65'535);
  found.counted = expected > 0;
  for (const kube::Json& endpoint : kube::list_at(document, {"unreachable"})) {
    const std::string name(kube::text_at(endpoint, {}));
    if (found.brokers.size() >= expected || !is_host_port(name) || std::ranges::count(found.brokers, name, &Broker::name) > 0)
      continue;
    found.brokers.push_back({.name = name, .absence = "discovery cannot reach it, or it is still starting"});
    ++found.missing;
  }
  while (found.brokers.size() < expected)
    found.brokers.push_back(
        {.name = fmt::format("unlisted-{}", ++found.missing),
         .absence = fmt::format("discovery expects {}, but reaches only {}", count_of(expected, "Broker"), listed)});
  return found;
}

}  // namespace rq::ctl
