#include "core/ctl/lookup.h"

#include <fmt/format.h>

#include <boost/json/parse.hpp>
#include <utility>

#include "core/admin/changes.h"
#include "core/base/host_port.h"
#include "core/ctl/common/holding.h"
#include "core/ctl/common/table.h"
#include "core/wire/producers.h"

namespace rq::ctl {
namespace {

std::string address_in(const kube::Json& producer, std::string_view port) {
  return join_host_port(kube::text_at(producer, {"broadcast_address"}), static_cast<std::uint16_t>(count_at(producer, port)));
}

Lookup::Result read_owners(const kube::Json& document) {
  Lookup::Found found{.owners_only = true};
  for (const kube::Json& producer : kube::list_at(document, {"producers"})) {
    const std::string address = address_in(producer, "tcp_port");
    if (!is_host_port(address)) return tl::unexpected<std::string>("it lists a Broker without a valid address");
    found.brokers.push_back({.name = address, .absence = "the lookup lists only its NSQ port", .nsq_address = address});
  }
  return found;
}

}  // namespace

void Lookup::start(Now now) {
  asked_ = 0;
  best_.reset();
  failures_.clear();
  ask(List::brokers, now);
}

void Lookup::ask(List list, Now now) {
  list_ = list;
  const std::string target = list == List::brokers ? "/v1/brokers"
                             : list == List::nodes ? "/nodes"
                                                   : admin::target_of("/lookup", {{"topic", command_.argument}});
  const http::Url& server = servers_[asked_];
  const std::string prefix = server.target.substr(0, server.target.find_last_not_of('/') + 1);
  http_.start({.origin = {.address = server.address(), .tls = server.https},
               .target = prefix + target,
               .gather_bytes_max = 16 * wire::kProducersBytesMax,  // /nodes lists the Topics too
               .repeatable = true,
               .limits = {.connect_ns = 2 * kSecond, .all_ns = 10 * kSecond}},
              now);
}

std::optional<Lookup::Result> Lookup::settle(Now now) {
  std::optional<Result> out;
  while (const auto event = http_.next()) {
    const List last = subscribes(command_.action) ? List::owners : List::nodes;
    if (list_ != last && event->what == http::CallEvent::What::end && http_.head(event->id).status == 404) {
      ask(list_ == List::brokers ? List::nodes : List::owners, now);
      continue;
    }
    Result result = read(*event);
    if (!result) failures_ += fmt::format("{}{}: {}", failures_.empty() ? "" : "; ", servers_[asked_].authority, result.error());
    if (result && (!best_ || result->missing < best_->missing)) best_ = std::move(*result);
    if ((!best_ || best_->missing > 0) && ++asked_ < servers_.size()) {
      ask(List::brokers, now);
    } else {
      out = best_ ? Result(*best_) : tl::unexpected("--lookup " + failures_);
    }
  }
  http_.settle(now);
  return out;
}

Lookup::Result Lookup::read(const http::CallEvent& event) {
  if (event.what != http::CallEvent::What::end) return tl::unexpected(std::string(event.failure.reason));
  const Slice body = http_.body(event.id);
  const std::string_view text = text_of(body.bytes());
  if (list_ == List::owners && text.find("TOPIC_NOT_FOUND") != text.npos && http_.head(event.id).status == 404)
    return Found{.owners_only = true};
  if (const int status = http_.head(event.id).status; status != 200)
    return tl::unexpected(fmt::format("{} {}", status, printable(text.substr(0, std::min<std::size_t>(text.find('\n'), 200)))));
  boost::system::error_code ec;
  const kube::Json document = boost::json::parse({text.data(), text.size()}, ec);
  if (kube::find(document, {"producers"}) == nullptr) return tl::unexpected<std::string>("the response is not a list of Brokers");
  if (list_ == List::owners) return read_owners(document);
  Found found;
  for (const kube::Json& producer : kube::list_at(document, {"producers"})) {
    const std::string address = address_in(producer, "http_port");
    if (!is_host_port(address)) return tl::unexpected<std::string>("it lists a Broker without a valid address");
    // Commands change and count per Broker, so two of them must not hide behind one address.
    if (std::ranges::count(found.brokers, address, &Broker::name) > 0)
      return tl::unexpected(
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
