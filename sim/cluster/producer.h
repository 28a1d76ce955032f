// Producers that know the proxies alone, one publish at a time: over NSQ, where a publish without an answer is sent again, as
// users of go-nsq do it who can afford duplicates and no loss; and over HTTP, where it is sent again only when nothing was
// stored.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "sim/cluster/stage.h"
#include "sim/kit/link.h"

namespace rq::sim::cluster {

// A client process that produces messages.
struct Workload : io::Shard {
  virtual ~Workload() = default;
  virtual bool idle() const = 0;  // no publish is under way
};

class Publisher : public Workload {
 public:
  Publisher(Stage& stage, io::Host& host, std::uint32_t number, std::uint16_t port);

  void expire(Now now) override;
  void settle(Now now) override;
  Instant next_deadline() const override;
  bool idle() const override { return !outstanding_ && body_.empty(); }

  struct Tally {
    std::int64_t stored = 0, failed = 0;
    std::vector<std::int64_t> waits_ns;  // between two stored publishes, if more than kBlockedNs
  };
  static constexpr std::int64_t kBlockedNs = 3 * kSecond;
  Tally tally;

 protected:
  static constexpr std::uint16_t kHttpsPort = 4152;
  bool uses_https() const { return port_ == kHttpsPort; }

  enum class Fate : std::uint8_t { unknown, stored, not_stored, in_doubt };
  virtual void send(const std::string& topic, const std::string& body) = 0;
  virtual void greet() {}
  // What became of the outstanding publish, by what came so far; `closed`: nothing more comes.
  virtual Fate judge(bool closed, Now now) = 0;
  virtual bool again(Fate fate) const = 0;
  virtual bool keeps_connection() const = 0;
  bool outstanding() const { return outstanding_; }

  std::unique_ptr<Link> link_;
  Login login_;
  Random random_;
  Stage& stage_;
  std::string error_;  // of the outstanding publish

 private:
  bool more() const;
  void settle_fate(Fate fate, Now now);

  io::Host& host_;
  const std::uint32_t number_;
  const std::uint16_t port_;
  std::uint32_t published_ = 0;
  std::string topic_, body_;  // to be sent, or outstanding
  bool outstanding_ = false, greeted_ = false;
  std::uint64_t proxy_ = 0;
  Instant sent_at_{}, stored_at_{}, next_at_{}, give_up_at_ = Instant::never();
};

class NsqPublisher final : public Publisher {
 public:
  enum class Style : std::uint8_t { lasting, brief, tunnelled };  // brief: a connection for each publish
  NsqPublisher(Stage& stage, io::Host& host, std::uint32_t number, Style style = Style::lasting)
      : Publisher(stage, host, number, 4150), style_(style) {}

 private:
  void greet() override;
  void send(const std::string& topic, const std::string& body) override;
  Fate judge(bool closed, Now now) override;
  bool again(Fate) const override { return true; }
  bool keeps_connection() const override { return style_ != Style::brief; }

  const Style style_;
  bool identifying_ = false;
};

class HttpPublisher final : public Publisher {
 public:
  HttpPublisher(Stage& stage, io::Host& host, std::uint32_t number)
      : Publisher(stage, host, number, stage.plan.uses_https(number) ? kHttpsPort : 4151) {}

 private:
  void send(const std::string& topic, const std::string& body) override;
  Fate judge(bool closed, Now now) override;
  bool again(Fate fate) const override { return fate == Fate::not_stored; }
  bool keeps_connection() const override { return false; }
};

}  // namespace rq::sim::cluster
