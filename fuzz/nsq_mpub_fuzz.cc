// Bodies of MPUB: however they are cut, the scanner says the same, and what it accepts splits into messages that fill the body.
// The first byte chooses the pieces, the second the largest message. Each body is announced with sizes around the tolerated ones.
#include <algorithm>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "core/base/check.h"
#include "core/broker/http/http_publish.h"
#include "core/nsq/mpub.h"

namespace {

using namespace rq;

nsq::MpubScanner scanned(ConstBuf body, std::uint32_t announced, const nsq::MpubLimits& limits, std::size_t piece) {
  nsq::MpubScanner scanner(announced, limits);
  while (!body.empty() && !scanner.done()) {
    const std::uint32_t before = scanner.bytes_min();
    body = body.subspan(scanner.scan(body.first(std::min(piece, body.size()))));
    if (scanner.failed()) break;
    RQ_CHECK(before <= scanner.bytes_min() && scanner.bytes_min() <= scanner.bytes_max());
    RQ_CHECK(scanner.done() ? scanner.taken() == scanner.bytes_min() : scanner.taken() < scanner.bytes_min());
  }
  return scanner;
}

// The parser of /mpub, which has no announced size, says which messages the body holds.
void check(const Slice& body, std::uint32_t announced, const nsq::MpubLimits& limits, std::size_t piece) {
  const nsq::MpubScanner whole = scanned(body.bytes(), announced, limits, body.size());
  const nsq::MpubScanner cut = scanned(body.bytes(), announced, limits, piece);
  RQ_CHECK(whole.done() == cut.done() && whole.taken() == cut.taken() && whole.error() == cut.error());
  RQ_CHECK(whole.error().starts_with("E_BAD_BODY MPUB ") || whole.error().starts_with("E_BAD_MESSAGE MPUB "));

  const broker::PublishParse parsed = broker::parse_mpub("topic=t&binary=true", body, {limits.message_bytes_max, 8'192, 1'000});
  const std::vector<Slice>& wanted = parsed.request.bodies;
  std::size_t payload = 0;
  for (const Slice& message : wanted) payload += message.size();
  const std::size_t bytes = 4 + 4 * wanted.size() + payload;
  RQ_CHECK(whole.done() == (!parsed.refusal && announced >= payload && announced <= bytes));
  if (!whole.done()) return;
  RQ_CHECK(whole.taken() == bytes);
  const auto text = [](const Slice& message) { return text_of(message.bytes()); };
  RQ_CHECK(std::ranges::equal(nsq::mpub_messages(body.sub(4, whole.taken() - 4), whole.count()), wanted, {}, text, text));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size < 3 || size > 8'192) return 0;
  const Slice body = Slice::copy_of(std::as_bytes(std::span(data + 2, size - 2)));
  const std::int64_t fields = body.size() < 4 ? 4 : 4 + 4 * std::int64_t{load32(body.data())};
  for (const std::int64_t short_by : std::vector<std::int64_t>{-1, 0, 4, data[0], fields, fields + 1}) {
    const auto announced = static_cast<std::uint32_t>(std::max<std::int64_t>(1, body.size() - short_by));
    check(body, announced, {nsq::mpub_messages_max(8'192), 1u + data[1] * 16u, 8'192}, 1 + data[0] % 32);
  }
  return 0;
}
