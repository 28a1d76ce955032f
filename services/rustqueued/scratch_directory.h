// The temporary directory of `rustqueued --dev`.
//
//  I1 It is new, and only its user can enter it.
//  I2 A killed process leaves it behind, and that user's next one removes it. It removes only a directory that holds a marker
//     with the directory's own name, and that no process has locked. A renamed or copied directory is therefore safe.
#pragma once

#include <expected>
#include <string>

namespace rq::service {

// In TMPDIR. Without that variable it is in /tmp, or in /dev/shm if /tmp is read-only, as in a container. The lock lasts as
// long as the process.
std::expected<std::string, std::string> make_scratch_directory();

// Returns whether it is gone.
bool remove_scratch_directory(const std::string& path);

}  // namespace rq::service
