#include "core/discovery/source.h"

#include <fmt/core.h>

#include <utility>

#include "core/base/json_writer.h"
#include "core/discovery/slices.h"

namespace rq::discovery {

Source::Source(io::Host& host, const Endpoints& listed, std::optional<KubeService> service)
    : host_(host), service_(std::move(service)), names_(host, listed) {
  if (service_) client_.emplace(host, service_->config, kube::ClientLimits{});
}

void Source::ask(Now now) {
  asking_ = true;
  if (!client_) return names_.ask(now);
  give_up_at_ = now.mono + service_->limit_ns;
  asked_ = client_->start({.verb = kube::Verb::list,
                           .resource = kube::kEndpointSlices,
                           .name_space = service_->config.name_space,
                           .labels = "kubernetes.io/service-name=" + service_->name,
                           .limit_ns = service_->limit_ns},
                          now);
}

void Source::expire(Now now) {
  if (!client_) return;
  client_->expire(now);
  serve(now);
}

void Source::settle(Now now) {
  if (!client_) {
    if (!asking_ || names_.asking()) return;
    endpoints_ = names_.endpoints();
    asking_ = false;
    return;
  }
  serve(now);
  client_->settle(now);
}

void Source::stop() {
  asking_ = false;
  if (client_) client_->close();
}

void Source::serve(Now now) {
  while (const auto event = client_->next()) {
    if (event->id != asked_) continue;
    asking_ = false;
    found_ = event->what == kube::Event::What::done;
    if (!found_) {
      if (now.mono >= give_up_at_) ++timeouts_;
      tell(event->failure.text());
      continue;
    }
    endpoints_ = endpoints_of(event->items, service_->http_port);
    expected_ = expected_brokers_of(event->items);
    tell(endpoints_.empty()
             ? fmt::format("Service {} in namespace {} has no endpoints", service_->name, service_->config.name_space)
             : "");
  }
}

void Source::tell(std::string trouble) {
  if (trouble == trouble_) return;
  if (trouble.empty()) {
    host_.log.log(io::Level::info, "endpoints_found", fmt::format("brokers={}", endpoints_.size()));
  } else {
    std::string fields = "reason=";
    put_json_string(fields, trouble);  // the server's own words may have quotes
    host_.log.log(io::Level::warn, "endpoints_missing", fields);
  }
  trouble_ = std::move(trouble);
}

}  // namespace rq::discovery
