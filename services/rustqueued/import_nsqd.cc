#include "services/rustqueued/import_nsqd.h"

#include <filesystem>
#include <utility>

#include "core/base/json_writer.h"
#include "core/broker/migration_options.h"
#include "core/migration/import_program.h"
#include "core/storage/format/paths.h"
#include "services/program/run.h"
#include "services/rustqueued/data_directory.h"

namespace rq::service {

int import_nsqd(const broker::Config& config, const std::string& nsqd_path) {
  // A mistyped path would give an empty Broker, into which nothing can be imported any more.
  if (!holds_nsqd_data(nsqd_path))
    return fail("found no files of nsqd in " + nsqd_path + ". Give its -data-path, and run as a user who can read it");
  const std::optional<std::string> owner_lost = keep_owner(config.storage.data_path);
  keep_private(config.storage.data_path);
  real::RuntimeOptions options;
  options.disk.data_path = config.storage.data_path;
  options.log.program = "rustqueued";
  options.log.format = config.log_format == "json" ? real::LogFormat::json : real::LogFormat::text;
  real::Runtime& ports = real_ports(std::move(options));
  if (owner_lost) ports.log().log(io::Level::warn, "data_owner_not_kept", "reason=" + rq::json_quoted(*owner_lost));

  std::error_code ignored;
  std::filesystem::create_directories(storage::parent_of(storage::DataPaths(config.storage.data_path).root()), ignored);
  auto* program = new migration::ImportProgram(ports.host(), broker::migration_options(config, nsqd_path));  // see run()
  const io::End end = run(ports, *program);
  return end.status == 0 ? 0 : fail(end.reason, end.status);
}

}  // namespace rq::service
