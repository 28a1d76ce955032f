#include "core/broker/http/peek_json.h"

#include <algorithm>
#include <utility>

#include "core/base/base64.h"
#include "core/base/hex.h"
#include "core/base/json_writer.h"
#include "core/broker/stats/stats_view.h"

namespace rq::broker {
namespace {

using queue::kLetterCauses, queue::kMessageStates;

class PeekText final : public http::Rendering {
 public:
  explicit PeekText(PeekView view) : view_(std::move(view)), holders_(view_.holders) {
    const queue::PeekDone& page = view_.page;
    json_.begin_object().key("node_id").value(view_.node_id).key("topic").value(page.topic).key("channel").value(page.channel);
    json_.key("tail").value(hex16(view_.tail)).key("depth").value(page.depth).key("end").value(page.end);
    json_.key("log_id").value(hex16(page.log_id)).key("bodies").value(view_.bodies).key("next").or_null(page.next);
    if (page.pending > 0) json_.key("pending").value(page.pending);
    if (page.refused) json_.key("refused").value(true);
    if (view_.console) put_for_console();
    json_.key("messages").begin_array();
  }

 private:
  static constexpr std::uint32_t kPieceBytes = 3 * 16'384;  // a multiple of 3 needs no padding

  void put_for_console() {
    const queue::PeekDone& page = view_.page;
    json_.key("start_id").value(hex16(view_.console->start_id)).key("shows_errors").value(view_.console->shows_errors);
    if (page.last_id != 0) json_.key("last_id").value(hex16(page.last_id));
    if (!page.matching) return;
    json_.key("matching").value(*page.matching).key("counted_all").value(page.complete).key("groups").begin_array();
    for (const queue::ErrorGroup& group : page.groups) {
      json_.begin_object().key("id").value(hex16(group.id)).key("error").value(group.error).key("count").value(group.count);
      json_.key("last_timestamp_ns").value(group.last_timestamp_ns).end_object();
    }
    json_.end_array();
  }

  bool step() override {
    if (index_ == view_.page.messages.size()) {
      json_.end_array().end_object();
      return false;
    }
    const queue::PeekedMessage& message = view_.page.messages[index_];
    if (encoded_ == 0) begin_message(message);
    const std::uint32_t piece = std::min(kPieceBytes, message.body.size() - encoded_);
    text_ += to_base64(text_of(message.body.bytes().subspan(encoded_, piece)));
    encoded_ += piece;
    if (encoded_ < message.body.size()) return true;
    if (view_.bodies) text_ += '"';
    json_.end_object();
    encoded_ = 0;
    ++index_;
    return true;
  }

  // Ends inside the string of the body, if there are bodies.
  void begin_message(const queue::PeekedMessage& message) {
    json_.begin_object().key("id").value(hex16(message.id)).key("position").value(message.position);
    json_.key("timestamp_ns").value(message.timestamp_ns);
    json_.key("state").value(view_.whole_log ? "stored" : kMessageStates[static_cast<std::size_t>(message.state)]);
    json_.key("attempts").value(std::uint32_t{message.attempts}).key("size").value(message.size);
    if (message.letter) {
      json_.key("cause").value(kLetterCauses[static_cast<std::size_t>(message.letter->cause)]);
      json_.key("deliveries").value(std::uint32_t{message.letter->deliveries});
    }
    if (message.first_id != 0) json_.key("first_id").value(hex16(message.first_id));
    if (!message.error.empty()) json_.key("error").value(message.error);
    if (!message.key.empty()) json_.key("key").value(message.key);
    if (!message.traceparent.empty()) json_.key("traceparent").value(message.traceparent);
    if (message.due_at_ms) json_.key("due_at_ms").value(*message.due_at_ms);
    if (const ClientRow* holder = holders_.find(message.holder)) {
      json_.key("holder").begin_object().key("client_id").value(holder->client_id).key("hostname").value(holder->hostname);
      json_.key("remote_address").value(holder->remote_address).end_object();
    }
    if (!view_.bodies) return;
    json_.key("truncated").value(message.body.size() < message.size);
    text_ += R"(,"body_base64":")";
  }

  const PeekView view_;
  const ClientIndex holders_;
  JsonWriter json_{text_};
  std::size_t index_ = 0;
  std::uint32_t encoded_ = 0;  // bytes of that message's body
};

}  // namespace

std::unique_ptr<http::Rendering> peek_json(PeekView view) { return std::make_unique<PeekText>(std::move(view)); }

}  // namespace rq::broker
