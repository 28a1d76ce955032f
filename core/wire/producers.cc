#include "core/wire/producers.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "core/base/host_port.h"
#include "core/base/json_reader.h"
#include "core/base/json_writer.h"
#include "core/nsq/identify.h"

namespace rq::wire {
namespace {

class ProducerList final : public JsonTarget {
 public:
  explicit ProducerList(std::vector<Producer>& out) : element_(out) {}
  const char* on_array_begin() override { return nullptr; }
  JsonTarget* element() override { return &element_; }

 private:
  class Element final : public JsonTarget {
   public:
    explicit Element(std::vector<Producer>& out) : out_(out) {}
    const char* on_object_begin() override {
      current_ = {};
      pod_ip_.clear();
      tcp_port_ = http_port_ = 0;
      return nullptr;
    }
    const char* on_key(std::string_view key, JsonTarget*& target) override {
      if (key == "broadcast_address") target = &address_target_;
      if (key == "pod_ip") target = &pod_ip_target_;
      if (key == "tcp_port") target = &tcp_target_;
      if (key == "http_port") target = &http_target_;
      if (key == "node_id") target = &node_target_;
      return nullptr;
    }
    const char* on_object_end() override {
      // DNS may return a restarted Pod's old address for another 30 s, which is longer than a step of a rollout.
      if (is_ipv4(pod_ip_) || is_ipv6(pod_ip_)) current_.address = pod_ip_;
      if (tcp_port_ == 0 || http_port_ == 0 || !is_host_port(join_host_port(current_.address, 1))) return nullptr;
      current_.tcp_port = static_cast<std::uint16_t>(tcp_port_);
      current_.http_port = static_cast<std::uint16_t>(http_port_);
      out_.push_back(std::move(current_));
      return nullptr;
    }

   private:
    std::vector<Producer>& out_;
    Producer current_;
    std::uint64_t tcp_port_ = 0, http_port_ = 0;
    std::string pod_ip_;
    JsonText address_target_{current_.address}, pod_ip_target_{pod_ip_};
    JsonUnsigned tcp_target_{tcp_port_, UINT16_MAX}, http_target_{http_port_, UINT16_MAX}, node_target_{current_.node_id};
  };
  Element element_;
};

}  // namespace

bool precedes(const Producer& a, const Producer& b) {
  return std::tie(a.node_id, a.address, a.tcp_port, a.http_port) < std::tie(b.node_id, b.address, b.tcp_port, b.http_port);
}

std::string open_producer_json(const Producer& producer) {
  std::string out;
  JsonWriter json(out);
  json.begin_object().key("remote_address").value(join_host_port(producer.address, producer.tcp_port));
  json.key("hostname").value(producer.address).key("broadcast_address").value(producer.address);
  json.key("tcp_port").value(std::uint64_t{producer.tcp_port}).key("http_port").value(std::uint64_t{producer.http_port});
  json.key("version").value(nsq::server_version()).key("node_id").value(producer.node_id);
  return out;
}

tl::expected<std::uint64_t, std::string> read_producers_head(ConstBuf json) {
  if (json.size() > kProducersHeadBytesMax) return tl::unexpected<std::string>("longer than 64 KiB");
  std::uint64_t revision = 0;
  JsonUnsigned target(revision);
  JsonObject document;
  document.add("revision", target);
  if (const JsonDefect defect = read_json(json, document)) return tl::unexpected(*defect);
  return revision;
}

tl::expected<Producers, std::string> read_producers(ConstBuf json) {
  if (json.size() > kProducersBytesMax) return tl::unexpected<std::string>("longer than 4 MiB");
  Producers producers;
  JsonUnsigned revision(producers.revision), expected(producers.expected);
  ProducerList list(producers.list);
  JsonObject document;
  document.add("revision", revision);
  document.add("producers", list);
  document.add("expected", expected, JsonObject::Need::optional);
  if (const JsonDefect defect = read_json(json, document)) return tl::unexpected(*defect);
  auto& all = producers.list;
  std::sort(all.begin(), all.end(), precedes);
  all.erase(std::unique(all.begin(), all.end()), all.end());
  return producers;
}

}  // namespace rq::wire
