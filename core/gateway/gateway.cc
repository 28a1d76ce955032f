#include "core/gateway/gateway.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/proxy/status.h"

namespace rq::gateway {

proxy::Options default_options() {
  proxy::Options options;
  options.tcp = {
      .age_seconds = 0, .message_bytes_max = kMessageBytesMax, .body_bytes_max = kBodyBytesMax, .command_ns = kCommandNs};
  return options;
}

Gateway::Gateway(io::Host& host, proxy::Options options)
    : host_(host),
      options_(std::move(options)),
      inventory_(options_.discoveries.size()),
      sources_(host, inventory_, options_.discoveries),
      budget_(options_.forwards.inflight_bytes_max),
      balancer_(host.log, host.random, inventory_, proxy::Balancer::Outliers::ignore),
      tcp_(host, options_.tcp, budget_, balancer_),
      http_(host, budget_, options_.forwards.origins),
      shutdown_(options_.linger_ns, 0, options_.grace_ns) {}

void Gateway::start(Now) {
  tcp_.listen(options_.tcp_address);
  http_.listen(options_.http_address);
}

void Gateway::expire(Now now) {
  sources_.expire(now);
  tcp_.expire(now);
  http_.expire(now);
}

void Gateway::settle(Now now) {
  while (const auto step = shutdown_.take(now.mono)) take_step(*step);
  sources_.settle(now);
  if (sources_.take_round()) {
    proxy::end_round(inventory_, host_.log, now.mono);
    balancer_.take_lists(now.mono);
  }
  tcp_.settle(now);
  while (const auto own = http_.next_own(inventory_, now)) {
    http_.answer(*own, own->path == "/metrics"
                           ? http::text_response(metrics_text())
                           : proxy::probe_response(own->path, inventory_.publishers().size(), shutdown_.requested()));
  }
  http_.settle(now);
  look_after_end();
}

Instant Gateway::next_deadline() const {
  return std::min({sources_.next_deadline(), tcp_.next_deadline(), http_.next_deadline(), shutdown_.next_deadline()});
}

std::string Gateway::metrics_text() const {
  std::string out;
  MetricsText text(out);
  proxy::put_metrics(text, inventory_.publishers().size(), inventory_, sources_, tcp_.counters(), tcp_.size(),
                     tcp_.access_state(), true);
  text.gauge("rustqueue_proxy_gateway_budget_bytes", "Bytes of a Gateway's budget that are in use.", budget_.used());
  text.counter("rustqueue_proxy_gateway_over_budget_total", "Connections that a Gateway closed because its budget was full.",
               tcp_.counters().over_budget);
  return out;
}

void Gateway::take_step(proxy::Shutdown::Step step) {
  switch (step) {
    case proxy::Shutdown::Step::linger:
      return http_.stop_keep_alive();
    case proxy::Shutdown::Step::refuse:
      tcp_.stop_accepting();
      return http_.stop_accepting();
    case proxy::Shutdown::Step::finish:
      return tcp_.finish_all();
    case proxy::Shutdown::Step::cut:
      tcp_.cut_all();
      return http_.close_all();
  }
}

void Gateway::look_after_end() {
  if (ended_) return;
  if (const std::string* failure = tcp_.listener().failed() ? &tcp_.listener().failure() : http_.failure()) {
    ended_ = io::End{1, *failure};
    return;
  }
  if (!serving_ && tcp_.listener().listening() && http_.listening()) {
    serving_ = true;
    host_.log.log(io::Level::info, "serving",
                  fmt::format("mode=gateway tcp_port={} http_address={}", tcp_.listener().port(), options_.http_address));
  }
  if (!shutdown_.has_taken(proxy::Shutdown::Step::refuse) || tcp_.size() > 0 || http_.connections() > 0) return;
  sources_.stop();
  http_.close_all();
  if (http_.at_rest() && sources_.at_rest()) ended_ = io::End{0, {}};
}

}  // namespace rq::gateway
