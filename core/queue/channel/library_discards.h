// Tells which FINs of one NSQ connection may be discards, so that their messages can become dead letters instead. Pure.
//
// By default, several libraries finish a message from its sixth delivery on without calling the handler, and on the wire that
// looks like a success. Only a handler requeues or touches a message, so a late REQ or TOUCH shows that the limit has been
// raised.
//
//  I1 A late FIN of such a library counts as a discard until its own connection has shown that. Another worker with the same user
//     agent may have other settings.
//  I2 A connection shows nothing while it owes a response for a delivery that was taken back. A response names only its message,
//     so the REQ of a slow fifth attempt can arrive during the sixth.
#pragma once

#include <cstdint>
#include <string_view>

namespace rq::queue {

class LibraryDiscards {
 public:
  static constexpr std::uint16_t kHandledAttempts = 5;  // the default of all these libraries
  static constexpr std::string_view kError =
      "finished after 5 attempts, when NSQ libraries discard a message by default, although it may have succeeded. To avoid "
      "this, set MaxAttempts or max_tries to 0, and then give the client a user agent of its own";

  LibraryDiscards() = default;  // Every FIN is believed.
  explicit LibraryDiscards(std::string_view user_agent);

  bool may_discard() const { return may_discard_; }
  bool is_discard(std::uint16_t attempts) const { return may_discard_ && attempts > kHandledAttempts; }  // for a FIN
  void note_handled(std::uint16_t attempts);                                                             // for a REQ or a TOUCH
  void note_taken_back() { ++owed_; }
  void note_refused_response() { owed_ -= owed_ > 0 ? 1 : 0; }  // a FIN or REQ of a message that it no longer holds

 private:
  bool may_discard_ = false;
  std::uint64_t owed_ = 0;
};

}  // namespace rq::queue
