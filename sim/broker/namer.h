// An application that names its jobs. It sends the same few IDs as the others of its kind, alone and in batches, moves and
// cancels reminders, and repeats a request that got no response, as the libraries do. Names judges what it is told.
#pragma once

#include <string>
#include <vector>

#include "sim/broker/names.h"
#include "sim/kit/http_text.h"

namespace rq::sim {

class Namer final : public Actor {
 public:
  Namer(Stage& stage, io::Host& host, std::string address, Names* names)
      : Actor(stage, host, std::move(address)), names_(*names) {}
  bool idle() const { return request_.empty(); }

 private:
  void on_connected(Now now) override;
  void on_bytes(Now now) override;
  void on_frame(Frame&, Now) override {}
  void on_closed(Now now) override;
  void on_time(Now now) override;
  Instant next_time() const override { return !idle() || stage_.calm ? Instant::never() : next_; }
  bool wants_connection() const override { return !idle(); }
  std::int64_t silence_ns() const override { return 20 * kSecond; }

  void choose_batch();
  void choose_move();
  void add_draft(std::string unique_id, bool replaces);
  void write_publish();
  bool may_repeat(Now now) const;
  void give_up();
  void on_reply(const HttpReply& reply, Now now);
  void on_published(const HttpReply& reply);
  void on_cancelled(const HttpReply& reply);

  Names& names_;
  std::string topic_, request_;  // of the request under way
  std::int64_t defer_ms_ = 0;
  std::vector<Names::Draft> drafts_;
  std::vector<Names::JobRef> jobs_;  // once it has been sent
  Names::Name cancelled_;            // if it has no drafts
  bool sent_ = false, repeated_ = false, has_request_id_ = false;
  Instant first_sent_{}, next_{};
};

}  // namespace rq::sim
