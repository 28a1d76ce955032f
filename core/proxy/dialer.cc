#include "core/proxy/dialer.h"

#include <fmt/format.h>

#include <utility>

#include "core/base/host_port.h"
#include "core/base/json_writer.h"
#include "core/io/turn.h"
#include "core/proxy/broker_info.h"

namespace rq::proxy {

Dialer::Dialer(io::Host& host, const Inventory& inventory, AddressBook& addresses)
    : NetFilter(host.net),
      host_(host),
      inventory_(inventory),
      addresses_(addresses),
      client_(host, {.connections_by_origin_max = 16, .calls_max = SIZE_MAX}) {}

void Dialer::connect(io::Op& op, std::string_view address, Instant deadline) {
  const HostPort to = split_host_port(address).value_or(HostPort{});
  if (!is_host_name(to.host) && !list_is_remembered(host_.clock.now()) && inventory_.spare().empty())
    return host_.net.connect(op, address, deadline);
  const auto broker = std::ranges::find_if(inventory_.known(), [&](const wire::Producer& one) {
    return (one.tcp_port == to.port || one.http_port == to.port) && join_host_port(one.address, to.port) == address;
  });
  if (broker == inventory_.known().end()) return host_.net.connect(op, address, deadline);  // It has left in this very turn.
  io::submit(op);
  Dial& dial = *dials_.emplace_back(std::make_unique<Dial>());
  io::bind<&Dialer::on_connect>(dial, this);
  dial.caller = &op;
  dial.broker = *broker;
  dial.port = to.port;
  dial.deadline = deadline;
  due_at_ = {};
}

void Dialer::expire(Now now) {
  client_.expire(now);
  while (const auto event = client_.next()) on_info(*verifying_.extract(event->id).mapped(), *event, now);
  due_at_ = Instant::never();
  for (const auto& dial : dials_) {
    if (dial->step <= Step::resolving) resolve(*dial, now.mono);
    if (dial->step == Step::choosing) choose(*dial, now);
    if (dial->step != Step::done) continue;
    io::Op& op = *dial->caller;
    op.in_flight = false;
    op.error = dial->failure;
    op.value = dial->value;
    op.done(op);
  }
  std::erase_if(dials_, [](const auto& dial) { return dial->step == Step::done; });
  client_.settle(now);
}

void Dialer::abandon() {
  for (const auto& dial : dials_) dial->caller->in_flight = false;
}

void Dialer::resolve(Dial& dial, Instant now) {
  std::optional answer = AddressBook::Answer{{dial.broker.address}, false};
  if (is_host_name(dial.broker.address)) {
    if (std::exchange(dial.step, Step::resolving) == Step::starting) dial.question = addresses_.ask(dial.broker.address, now);
    answer = addresses_.answer(dial.question, now);
  }
  if (!answer && now < dial.deadline) {
    due_at_ = std::min({due_at_, dial.question.patient_until, dial.deadline});
    return;
  }
  if (!answer || answer->ips.empty()) return fail_address(dial, io::Errc::not_found, "connect: its name cannot be resolved");
  dial.left = std::move(*answer);
  dial.step = Step::choosing;
}

// Each address has an equal share of the time that is left, so that a silent one leaves some for the others.
void Dialer::choose(Dial& dial, Now now) {
  if (dial.stream() != io::StreamId::none) host_.net.close(dial.stream());  // It has failed its second verification.
  dial.value = 0;
  std::vector<std::string>& ips = dial.left.ips;
  if (now.mono >= dial.deadline) fail_address(dial, io::Errc::timed_out);
  if (now.mono >= dial.deadline || ips.empty()) {
    dial.step = Step::done;
    return;
  }
  const std::int64_t share_ns = (dial.deadline - now.mono) / std::ssize(ips);
  dial.share_ends = now.mono + share_ns;
  dial.ip = std::move(ips.front());
  ips.erase(ips.begin());
  dial.left.remembered = dial.left.remembered || list_is_remembered(now.mono) || inventory_.is_spare(dial.broker);
  if (!dial.left.remembered) return begin_connect(dial);
  dial.step = Step::verifying;
  verifying_.emplace(client_.start(BrokerInfo::call(join_host_port(dial.ip, dial.broker.http_port), share_ns), now), &dial);
}

void Dialer::on_info(Dial& dial, const http::CallEvent& event, Now now) {
  if (event.what == http::CallEvent::What::failed)
    return fail_address(dial, event.failure.reason == http::kTimedOut ? io::Errc::timed_out : io::Errc::refused);
  if (client_.head(event.id).status != 200) return fail_address(dial, io::Errc::refused, "connect: its /info is not available");
  const BrokerInfo info = BrokerInfo::read(client_.body(event.id).bytes());
  if (info.is(dial.broker, inventory_, now)) {
    if (dial.stream() == io::StreamId::none) return begin_connect(dial);
    dial.failure = {};
    dial.step = Step::done;
    return;
  }
  fail_address(dial, io::Errc::refused, "connect: another process has its address");
  if (now.mono < log_at_) return;
  log_at_ = now.mono + kLogNs;
  host_.log.log(io::Level::warn, "broker_unverified",
                fmt::format("node_id={} name={} address={} found_node_id={} found_name={}", dial.broker.node_id,
                            inventory_.name_of(dial.broker), dial.ip, info.node_id, json_quoted(info.name.substr(0, 253))));
}

void Dialer::begin_connect(Dial& dial) {
  dial.step = Step::connecting;
  host_.net.connect(dial, join_host_port(dial.ip, dial.port), dial.share_ends);
}

void Dialer::on_connect(Dial& dial) {
  if (dial.error) return fail_address(dial, dial.error.code, dial.error.op);
  // The address may have changed hands between /info and the connect, so the Broker is asked again before any byte is sent.
  const Now now{host_.clock.now(), host_.clock.wall()};
  if (dial.left.remembered) {
    dial.step = Step::verifying;
    const std::int64_t left_ns = std::max(dial.share_ends - now.mono, kMillisecond);
    verifying_.emplace(client_.start(BrokerInfo::call(join_host_port(dial.ip, dial.broker.http_port), left_ns), now), &dial);
    return;
  }
  dial.failure = {};
  dial.step = Step::done;
}

void Dialer::fail_address(Dial& dial, io::Errc code, const char* why) {
  if (!dial.failure) dial.failure = {code, 0, why};
  dial.step = Step::choosing;
}

}  // namespace rq::proxy
