#include "services/rustqueuectl/input_ids.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <iterator>

#include "core/ctl/common/id_list.h"

namespace rq::service {

std::string add_ids_of_standard_input(std::vector<std::uint64_t>& ids) {
  if (::isatty(STDIN_FILENO) == 1) std::fputs("Type the ids, and end them with Ctrl-D.\n", stderr);
  ctl::IdList list("standard input");
  std::string buffer(64 << 10, '\0');
  for (;;) {
    const ssize_t got = ::read(STDIN_FILENO, buffer.data(), buffer.size());
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return std::string("cannot read the ids from standard input: ") + std::strerror(errno);
    if (got == 0 || !list.add({buffer.data(), static_cast<std::size_t>(got)})) break;
  }
  const auto read = std::move(list).finish();
  if (!read) return read.error();
  std::vector<std::uint64_t> all;
  std::ranges::set_union(ids, *read, std::back_inserter(all));
  ids = std::move(all);
  return {};
}

}  // namespace rq::service
