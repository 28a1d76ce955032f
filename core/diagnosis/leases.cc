// The findings about a Channel whose workers pull over HTTP. Such workers have leases, and neither RDY nor a msg_timeout.
#include <fmt/format.h>

#include <algorithm>

#include "core/diagnosis/diagnoser.h"
#include "core/diagnosis/expiries.h"
#include "core/diagnosis/http_flow.h"

namespace rq::diagnosis {
namespace {

constexpr std::uint64_t kFinishesPerExpiryMin = 10;

Text expiry_advice() {
  return say(
      "if a job outlasts its lease, ask for a longer `lease` or call /v1/extend while it runs, and if the workers already "
      "extend it, raise the Topic's max_lease_seconds; otherwise look in the workers' log for a crash, or for a finish that is "
      "missing or gets a 410",
      "若任务比租约更久，请申请更长的 `lease`，或在运行期间调用 /v1/extend；若消费者已在延长租约，请提高该 Topic 的 "
      "max_lease_seconds；"
      "否则请在消费者的日志中查找崩溃，以及遗漏或收到 410 的完成请求");
}

Text job_time_text(std::uint64_t ms) { return ms < 1'000 ? say("{} ms", "{} 毫秒", ms) : period((ms + 500) / 1'000); }

Text usual_text(const wire::JobTimes& times) {
  return say("its jobs usually take {}, and at most {}", "其任务通常需要 {}，最长 {}",
             job_time_text(times.usual_ms().value_or(0)), job_time_text(times.longest_ms().value_or(0)));
}

bool many_expire(const wire::MergedChannel& channel) {
  return channel.rates && channel.in_flight > 0 && channel.rates->timed_out > channel.rates->finished / kFinishesPerExpiryMin;
}

}  // namespace

bool Diagnoser::judge_expiries(const Topic& topic, const Channel& channel, const Flow& flow) {
  const auto tell = [&](std::string_view code, const Text& state, std::uint64_t seconds) {
    report(code, topic.name, channel.name, channel.in_flight, say("{}; {}", "{}；{}", state, expiry_advice()),
           {fmt::format("peek {} {} --state in-flight", topic.name, channel.name), {}, seconds});
    return true;
  };
  if (const Flow::Verdict all = all_expire(flow))
    return tell("consumers_hung",
                say("the leases of its HTTP workers keep expiring, so their jobs run again and none is finished",
                    "HTTP 消费者的租约不断过期，任务反复运行，却没有一个完成"),
                all.seconds);
  if (const Flow::Verdict some = some_expire(flow))
    return tell("messages_time_out",
                say("leases of its HTTP workers have expired at least {0} times in {1}, so those jobs run again",
                    "HTTP 消费者的租约在 {1}内至少过期了 {0} 次，这些任务会再次运行", some.count, period(some.seconds)),
                some.seconds);
  if (!flow.http() || !many_expire(channel) || expired_once(flow) || flow.lost_consumer()) return false;
  return tell("messages_time_out",
              say("more than one lease in ten expires, so those jobs run again", "超过十分之一的租约过期，这些任务会再次运行"),
              0);
}

// Without finished jobs to compare with, a long one matters only if others wait.
bool Diagnoser::judge_hung_jobs(const Topic& topic, const Channel& channel, const Flow& flow, bool has_backlog) {
  const Leases leases(flow);
  const std::uint64_t declared = topic.declared ? topic.declared->max_lease_seconds.value_or(0) : 0;
  if (leases.pace != wire::Pace::hung || leases.held_seconds < declared || !(has_backlog || leases.times.known())) return false;
  report("consumers_hung", topic.name, channel.name, channel.in_flight,
         say("an HTTP worker has held a lease for {}, while {}; its log should show whether the handler hangs; if jobs may take "
             "that long, raise --grace or the Topic's max_lease_seconds",
             "有 HTTP 消费者持有租约已达 {}，而{}；请查看其日志，确认处理程序是否卡住；"
             "若任务本就可能需要这么久，请提高 --grace 或该 Topic 的 max_lease_seconds",
             period(leases.held_seconds),
             leases.times.known() ? usual_text(leases.times) : say("no job was finished", "没有任何任务完成")),
         {fmt::format("clients {} {}", topic.name, channel.name), {}, leases.held_seconds});
  return true;
}

std::optional<Text> Diagnoser::lease_trouble_text(const Flow& flow) {
  const Leases leases(flow);
  if (leases.silent_jobs > 0)
    return say(
        "the HTTP workers of {} have stopped renewing the leases, so they have died or are cut off; those jobs run again "
        "when the leases expire",
        "持有 {}的 HTTP 消费者已停止续租，它们已退出或连接中断；租约到期后这些任务会再次运行",
        counted(leases.silent_jobs, "job", "个任务"));
  if (leases.pace != wire::Pace::slow) return std::nullopt;
  return say("an HTTP worker has held a job for {}, while {}; `clients` calls it slow, and its log should say why",
             "有 HTTP 消费者持有任务已达 {}，而{}；`clients` 将其标为 `slow`，请查看其日志", period(leases.held_seconds),
             usual_text(leases.times));
}

Text Diagnoser::busy_workers_text(const Flow& flow) {
  const Leases leases(flow);
  if (leases.are_first())
    return say("its HTTP workers are busy, and have finished no job for {}; if jobs take that long, it needs more workers",
               "HTTP 消费者都在忙，已有 {}没有完成任务；若任务本就需要这么久，则需要更多消费者", period(leases.held_seconds));
  const Text advice = say("its consumers are slower than its producers; add consumers", "消费者比生产者慢");
  return leases.times.known() ? say("{} ({})", "{}（{}）", advice, usual_text(leases.times)) : advice;
}

// A Broker lists the workers for a while after their last request, so they may have stopped.
Text Diagnoser::idle_workers_text(const Topic& topic, const Channel& channel) const {
  if (refuses_subscription(topic.name, channel.name))
    return say("its HTTP workers hold no job, because their receives are refused; see clients_refused",
               "HTTP 消费者没有持有任何任务，因为其接收请求被拒绝；请查看 clients_refused");
  return say(
      "its HTTP workers hold no job; check that they are running, and look in their log for receives that the proxy or a "
      "Broker refuses",
      "HTTP 消费者没有持有任何任务；请确认它们正在运行，并在其日志中查找被代理或 Broker 拒绝的接收请求");
}

}  // namespace rq::diagnosis
