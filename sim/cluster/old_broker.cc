#include "sim/cluster/old_broker.h"

#include "core/base/text.h"

namespace rq::sim::cluster {

namespace {

std::string garbled(std::string request) {
  const auto garble = [&request](std::string_view name) {
    if (const std::size_t at = request.find(name); at != std::string::npos) request[at + 1] = '_';
  };
  for (const std::string_view name : {"X-RustQueue-Max:", "&max=", "&receipts=", "&attempt="}) garble(name);
  if (request.starts_with("POST /v1/extend")) garble("&lease=");
  return request;
}

}  // namespace

// A short write leaves the rest of a request to the next call.
void OldBroker::write_some(io::Op& op, io::StreamId stream, std::span<const ConstBuf> pieces) {
  if (info(stream).address != ip_() + ":4151") return NetFilter::write_some(op, stream, pieces);
  std::string bytes;
  for (const ConstBuf piece : pieces) bytes += text_of(piece);
  Write& write = writes_[stream];
  if (!write.request.ends_with(bytes)) write = {.request = bytes, .garbled = garbled(bytes)};
  write.piece = bytes_of(write.garbled).last(bytes.size());
  NetFilter::write_some(op, stream, std::span(&write.piece, 1));
}

}  // namespace rq::sim::cluster
