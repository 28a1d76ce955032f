// What names messages by their ids: the list in a query, the input of `--id -`, and the response to a cancel. Also the text that
// a consumer adds to a REQ.
#include <algorithm>
#include <cstdlib>
#include <string>

#include "core/ctl/common/id_list.h"
#include "core/nsq/last_error.h"
#include "core/wire/cancellation.h"
#include "core/wire/message_ids.h"

using namespace rq;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  if (const auto ids = wire::parse_ids(input);
      ids && (ids->size() > wire::kIdsMax || wire::parse_ids(wire::ids_text(*ids)) != ids))
    std::abort();

  ctl::IdList whole("input"), in_pieces("input");
  whole.add(input);
  for (const char& c : input) in_pieces.add({&c, 1});
  if (std::move(whole).finish() != std::move(in_pieces).finish()) std::abort();

  if (const auto answer = wire::read_cancellation(input)) {
    const std::string text = wire::cancellation_json(*answer);
    const auto again = wire::read_cancellation(text);
    if (!again || wire::cancellation_json(*again) != text) std::abort();
  }

  const std::string error = nsq::last_error_text(input);
  const auto is_control = [](unsigned char c) { return c < 0x20 || c == 0x7f; };
  if (error.size() > nsq::kLastErrorBytesMax || std::ranges::any_of(error, is_control) || nsq::last_error_text(error) != error)
    std::abort();
  return 0;
}
