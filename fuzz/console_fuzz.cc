// What Brokers answer to the Console: whatever is read of it becomes a snapshot that is JSON in every form, also beside another
// Broker and after a change.
#include <boost/json/parse.hpp>
#include <cstdint>

#include "core/base/check.h"
#include "core/console/clients.h"
#include "core/console/letter_pages.h"
#include "core/console/snapshot.h"

namespace {

using namespace rq;

void check_json(const std::string& text) {
  boost::system::error_code error;
  boost::json::parse(text, error);
  RQ_CHECK(!error);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const ConstBuf text(reinterpret_cast<const std::byte*>(data), size);
  std::vector<console::StatsAnswer> answers(2);
  answers[0].broker = "a:1";
  answers[0].body = Slice::copy_of(text);
  answers[1].error = "silent";
  check_json(console::clients_json("t", "c", 0, 60, answers).json);

  const admin::Reply reply{.broker = "a:1", .outcome = admin::Outcome::done, .status = 200, .body = Slice::copy_of(text)};
  const std::vector<console::BrokerLetters> letters(2, console::read_letters(reply, {}));
  check_json(console::letters_json({.limit = 3, .errors = true}, letters).json);
  if (const auto query = console::read_letter_query(text_of(text))) RQ_CHECK(query->limit > 0);

  const auto head = console::read_head(text);
  const auto catalog = console::read_catalog(text);
  if (!head || !catalog) return 0;
  const std::string names[] = {"a:1", "b:1"};
  console::Snapshot snapshot(2, "x");
  for (int round = 0; round < 3; ++round) {
    console::Round one{.at = {round * kSecond}, .failure = {}, .site = console::listed_site("q", names), .heard = {}};
    for (const std::string& name : names) one.heard.push_back({name, *head, *catalog, {}});
    one.heard[1].catalog->collected_at_ms += static_cast<std::uint64_t>(round);
    if (round == 2) one.heard[0] = {"a:1", {}, {}, "silent"};
    snapshot.take(std::move(one));
    for (const auto form : {console::Form::whole, console::Form::topics_once, console::Form::without_topics})
      check_json(snapshot.json(form));
  }
  return 0;
}
