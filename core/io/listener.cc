#include "core/io/listener.h"

#include <fmt/format.h>

#include <utility>

#include "core/base/host_port.h"
#include "core/base/probe.h"
#include "core/io/address_forms.h"

namespace rq::io {

Listener::Listener(Host& host) : host_(host) {
  bind<&Listener::on_listen>(listen_, this);
  bind<&Listener::on_accept>(accept_, this);
}

void Listener::listen(std::string_view address) {
  address_ = address;
  host_.net.listen(listen_, address_);
}

void Listener::on_listen(Op& op) {
  if (op.error) {
    failed_ = true;
    const bool unusable = op.error.code == Errc::bad_address;
    const char* why = address_.starts_with(kUnixForm) ? "it is in use, or another file has that name"
                                                      : "it is in use, or no address of this machine";
    failure_ = fmt::format("cannot listen on {}: {}", address_, unusable ? why : errc_name(op.error.code));
    return;
  }
  if (closed_) {
    host_.net.close(op.stream());
    return;
  }
  stream_ = op.stream();
  local_ = host_.net.local_address(stream_);
  if (const auto parts = split_host_port(local_); parts && !address_.starts_with(kUnixForm)) port_ = parts->port;
}

void Listener::on_accept(Op& op) {
  if (closed_) {
    if (!op.error) host_.net.close(op.stream());
    return;
  }
  if (!op.error) {
    failing_ = false;
    accepted_.push_back(op.stream());
    return;
  }
  if (!std::exchange(failing_, true))
    host_.log.log(Level::warn, "accept_failed",
                  fmt::format("address=\"{}\" reason=\"{}\" errno={}", address_, errc_name(op.error.code), op.error.os));
  RQ_SOMETIMES(op.error.code == Errc::no_handles, "io.accept_out_of_handles");
  retry_ = retry_new_ = true;
}

void Listener::settle(Now now) {
  if (retry_new_) retry_at_ = now.mono + kRetryNs;
  retry_new_ = false;
  if (retry_ && now.mono < retry_at_) return;
  retry_ = false;
  if (!enabled_ || closed_ || !listening() || accept_.in_flight) return;
  host_.net.accept(accept_, stream_);
}

void Listener::close() {
  if (closed_) return;
  closed_ = true;
  retry_ = false;
  for (const StreamId stream : accepted_) host_.net.close(stream);
  accepted_.clear();
  if (listening()) host_.net.close(stream_);
}

}  // namespace rq::io
