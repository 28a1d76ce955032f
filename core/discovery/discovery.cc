#include "core/discovery/discovery.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/probe.h"

namespace rq::discovery {

Discovery::Discovery(io::Host& host, Options options)
    : host_(host),
      options_(std::move(options)),
      catalog_(options_.service ? options_.service->domain() : "", !options_.gateways.enabled),
      server_(host, {.connections_max = 8'192}),
      source_(host, options_.brokers, options_.service),
      poller_(host, catalog_, options_.service ? options_.service->domain() : "") {
  if (options_.registry_token_file) {
    tokens_.emplace_back(*options_.registry_token_file);
    for (const std::string& path : options_.fallback_token_files) tokens_.emplace_back(path);
    previous_tokens_.resize(tokens_.size());
  }
  if (options_.external) external_.emplace(host, *options_.external);
  io::bind<&Discovery::on_token_step>(token_step_, this);
}

void Discovery::start(Now now) {
  server_.listen(options_.address);
  if (external_) external_->start();
  next_cycle_ = now.mono;
}

// --- the turn

void Discovery::expire(Now now) {
  server_.expire(now);
  if (external_) external_->expire(now);
  source_.expire(now);
  poller_.expire(now);
  // A Broker whose poll is merely late is judged at the end of its cycle.
  if (now.mono >= next_expiry()) {
    poller_.keep(now);
    catalog_.expire_silent({now.mono.ns - kStaleNs});
  }
  serve(now);
}

void Discovery::settle(Now now) {
  if (!stop_by_ && step_ == Step::waiting && now.mono >= next_cycle_) begin_cycle(now);
  source_.settle(now);
  if (!stop_by_ && step_ == Step::looking && !source_.asking()) {
    log_stale_source();
    if (source_.found()) {
      read_token(now);
    } else {
      end_cycle(now);  // who the Brokers are is not known, so nobody is asked
    }
  }
  poller_.settle(now);
  const bool patient = poller_.reading() && now.mono < polls_began_ + kPatienceNs;
  if (!stop_by_ && step_ == Step::polling && !poller_.asking() && !patient) end_cycle(now);
  set_ready(last_success_ && now.mono - *last_success_ <= kStaleNs);
  serve(now);
  outbox_.settle(now);
  server_.settle(now);
  if (external_) external_->settle(now);
  look_after_end(now);
}

Instant Discovery::next_deadline() const {
  Instant next = std::min({server_.next_deadline(), outbox_.next_deadline(), source_.next_deadline(), poller_.next_deadline()});
  if (external_) next = std::min(next, external_->next_deadline());
  if (stop_by_) return std::min(next, *stop_by_);
  next = std::min(next, next_expiry());
  if (serve_until_) next = std::min(next, *serve_until_);
  if (step_ == Step::waiting) next = std::min(next, next_cycle_);
  if (step_ == Step::polling && !poller_.asking()) next = std::min(next, polls_began_ + kPatienceNs);
  if (source_ready_ && last_success_) next = std::min(next, *last_success_ + kStaleNs + 1);
  return next;
}

Instant Discovery::next_expiry() const {
  const Instant since = catalog_.silent_since();
  return since == Instant::never() ? Instant::never() : since + kStaleNs + 1;
}

// --- the cycle

void Discovery::begin_cycle(Now now) {
  cycle_began_ = now.mono;
  next_cycle_ = std::max(next_cycle_ + kPeriodNs, now.mono);  // a late one leaves out what it missed
  step_ = Step::looking;
  source_.ask(now);
}

void Discovery::read_token(Now now) {
  polls_began_ = now.mono;
  catalog_.retain(source_.endpoints());
  step_ = Step::reading_token;
  reading_ = 0;
  read_next_token();
}

void Discovery::read_next_token() {
  if (reading_ == tokens_.size()) return begin_polls();
  tokens_[reading_].begin();
  RQ_CHECK(!tokens_[reading_].poll({host_.disk, token_step_}));
}

void Discovery::on_token_step(io::Op&) {
  if (!tokens_[reading_].poll({host_.disk, token_step_}) || stop_by_) return;
  ++reading_;
  read_next_token();
}

// Without its token no Broker is asked: each would refuse, and count that.
void Discovery::begin_polls() {
  step_ = Step::polling;
  // On Kubernetes, spec.followOwners decides whether Brokers follow, and under Kodo they never do.
  const bool invites = !options_.service && !options_.gateways.enabled;
  Poller::Round round{.fresh = source_.fresh(), .own_port = invites ? server_.port() : std::uint16_t{0}};
  if (tokens_.empty()) return poller_.begin(source_.endpoints(), std::move(round));
  const io::TokenFile& current = tokens_.front();
  for (std::size_t i = 0; i < tokens_.size(); ++i) previous_tokens_[i].observe(tokens_[i], polls_began_);
  const bool lost = !current.token();
  if (lost != token_lost_) {
    token_lost_ = lost;
    if (lost) {
      host_.log.log(io::Level::warn, "token_unavailable",
                    fmt::format("file=\"{}\" reason=\"{}\"", current.path(), current.defect()));
    } else {
      host_.log.log(io::Level::info, "token_read", fmt::format("file=\"{}\"", current.path()));
    }
  }
  if (lost) return;
  for (const io::TokenFile& file : tokens_)
    if (file.token()) round.tokens.push_back(*file.token());
  for (const io::PreviousTokens& of_file : previous_tokens_)
    for (const io::PreviousTokens::Replaced& previous : of_file.all()) round.tokens.push_back(previous.token);
  poller_.begin(source_.endpoints(), std::move(round));
}

void Discovery::end_cycle(Now now) {
  const bool asked = std::exchange(step_, Step::waiting) == Step::polling && !token_lost_;
  const bool answered = source_.endpoints().empty() || poller_.answered() > 0 || poller_.reading();
  if (asked && answered && (source_ready_ || poller_.asked_all())) last_success_ = polls_began_;
  if (!last_success_) next_cycle_ = std::min(next_cycle_, now.mono + kStartNs);
  poller_.keep(now);
  catalog_.expire({now.mono.ns - kStaleNs});
  const bool was_too_long = owners_.too_long();
  owners_.refresh(catalog_, {source_.endpoints().size(), source_.expected(), !options_.service}, now.mono);
  if (owners_.too_long() && !was_too_long)
    host_.log.log(io::Level::warn, "owners_too_long",
                  fmt::format("topics={} limit_bytes={}", catalog_.topics(), wire::kRegistryBytesMax));
  if (owners_.complete()) poller_.volumes().forget_absent();
  log_duplicates();
  cycles_.add_us(static_cast<std::uint64_t>((now.mono - cycle_began_) / kMicrosecond));
}

void Discovery::log_stale_source() {
  if (std::exchange(told_stale_, source_.stale()) || !source_.stale()) return;
  host_.log.log(io::Level::warn, "source_stale",
                fmt::format(R"(brokers={} reason="no EndpointSlice list; using DNS and the last known addresses")",
                            source_.endpoints().size()));
}

void Discovery::log_duplicates() {
  auto duplicates = catalog_.duplicate_node_ids();
  for (const auto& [node_id, endpoints] : duplicates) {
    if (told_duplicates_[node_id] == endpoints) continue;
    host_.log.log(
        io::Level::warn, "duplicate_node_id",
        fmt::format(R"(node_id={} brokers={} hint="give each Broker its own node.id")", node_id, fmt::join(endpoints, ",")));
  }
  told_duplicates_ = std::move(duplicates);
}

void Discovery::set_ready(bool ready) {
  if (ready == source_ready_) return;
  source_ready_ = ready;
  if (ready) {
    host_.log.log(io::Level::info, "ready", fmt::format("brokers={}", catalog_.count(Catalog::Who::all)));
  } else {
    RQ_SOMETIMES(true, "discovery.source_lost");
    poller_.forget();
    host_.log.log(io::Level::warn, "not_ready", "reason=\"no Broker has answered for 5 s\"");
  }
}

// --- answers

View Discovery::view() const {
  View out{catalog_, options_.gateways,  options_.allowed_origins, server_.port(),  source_ready_, poller_.durations(),
           cycles_,  source_.timeouts(), poller_.failures(),       source_.stale(), stop_asked_};
  out.serves_external = external_.has_value();
  out.external = external_ ? external_->addresses() : nullptr;
  return out;
}

void Discovery::serve(Now now) {
  while (const auto arrived = server_.next()) {
    if (arrived->what != http::Arrived::What::request) continue;
    secrets_.inspect(host_, server_, arrived->id);
    View known = view();
    known.owners = &owners_;
    known.now = now.mono;
    known.endpoints = &source_.endpoints();
    outbox_.give(arrived->id, answer(server_.request(arrived->id), known), now);
  }
  if (external_) external_->serve(view());
}

// --- the end

void Discovery::look_after_end(Now now) {
  if (ended_) return;
  if (const http::Server& server = external_ && !server_.failed() ? external_->server() : server_; server.failed()) {
    ended_ = io::End{1, server.failure()};
    return;
  }
  if (server_.listening() && !told_) {
    told_ = true;
    host_.log.log(io::Level::info, "serving", fmt::format("port={}", server_.port()));
  }
  if (stop_asked_ && !serve_until_) serve_until_ = now.mono + options_.shutdown_delay_ns;
  if (serve_until_ && now.mono >= *serve_until_ && !stop_by_) {
    stop_by_ = now.mono + kGraceNs;
    source_.stop();
    poller_.stop();
    server_.stop_accepting();
    if (external_) external_->stop();
  }
  if (!stop_by_) return;
  if (now.mono >= *stop_by_) server_.close_all();
  if (external_ && now.mono >= *stop_by_) external_->close_all();
  if (external_ && !external_->at_rest()) return;
  if (server_.connections() == 0 && source_.at_rest() && poller_.at_rest() && !token_step_.in_flight) ended_ = io::End{0, {}};
}

}  // namespace rq::discovery
