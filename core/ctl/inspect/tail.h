// `tail`: prints the messages of a Topic as they are published, on every Broker, until it is interrupted or has printed enough.
//
// It polls each Broker's log by position. That creates nothing on the Broker, works through the API server, and continues behind
// the last message after an outage. Off Kubernetes, a Broker that withholds bodies is followed through an ephemeral Channel.
//
//  I1 Polling prints each message once, in its Broker's order, and reports those that were deleted before it could read them.
//  I2 A Broker that fails is named once and tried again. One that joins is followed from its first message of the Topic.
//  I3 When a log's id changes, the message before the next position shows whether it is still the same log. In another one, the
//     feed starts over with the messages that are newer than the last one printed.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "core/ctl/common/subscription.h"
#include "core/ctl/common/task.h"

namespace rq::ctl {

class Tail final : public Task {
 public:
  using Task::Task;

  void start(Now now) override { on_brokers(now); }
  void on_brokers(Now now) override;
  void on_answer(Answer answer, Now now) override;
  void settle(Now now) override;
  Instant next_deadline() const override;

 private:
  static constexpr std::int64_t kPollNs = 250 * kMillisecond, kRetryNs = kSecond;

  struct Feed {
    std::optional<std::uint64_t> from{};  // the next position; nothing until the end of the log is known
    std::int64_t since_ns = 0;            // older messages are not printed
    Instant ask_at{};                     // never while a request is in flight
    NsqPort port{};                       // While it has an address, the feed is a subscription.
    bool tried = false, listed = true;
    bool withholds = false;         // The Broker shows no bodies, and is asked for its NSQ port before each subscription.
    bool verifies = false;          // the next request is for the message before `from`
    std::string log_id{}, tail{};   // of the latest page
    std::optional<Message> last{};  // that was read, without its body
    std::unique_ptr<Subscription> subscription{};
    std::string trouble{};  // as it was last reported
  };

  void poll(const std::string& broker, Feed& feed, Now now);
  void take_page(const std::string& broker, Feed& feed, const kube::Json& page, Now now);
  void verify(Feed& feed, const kube::Json& page);
  void start_over(Feed& feed) const;
  void tend_subscription(const std::string& broker, Feed& feed, Now now);
  void note(const std::string& broker, Feed& feed, const std::string& trouble);
  void announce();
  void print(const Message& message);

  std::map<std::string, Feed> feeds_;
  std::int64_t begun_ns_ = 0;
  std::uint64_t printed_ = 0;
  bool announced_ = false, topic_seen_ = false;
};

}  // namespace rq::ctl
