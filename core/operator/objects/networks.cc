#include "core/operator/objects/networks.h"

#include <fmt/format.h>

#include <charconv>
#include <optional>

#include "core/base/text.h"

namespace rq::op {
namespace {

// Of "10.1" or "2001:db8", as the digits 0 and 1.
std::optional<std::string> bits_of_groups(std::string_view text, bool six) {
  std::string out;
  for (bool more = !text.empty(); more;) {
    const std::string_view group = text.substr(0, text.find(six ? ':' : '.'));
    std::uint16_t value = 0;
    const auto [end, error] = std::from_chars(group.data(), group.data() + group.size(), value, six ? 16 : 10);
    if (error != std::errc() || end != group.data() + group.size() || (!six && value > 255)) return std::nullopt;
    out += fmt::format("{:0{}b}", value, six ? 16 : 8);
    more = group.size() < text.size();
    if (more) text.remove_prefix(group.size() + 1);
  }
  return out;
}

// Every IPv6 group is written, which Kubernetes accepts. A range without host bits keeps its spelling.
void clear_host_bits(kube::Json& range) {
  const std::string prefix = prefix_of(range);
  if (prefix.empty()) return;
  const bool six = prefix.front() == '6';
  const std::size_t width = six ? 128 : 32, group_bits = six ? 16 : 8;
  std::string bits = prefix.substr(1), text;
  bits.resize(width, '0');
  const std::string_view given = kube::text_at(range, {});
  if (prefix_of(kube::Json(fmt::format("{}/{}", given.substr(0, given.find('/')), width))).ends_with(bits)) return;
  for (std::size_t at = 0; at < width; at += group_bits) {
    std::uint16_t value = 0;
    std::from_chars(bits.data() + at, bits.data() + at + group_bits, value, 2);
    text += six ? fmt::format("{:x}:", value) : fmt::format("{}.", value);
  }
  text.back() = '/';
  range = fmt::format("{}{}", text, prefix.size() - 1);
}

}  // namespace

std::string prefix_of(const kube::Json& range) {
  const std::string_view text = kube::text_at(range, {}), address = text.substr(0, text.find('/'));
  if (address == text) return {};
  const bool six = address.find(':') != address.npos;
  const std::size_t width = six ? 128 : 32, gap = address.find("::");
  const auto size = parse_decimal(text.substr(address.size() + 1));
  auto head = bits_of_groups(address.substr(0, gap), six);
  const auto tail = bits_of_groups(gap == address.npos ? "" : address.substr(gap + 2), six);
  if (!size || *size > width || !head || !tail || head->size() + tail->size() > width) return {};
  if (gap != address.npos) head->resize(width - tail->size(), '0');
  return head->size() + tail->size() == width ? (six ? "6" : "4") + (*head + *tail).substr(0, *size) : "";
}

void clear_host_bits(Spec& spec) {
  for (boost::json::array* ranges : {&spec.proxy_service.ranges, &spec.external.ranges})
    for (kube::Json& range : *ranges) clear_host_bits(range);
  for (boost::json::array* peers : {&spec.only_peers, &spec.more_peers}) {
    for (kube::Json& peer : *peers) {
      if (kube::find(peer, {"ipBlock", "cidr"}) == nullptr) continue;
      clear_host_bits(peer.at("ipBlock").at("cidr"));
      if (kube::list_at(peer, {"ipBlock", "except"}).empty()) continue;
      for (kube::Json& range : peer.at("ipBlock").at("except").as_array()) clear_host_bits(range);
    }
  }
}

}  // namespace rq::op
