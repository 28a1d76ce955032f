#include "core/console/console.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/json_writer.h"

namespace rq::console {
namespace {

std::size_t samples_of(const Options& options) {
  return static_cast<std::size_t>(std::max<std::int64_t>(1, options.history_ns / options.period_ns));
}

manage::Options manager_options(const Options& options) {
  return {.kube = options.queue->config,
          .queue = options.name,
          .discovery = options.management->discovery,
          .tombstone_ns = options.management->tombstone_ns,
          .stale_ns = 3 * options.period_ns + 2 * kSecond};
}

}  // namespace

Console::Console(io::Host& host, Options options)
    : host_(host),
      options_(std::move(options)),
      server_(host, {.connections_max = 512, .body_ns = kBodyNs}),
      sender_(server_),
      source_(host, options_.name, options_.brokers, options_.queue),
      poller_(host, options_.refresh_ns),
      pages_(host, samples_of(options_), fmt::format("{:x}", host.random.next()), options_.grace_seconds),
      files_(host, options_.folder),
      inquiries_(host, options_.grace_seconds) {
  if (options_.token_file) token_.emplace(*options_.token_file);
  const std::optional<ManagementOptions>& wanted = options_.management;
  const bool manages = wanted && wanted->topics && options_.queue, has_letters = wanted && wanted->dead_letters;
  if (manages || has_letters)
    guard_.emplace(*wanted, Guard::Place{options_.queue ? options_.queue->config.name_space : "", options_.name});
  if (manages) management_.emplace(host, *guard_, manager_options(options_));
  if (has_letters) letters_.emplace(host, *guard_, wanted->seed);
  io::bind<&Console::on_token_step>(token_step_, this);
}

void Console::start(Now now) {
  server_.listen(options_.address);
  next_round_ = now.mono;
  files_.ask(kPageCheck, "/");
  if (management_) management_->manager().start(now);
  if (options_.management_wanted && !management_)
    host_.log.log(io::Level::warn, "management_unavailable",
                  "reason=\"changes stand in objects of Kubernetes, and this Console has a list of Brokers\"");
}

// --- the turn

void Console::expire(Now now) {
  server_.expire(now);
  source_.expire(now);
  poller_.expire(now);
  inquiries_.expire(now);
  if (management_) management_->manager().expire(now);
  if (letters_) letters_->expire(now);
  serve(now);
}

void Console::settle(Now now) {
  source_.settle(now);
  poller_.settle(now);
  pages_.settle();
  if (!stop_by_) go_on(now);
  serve(now);
  if (management_) management_->manager().settle(now);
  if (letters_) letters_->settle(broker_access(), now);
  files_.settle();
  inquiries_.settle(now);
  answer_snapshots();
  pages_.settle();  // begins with what they wait for
  answer_files();
  answer_inquiries();
  answer_changes();
  server_.settle(now);
  look_after_end(now);
}

Instant Console::next_deadline() const {
  Instant next =
      std::min({server_.next_deadline(), source_.next_deadline(), poller_.next_deadline(), inquiries_.next_deadline()});
  if (management_) next = std::min(next, management_->manager().next_deadline());
  if (letters_) next = std::min(next, letters_->next_deadline());
  if (stop_by_) return std::min(next, *stop_by_);
  return step_ == Step::waiting ? std::min(next, round_due()) : next;
}

// --- the round

void Console::go_on(Now now) {
  if (step_ == Step::waiting) next_round_ = round_due();
  if (step_ == Step::waiting && now.mono >= next_round_) begin_round(now);
  if (step_ == Step::looking && !source_.asking()) {
    if (source_.failure().empty()) {
      read_token(now);
    } else {
      draw(now, source_.failure());
    }
  }
  if (step_ == Step::token_read) begin_polls(now);
  if (step_ == Step::polling && !polling()) draw(now, {});
  if (step_ == Step::drawing && !pages_.taking()) end_round(now);
}

Instant Console::round_due() const {
  const bool hurries = management_ && management_->manager().hurries();
  return hurries ? std::min(next_round_, round_began_ + kHurryNs) : next_round_;
}

bool Console::polling() const { return poller_.asking() || (management_ && management_->manager().probing()); }

void Console::begin_round(Now now) {
  round_began_ = now.mono;
  next_round_ = std::max(next_round_ + options_.period_ns, now.mono);  // a late one leaves out what it missed
  step_ = Step::looking;
  source_.ask(now);
  source_.settle(now);
}

void Console::read_token(Now now) {
  if (!token_) return begin_polls(now);
  step_ = Step::reading_token;
  token_->begin();
  RQ_CHECK(!token_->poll({host_.disk, token_step_}));
}

void Console::on_token_step(io::Op&) {
  if (token_->poll({host_.disk, token_step_})) step_ = Step::token_read;
}

// Without its token no Broker is asked: each would refuse, and count that.
void Console::begin_polls(Now now) {
  if (token_ && !token_->token()) return draw(now, fmt::format("the token file {} {}", token_->path(), token_->defect()));
  step_ = Step::polling;
  const manage::Fences* fences = nullptr;
  if (management_) {
    management_->manager().begin_round();
    if (!source_.has_predecessor()) fences = management_->manager().fences();
  }
  fences_ = fences == nullptr ? 0 : fences->serial;
  if (management_ && management_->manager().needs_fresh_round()) poller_.expire_catalogs();
  for (const std::string& name : pages_.outdated()) poller_.hasten_catalog(name, now);
  poller_.begin(source_.site().places, token_ ? *token_->token() : std::string(), fences, now);
}

void Console::draw(Now now, std::string failure) {
  step_ = Step::drawing;
  failed_ = !failure.empty();
  if (trouble_ != failure) {
    std::string fields = "reason=";
    put_json_string(fields, failure);
    if (failed_) {
      host_.log.log(io::Level::warn, "round_failed", fields);
    } else {
      host_.log.log(io::Level::info, "round_succeeded", "");
    }
    trouble_ = failure;
  }
  Round round;
  round.at = now.wall;
  if (!failed_) {
    round.site = source_.site();
    round.heard = poller_.take();
    if (management_) {
      manage::Manager& manager = management_->manager();
      round.managed = Managed{manager.take_listed(), manager.fresh(), manager.registry_trouble(), fences_, round_began_};
    }
  }
  round.failure = std::move(failure);
  pages_.take(std::move(round));
  pages_.settle();
}

void Console::end_round(Now now) {
  step_ = Step::waiting;
  if (failed_) {
    ++failures_;
  } else {
    last_success_ = now.mono;
  }
  if (auto seen = pages_.take_seen(); seen && management_ && !source_.has_predecessor()) {
    manage::Manager& manager = management_->manager();
    manager.take(std::move(*seen), source_.site().uid, token_ ? *token_->token() : std::string(), now);
  }
  rounds_.add_us(static_cast<std::uint64_t>((now.mono - round_began_) / kMicrosecond));
}

bool Console::fresh(Now now) const {
  return last_success_ && now.mono - *last_success_ <= std::max(3 * options_.period_ns, kStaleNsMin);
}

// --- the end

void Console::look_after_end(Now now) {
  if (ended_) return;
  if (server_.failed()) {
    ended_ = io::End{1, server_.failure()};
    return;
  }
  if (server_.listening() && !told_) {
    told_ = true;
    host_.log.log(io::Level::info, "serving", fmt::format("port={}", server_.port()));
  }
  if (stop_asked_ && !stop_by_) {
    stop_by_ = now.mono + kGraceNs;
    source_.stop();
    poller_.stop();
    server_.stop_accepting();
  }
  if (!stop_by_) return;
  if (!inquiries_.asking()) inquiries_.stop();
  if (management_ && waiting_.empty()) management_->manager().stop();
  if (letters_) letters_->stop();
  if (now.mono >= *stop_by_) server_.close_all();
  if (server_.connections() == 0 && source_.at_rest() && poller_.at_rest() && pages_.at_rest() && files_.at_rest() &&
      inquiries_.at_rest() && (!management_ || management_->manager().at_rest()) && (!letters_ || letters_->at_rest()) &&
      !token_step_.in_flight)
    ended_ = io::End{0, {}};
}

}  // namespace rq::console
