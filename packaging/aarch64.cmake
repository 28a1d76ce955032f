# The toolchain of the preset package-aarch64. scripts/release/sysroot provides the compiler and the libraries. Headers that are
# the same on every processor come from this machine.
set(CMAKE_SYSTEM_NAME Linux)
set(CMAKE_SYSTEM_PROCESSOR aarch64)
get_filename_component(sysroot ${CMAKE_CURRENT_LIST_DIR}/../build/sysroot-aarch64 ABSOLUTE)
set(CMAKE_PREFIX_PATH ${sysroot}/usr)
set(CMAKE_CXX_STANDARD_INCLUDE_DIRECTORIES ${sysroot}/usr/include/aarch64-linux-gnu)
set(CMAKE_CXX_STANDARD_LIBRARIES "-L${sysroot}/usr/lib/aarch64-linux-gnu")
