#include "sim/operator/tap.h"

#include "core/base/check.h"
#include "core/base/text.h"

namespace rq::sim::ops {

namespace {

std::string_view rest_of_line(std::string_view head, std::string_view beginning) {
  const std::size_t at = head.find(beginning);
  if (at == head.npos) return {};
  head.remove_prefix(at + beginning.size());
  return head.substr(0, head.find('\r'));
}

}  // namespace

// A client offers a request as a whole, and later what was not taken of it: that begins with no method.
void Tap::write_some(io::Op& op, io::StreamId stream, std::span<const ConstBuf> pieces) {
  std::string all;
  for (const ConstBuf& piece : pieces) all += text_of(piece);
  const std::string_view text = all;
  for (const std::string_view method : {"GET", "POST", "PUT", "PATCH", "DELETE"}) {
    if (!text.starts_with(method) || !text.substr(method.size()).starts_with(" /")) continue;
    const std::size_t end = text.find("\r\n\r\n");
    RQ_CHECK(end != text.npos);
    const std::string_view head = text.substr(0, end).substr(method.size() + 1), body = text.substr(end + 4);
    RQ_CHECK(body.size() == parse_decimal(rest_of_line(head, "\nContent-Length: ")).value_or(0));
    on_request_({method, head.substr(0, head.find(' ')), rest_of_line(head, "\nAuthorization: Bearer "), body,
                 rest_of_line(head, "\nHost: ")});
  }
  net_.write_some(op, stream, pieces);
}

}  // namespace rq::sim::ops
