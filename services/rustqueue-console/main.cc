// rustqueue-console: reads its flags and runs the Console on the real ports.
#include <filesystem>

#include "core/base/hex.h"
#include "io/real/process.h"
#include "services/program/run.h"
#include "services/program/server.h"
#include "services/rustqueue-console/command_line.h"

namespace {

// An archive or `cmake --install` puts the page beside the program's directory, and `scripts/ui build` beside its build
// directory. That page belongs to this program, so it goes before the one in the default directory.
std::string installed_page(const std::string& otherwise) {
  std::error_code ignored;
  const std::filesystem::path prefix = std::filesystem::read_symlink("/proc/self/exe", ignored).parent_path().parent_path();
  for (const char* folder : {"console-ui", "share/rustqueue-console"})
    if (!prefix.empty() && std::filesystem::exists(prefix / folder / "index.html", ignored)) return prefix / folder;
  const bool in_build_tree = !prefix.empty() && std::filesystem::exists(prefix / "CMakeCache.txt", ignored);
  const std::filesystem::path built = prefix.parent_path() / "ui";
  if (in_build_tree && (std::filesystem::exists(built / "index.html", ignored) || !std::filesystem::exists(otherwise, ignored)))
    return built;
  return otherwise;
}

int run(int argc, char** argv) {
  using namespace rq;
  const auto line = service::parse_console_line(argc, argv);
  if (const int* status = std::get_if<int>(&line)) return *status;
  const auto& given = std::get<service::ConsoleLine>(line);
  auto options = service::console_options(given);
  if (!options) return service::fail(options.error());
  if (given.folder == service::ConsoleLine().folder) options->folder = installed_page(given.folder);
  if (options->management)
    for (int i = 0; i < 4; ++i) options->management->seed += hex16(real::entropy());
  return service::serve({"rustqueue-console", given.log_format, given.loopback_reason},
                        [&](io::Host& host) { return new console::Console(host, *options); });
}

}  // namespace

int main(int argc, char** argv) { rq::service::leave(run(argc, argv)); }
