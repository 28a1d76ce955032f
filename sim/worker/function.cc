#include "sim/worker/function.h"

#include <fmt/format.h>

#include "io/sim/recorder.h"

namespace rq::sim::worker {
namespace {

std::int64_t number_behind(const std::string& text, std::string_view label) {
  return std::stoll(text.substr(text.find(label) + label.size()));
}

}  // namespace

Function::Function(World& world, const Plan& plan, Record& record)
    : ScriptedServer(world, world.make_disk("function"), "function", "0.0.0.0:80"),
      world_(world),
      plan_(plan),
      record_(record),
      random_(world.random("function")) {
  start();
}

void Function::go_down(std::int64_t ns) {
  if (!process().running()) return;
  while (!open_.empty()) finish(open_.begin()->first, Run::End::broken);
  stop();
  record_.unreachable.push_back({world_.now(), world_.now() + ns});
  world_.at(ns, [this] { start(); });
}

void Function::refuse_all(int status, std::int64_t ns) {
  world_.recorder().fault(fmt::format("the function answers {} to every job for {} s", status, ns / kSecond));
  outage_status_ = status;
  outage_until_ = world_.now() + ns;
}

std::int64_t Function::open_since(Instant at) const {
  return std::ranges::count_if(open_,
                               [&](const auto& each) { return record_.jobs[each.second.job].runs[each.second.run].began <= at; });
}

bool Function::all_places_busy_since(Instant at) const {
  return open_since(at) - open_since(world_.now() + (kSecond - plan_.timeout_ns())) >= plan_.parallel;
}

// ---- the two ways in

void Function::on_bytes(Conversation& conversation, Instant) {
  const std::string& input = conversation.input;
  const std::size_t head_end = input.find("\r\n\r\n");
  if (head_end == std::string::npos || std::ssize(input.substr(head_end + 4)) < number_behind(input, "Content-Length: ")) return;
  if (plan_.headers_ms > 0) check_headers(input);
  begin({std::stoul(input.substr(head_end + 4)), 0, &conversation, 0}, number_behind(input, "X-RustQueue-Attempts: "));
  conversation.input.clear();
}

void Function::check_headers(const std::string& request) {
  const auto has = [&](const std::string& text) { return request.find("\r\n" + text) != std::string::npos; };
  if (!has("Content-Type: text/plain\r")) record_.object("K16: a request has another Content-Type", world_.now());
  for (auto edit = record_.headers.rbegin(); edit != record_.headers.rend(); ++edit) {
    if (edit->second == "none" ? !has("X-Edit") : has("X-Edit: " + edit->second + "\r")) return;
    if (edit->first + 5 * kSecond < world_.now()) break;
  }
  record_.object("K16: a request has outdated headers", world_.now());
}

// As in many frameworks, the client's close cancels the work.
void Function::on_close(Conversation& conversation) {
  const auto found = std::ranges::find_if(open_, [&](const auto& each) { return each.second.conversation == &conversation; });
  if (found != open_.end()) finish(found->first, Run::End::failed);
}

void Function::run_command(const ctl::Terminal::Run& run) {
  begin({std::stoul(run.input), 0, nullptr, run.number}, number_behind(run.environment.at(1), "RUSTQUEUE_ATTEMPTS="));
}

// The command answers SIGTERM with the status 0.
void Function::end_command(std::uint64_t number) {
  const auto found = std::ranges::find_if(open_, [&](const auto& each) { return each.second.command == number; });
  if (found == open_.end()) return;
  finish(found->first, Run::End::failed);
  world_.at(kMillisecond, [this, number] { on_exit({number}); });
}

// ---- a run

void Function::begin(Open open, std::int64_t attempts) {
  // The close of a request that has timed out may arrive after the next request.
  if (all_places_busy_since(world_.now())) record_.object("K5: more runs at once than --parallel allows");
  Job& job = record_.jobs.at(open.job);
  open.run = job.runs.size();
  job.runs.push_back({.began = world_.now(), .attempts = attempts});
  const Fate fate = fate_of(job);
  world_.note(fmt::format("function: job {}, attempt {}, status {}, does {}", open.job, attempts, fate.status,
                          static_cast<int>(fate.does)));
  if (fate.end != Run::End::done && fate.end != Run::End::limited) {
    constexpr const char* kDeeds[] = {"gets an error status", "hangs", "gets an unreadable response", "loses its connection",
                                      "kills the function"};
    world_.recorder().fault(fmt::format("job {} {}", open.job, kDeeds[static_cast<int>(fate.does)]));
  }
  open_.emplace(++serials_, open);
  if (open.conversation != nullptr && streams(fate)) open.conversation->say(head(200));
  if (fate.does != Does::hang) world_.at(fate.after_ns, [this, serial = serials_, fate] { carry_out(serial, fate); });
}

bool Function::admits() {
  const Instant now = world_.now();
  std::erase_if(admitted_until_, [&](Instant until) { return until <= now; });
  if (plan_.capacity > 0 && std::ssize(admitted_until_) >= plan_.capacity) return false;
  if (plan_.rate == 0) return true;
  const std::int64_t period_ns = kSecond / plan_.rate;
  if (bucket_full_at_ - now > (plan_.bucket - 1) * period_ns) return false;
  bucket_full_at_ = std::max(bucket_full_at_, now) + period_ns;
  return true;
}

Function::Fate Function::fate_of(const Job& job) {
  using End = Run::End;
  const std::int64_t work_ns = plan_.job_ns() / 100 * static_cast<std::int64_t>(random_.between(90, 110));
  const std::int64_t refusal_ns = plan_.slow_refusals > 0 ? work_ns : kMillisecond;
  const Bad bad = job.bad ? plan_.bad_kind() : Bad::none;
  if (world_.now() < record_.healed) {
    if (world_.now() < outage_until_) return {End::limited, kMillisecond, outage_status_};
    if (!admits()) return {End::limited, kMillisecond, 429};
    admitted_until_.push_back(world_.now() + (job.bad ? refusal_ns : work_ns));
  } else if (bad != Bad::rejects) {
    return {End::done, std::min(work_ns, 20 * kMillisecond)};
  }
  if (bad == Bad::rejects) return {End::rejected, refusal_ns, Plan::kRejected};
  if (bad == Bad::status_500 || (job.bad && plan_.command > 0)) return {End::failed, refusal_ns, 500};
  if (bad == Bad::drops || bad == Bad::dies) return {End::refused, refusal_ns, 200, bad == Bad::dies ? Does::die : Does::drop};
  if (job.bad) return {End::refused, refusal_ns, bad == Bad::status_429 ? 429 : bad == Bad::status_502 ? 502 : 503};
  if (!random_.chance(static_cast<std::uint32_t>(plan_.flaky))) return {End::done, work_ns};
  const Fate failures[] = {
      {End::failed, work_ns, 500}, {End::failed, 0, 200, Does::hang}, {End::failed, work_ns, 200, Does::garble}};
  return failures[random_.below(std::size(failures))];
}

std::string Function::head(int status) const {
  const bool asks_to_wait = plan_.retry_after_s > 0 && status > Plan::kRejected;
  return fmt::format("HTTP/1.1 {} X\r\nX-Debug: {}\r\n{}Transfer-Encoding: chunked\r\n\r\n4\r\nstep\r\n", status,
                     std::string(static_cast<std::size_t>(plan_.head_bytes), 'x'),
                     asks_to_wait ? fmt::format("Retry-After: {}\r\n", plan_.retry_after_s) : "");
}

void Function::carry_out(std::uint64_t serial, const Fate& fate) {
  if (!open_.contains(serial)) return;
  const Open open = finish(serial, fate.end);
  if (open.conversation == nullptr) {
    const int status = fate.end == Run::End::done ? 0 : fate.end == Run::End::rejected ? Plan::kRejectedExit : 1;
    return on_exit({.number = open.command, .failure = status == 0 ? "" : "it has failed", .status = status});
  }
  if (fate.does == Does::die) return go_down(400 * kMillisecond);
  if (fate.does == Does::drop) open.conversation->close();
  if (fate.does == Does::garble) open.conversation->say("no HTTP\r\n\r\n");
  if (fate.does == Does::answer) open.conversation->say((streams(fate) ? "" : head(fate.status)) + "0\r\n\r\n");
  process().poke();
}

Function::Open Function::finish(std::uint64_t serial, Run::End end) {
  const Open open = open_.extract(serial).mapped();
  Run& run = record_.jobs[open.job].runs[open.run];
  run.ended = world_.now();
  run.end = end;
  return open;
}

}  // namespace rq::sim::worker
