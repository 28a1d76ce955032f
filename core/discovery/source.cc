#include "core/discovery/source.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/host_port.h"
#include "core/base/json_writer.h"
#include "core/base/probe.h"
#include "core/discovery/slices.h"

namespace rq::discovery {

Source::Source(io::Host& host, const Endpoints& listed, std::optional<KubeService> service)
    : host_(host),
      service_(std::move(service)),
      names_(host, service_ ? Endpoints{join_host_port(service_->domain(), service_->http_port)} : listed),
      stale_(service_.has_value()) {
  if (service_) client_.emplace(host, service_->config, kube::ClientLimits{});
}

void Source::ask(Now now) {
  if (!client_) {
    step_ = Step::resolving;
    return names_.ask(now);
  }
  if (list_ == kube::RequestId::none) {
    list_deadline_ = now.mono + service_->limit_ns;
    list_ = client_->start({.verb = kube::Verb::list,
                            .resource = kube::kEndpointSlices,
                            .name_space = service_->config.name_space,
                            .labels = "kubernetes.io/service-name=" + service_->name,
                            .limit_ns = service_->limit_ns},
                           now);
  }
  step_ = Step::listing;
  wait_until_ = now.mono + (api_responds_ || endpoints_.empty() ? kWaitNs : 0);
}

void Source::expire(Now now) {
  if (!client_) return;
  client_->expire(now);
  serve(now);
}

void Source::settle(Now now) {
  if (client_) {
    serve(now);
    client_->settle(now);
    if (step_ == Step::listing && (list_ == kube::RequestId::none || now.mono >= wait_until_)) fall_back(now);
    stale_ = !listed_at_ || now.mono - *listed_at_ > kStaleNs;
  }
  if (step_ == Step::resolving && !names_.asking()) take_names();
}

Instant Source::next_deadline() const {
  if (!client_) return Instant::never();
  return std::min(client_->next_deadline(), step_ == Step::listing ? wait_until_ : Instant::never());
}

void Source::stop() {
  step_ = Step::idle;
  if (client_) client_->close();
}

void Source::serve(Now now) {
  while (const auto event = client_->next()) {
    if (event->id != list_) continue;
    list_ = kube::RequestId::none;
    api_responds_ = event->what == kube::Event::What::done;
    if (api_responds_) {
      on_list(event->items, now);
      continue;
    }
    if (now.mono >= list_deadline_) ++timeouts_;
    tell(event->failure.text());
  }
}

void Source::on_list(const std::vector<kube::Json>& slices, Now now) {
  listed_ = endpoints_of(slices, service_->http_port);
  expected_ = expected_brokers_of(slices);
  listed_at_ = now.mono;
  names_.forget();
  tell(listed_.empty() ? fmt::format("Service {} in namespace {} has no endpoints", service_->name, service_->config.name_space)
                       : "");
  if (step_ != Step::listing) return;
  step_ = Step::idle;
  endpoints_ = listed_;
  fresh_ = true;
}

void Source::fall_back(Now now) {
  RQ_SOMETIMES(true, "discovery.without_api_server");
  fresh_ = false;
  names_.ask(now);
  take_names();
  if (endpoints_.empty()) step_ = Step::resolving;
}

void Source::take_names() {
  step_ = Step::idle;
  endpoints_ = client_ ? names_.resolved() : names_.endpoints();
  endpoints_.insert(listed_.begin(), listed_.end());
}

void Source::tell(std::string trouble) {
  if (trouble == trouble_) return;
  if (trouble.empty()) {
    host_.log.log(io::Level::info, "endpoints_found", fmt::format("brokers={}", listed_.size()));
  } else {
    std::string fields = "reason=";
    put_json_string(fields, trouble);  // the server's own words may have quotes
    host_.log.log(io::Level::warn, "endpoints_missing", fields);
  }
  trouble_ = std::move(trouble);
}

}  // namespace rq::discovery
