// Tells which FINs of go-nsq and pynsq may be discards, so that their messages can become dead letters instead. Pure.
//
// By default, these libraries finish a message from its sixth delivery on without calling the handler, and on the wire that looks
// like a success. Only a handler requeues or touches a message, so a late REQ or TOUCH shows that the limit has been raised.
//
//  I1 A late FIN of such a library counts as a discard until its user agent has shown that in this Channel.
//  I2 A connection shows nothing while it owes a response for a delivery that was taken back. A response names only its message,
//     so the REQ of a slow fifth attempt can arrive during the sixth.
//  I3 At most kAgentsMax user agents are remembered. Forgetting one can cost a spare dead letter, but never a message.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace rq::queue {

class LibraryDiscards {
 public:
  static constexpr std::uint16_t kHandledAttempts = 5;  // the default of both libraries
  static constexpr std::size_t kAgentsMax = 16;
  static constexpr std::string_view kError =
      "finished after 5 attempts, when go-nsq and pynsq discard a message by default, although it may have succeeded. To avoid "
      "this, set MaxAttempts or max_tries to 0, and then give the client a user agent of its own";

  // One connection.
  class Client {
   public:
    Client() = default;
    explicit Client(std::string_view user_agent);

    bool may_discard() const { return agent_.has_value(); }
    void note_taken_back() { ++owed_; }
    void note_refused_response() { owed_ -= owed_ > 0 ? 1 : 0; }  // a FIN or REQ of a message that it no longer holds

   private:
    friend LibraryDiscards;
    std::optional<std::uint32_t> agent_;  // a checksum of the user agent, if that names one of the libraries
    std::uint64_t owed_ = 0;
  };

  bool is_discard(const Client& client, std::uint16_t attempts) const;  // for a FIN
  void note_handled(const Client& client, std::uint16_t attempts);      // for a REQ or a TOUCH

 private:
  std::vector<std::uint32_t> handling_;  // the user agents of I1; the one that has shown it last is at the end
};

}  // namespace rq::queue
