// The findings about a Channel whose workers pull over HTTP. Such workers have leases, and neither RDY nor a msg_timeout.
#include <fmt/format.h>

#include <algorithm>

#include "core/diagnosis/diagnoser.h"
#include "core/diagnosis/expiries.h"
#include "core/diagnosis/http_flow.h"

namespace rq::diagnosis {
namespace {

constexpr std::uint64_t kGracesWithHeldLeases = 12;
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

// The caller has found an old backlog.
bool Diagnoser::judge_held_leases(const Topic& topic, const Channel& channel, const Flow& flow) {
  const std::uint64_t seconds = held_seconds(flow);
  const std::uint64_t declared = topic.declared ? topic.declared->max_lease_seconds.value_or(0) : 0;
  if (seconds / kGracesWithHeldLeases < std::max<std::uint64_t>(options_.grace_seconds, 1) || seconds < declared) return false;
  report("consumers_hung", topic.name, channel.name, channel.in_flight,
         say("its HTTP workers have held a lease and finished nothing for {}, with {} behind them; either they hang or have "
             "died, so "
             "read their log and restart them, or their jobs take that long, so raise --grace or the Topic's max_lease_seconds",
             "HTTP 消费者持有租约且 {}没有完成任何任务，其后有 {}；若它们已卡住或退出，请查看其日志并重启它们；"
             "若任务本就需要这么久，请提高 --grace 或该 Topic 的 max_lease_seconds",
             period(seconds), counted(channel.waiting, "waiting message", "条等待的消息")),
         {fmt::format("clients {} {}", topic.name, channel.name), {}, seconds});
  return true;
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
