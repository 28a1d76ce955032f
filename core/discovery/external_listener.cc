#include "core/discovery/external_listener.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/host_port.h"
#include "core/base/json_writer.h"

namespace rq::discovery {

ExternalListener::ExternalListener(io::Host& host, ExternalOptions options)
    : host_(host), options_(std::move(options)), server_(host, {.connections_max = 4'096}) {
  io::bind<&ExternalListener::on_file_step>(op_, this);
}

void ExternalListener::log_left_out(const Catalog& catalog) {
  const std::set<std::string> before = std::exchange(left_out_, {});
  for (const wire::Producer* broker : catalog.producers(Catalog::Who::consumers)) {
    if (addresses_->of(*broker)) continue;
    const std::string name = join_host_port(broker->address, broker->tcp_port);
    if (left_out_.insert(name).second && !before.contains(name))
      host_.log.log(io::Level::warn, "external_address_missing",
                    fmt::format("broker={} file={}", json_quoted(name), json_quoted(options_.file)));
  }
}

void ExternalListener::serve(const View& view) {
  if (addresses_ && !std::exchange(compared_, true)) log_left_out(view.catalog);
  while (const auto arrived = server_.next()) {
    if (arrived->what != http::Arrived::What::request) continue;
    secrets_.inspect(host_, server_, arrived->id);
    server_.answer(arrived->id, external_answer(server_.request(arrived->id), view));
  }
}

void ExternalListener::settle(Now now) {
  if (!op_.in_flight && now.mono >= next_reading_) {
    next_reading_ = now.mono + kPeriodNs;
    file_.begin(options_.file, ExternalAddresses::kBytesMax);
    RQ_CHECK(!file_.poll({host_.disk, op_}));
  }
  server_.settle(now);
  if (server_.listening() && !std::exchange(told_, true))
    host_.log.log(io::Level::info, "serving_external", fmt::format("port={}", server_.port()));
}

Instant ExternalListener::next_deadline() const {
  return std::min(server_.next_deadline(), op_.in_flight ? Instant::never() : next_reading_);
}

void ExternalListener::stop() {
  next_reading_ = Instant::never();
  server_.stop_accepting();
}

std::expected<ExternalAddresses, std::string> ExternalListener::file_content() {
  using Result = io::FileRead::Result;
  if (file_.result() == Result::ok) return ExternalAddresses::parse(file_.content());
  if (file_.result() == Result::failed) return std::unexpected<std::string>(io::errc_name(file_.error().code));
  return std::unexpected<std::string>(file_.result() == Result::missing ? "it does not exist" : "it is longer than 1 MiB");
}

void ExternalListener::on_file_step(io::Op&) {
  if (!file_.poll({host_.disk, op_})) return;
  compared_ = false;
  auto read = file_content();
  if (!read) {
    if (std::exchange(defect_, read.error()) != read.error())
      host_.log.log(io::Level::warn, "external_addresses_refused",
                    fmt::format("file={} reason={}", json_quoted(options_.file), json_quoted(defect_)));
    return;
  }
  if (addresses_ == *read && defect_.empty()) return;
  defect_.clear();
  addresses_ = std::move(*read);
  host_.log.log(io::Level::info, "external_addresses_read", fmt::format("brokers={}", addresses_->size()));
}

}  // namespace rq::discovery
