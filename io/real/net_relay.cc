// Streams whose bytes go from one to the other without a machine.
#include <algorithm>
#include <csignal>
#include <utility>

#include "core/base/check.h"
#include "io/real/net.h"

namespace rq::real {

void RealNet::relay(io::Op& op, io::StreamId from, io::StreamId to) {
  RQ_CHECK(!threaded());  // both streams are on the loop
  io::submit(op);
  Slot *source = find_stream(from), *target = find_stream(to);
  if (source == nullptr || target == nullptr) return stale(op, "relay");
  RQ_CHECK(source->out == nullptr && source->read == nullptr && target->in == nullptr && target->write == nullptr);
  if (scratch_ == nullptr) {
    scratch_ = std::make_unique<Relay::Piece>();
    std::signal(SIGPIPE, SIG_IGN);  // splice() has no flag against it
  }
  source->out = std::make_unique<Relaying>(op, *source, *target);
  target->in = source->out.get();
  go_on(*source->out);
}

void RealNet::look_at_relays(Slot& slot) {
  if (slot.out != nullptr) go_on(*slot.out);
  if (slot.in != nullptr) go_on(*slot.in);
}

void RealNet::go_on(Relaying& relaying) {
  if (relaying.busy) return;  // its turn comes
  const Relay::State state = relaying.relay.move(*scratch_);
  relaying.op.value = relaying.relay.moved();  // its owner may watch the progress
  switch (state) {
    case Relay::State::waiting:
      return;
    case Relay::State::busy:
      relaying.busy = true;
      busy_relays_.push_back(&relaying);
      return;
    case Relay::State::ended:
      return end_relay(relaying, relaying.relay.error());
  }
}

void RealNet::collect_relays() {
  for (Relaying* relaying : std::exchange(busy_relays_, {})) {
    relaying->busy = false;
    go_on(*relaying);
  }
}

void RealNet::end_relay(Relaying& relaying, io::Error error) {
  if (relaying.busy) std::erase(busy_relays_, &relaying);
  turn_.complete(relaying.op, error, relaying.relay.moved());
  relaying.to.in = nullptr;
  relaying.from.out.reset();  // `relaying` is gone
}

}  // namespace rq::real
