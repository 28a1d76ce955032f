#include "sim/cluster/go_producer.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "sim/kit/nsq_wire.h"
#include "sim/kit/unasked.h"

namespace rq::sim::cluster {

void GoProducer::run(Instant now) {
  if (link_ != nullptr && !failed_) {
    read(now);
    write(now);
    if (!link_->ended() && now >= std::min(read_by_, write_by_)) close();
    if (link_->ended()) fail_all(now);
    if (!failed_ && idle() && settings_.credentials != nullptr && login_.is_outdated(*settings_.credentials)) {
      close();
      fail_all(now);
      closed_idle_ = false;
    }
  }
  if (link_ != nullptr && link_->ended() && link_->idle()) link_.reset();
  if (link_ == nullptr && !unsent_.empty()) connect(now);
  if (link_ != nullptr) link_->submit();
}

Instant GoProducer::next_deadline() const {
  if (link_ == nullptr) return unsent_.empty() ? Instant::never() : Instant{};
  return std::min(read_by_, write_by_);
}

void GoProducer::close() {
  if (link_ == nullptr || link_->ended()) return;
  timed_out_ = true;
  link_->close();
}

void GoProducer::connect(Instant now) {
  link_ = std::make_unique<Link>(host_);
  const Credentials credentials = settings_.credentials != nullptr ? *settings_.credentials : Credentials{};
  login_ = Login(credentials);
  dialled_at_ = now;
  identified_ = timed_out_ = failed_ = false;
  read_by_ = now + settings_.read_ns;
  link_->open(address_, now + settings_.dial_ns);
  link_->send("  V2" + identify_command(fmt::format(
                           R"({{"client_id":"{0}","hostname":"{0}","user_agent":"go-nsq/1.1.0","short_id":"{0}","long_id":"{0}",)"
                           R"("tls_v1":{2},"deflate":false,"deflate_level":6,"snappy":false,"feature_negotiation":true,)"
                           R"("heartbeat_interval":{1},"sample_rate":0,"output_buffer_size":16384,"output_buffer_timeout":250,)"
                           R"("msg_timeout":0}})",
                           settings_.client_id, settings_.heartbeat_ms, credentials.tls)));
}

void GoProducer::read(Instant now) {
  if (!login_.run(*link_, now)) return;
  if (!std::exchange(identified_, true)) {
    ++connections_;
    read_by_ = now + settings_.read_ns;
  }
  bool broken = false;
  while (const auto frame = take_frame(link_->inbox, now, broken)) {
    read_by_ = now + settings_.read_ns;
    if (frame->type == 0 && frame->payload == "_heartbeat_") {
      link_->send("NOP\n");
    } else if (!sent_.empty()) {
      RQ_CHECK(frame->type == 1 || frame->payload == "OK");
      const bool ok = frame->type == 0;
      results_.push_back(
          {sent_.front().id, ok ? Failure::none : Failure::error_frame, ok ? "" : frame->payload, sent_.front().at});
      sent_.pop_front();
    } else {
      check_failed(__FILE__, __LINE__, unasked_failure(*frame).c_str());  // go-nsq panics here.
    }
  }
  RQ_CHECK(!broken);
}

void GoProducer::write(Instant now) {
  if (link_->unsent() > 0) return;
  write_by_ = Instant::never();
  if (!identified_ || link_->ended() || unsent_.empty()) return;
  link_->send(unsent_.front().command);
  sent_.push_back({unsent_.front().id, now});
  unsent_.pop_front();
  write_by_ = now + settings_.write_ns;
}

void GoProducer::fail_all(Instant now) {
  failed_ = true;
  read_by_ = write_by_ = Instant::never();
  closed_idle_ = identified_ && sent_.empty();
  for (const Sent& sent : std::exchange(sent_, {}))
    results_.push_back({sent.id, timed_out_ ? Failure::timed_out : Failure::closed, "not connected", sent.at});
  const char* error = identified_          ? "not connected"
                      : link_->connected() ? "failed to IDENTIFY - EOF"
                                           : "dial tcp: connection refused";
  for (const Unsent& unsent : std::exchange(unsent_, {}))
    results_.push_back({unsent.id, Failure::unsent, error, identified_ ? now : dialled_at_});
  login_ = {};
}

}  // namespace rq::sim::cluster
