# The toolchain of the preset package-aarch64. scripts/release/sysroot provides the compiler and the libraries. Headers that are
# the same on every processor come from this machine.
set(CMAKE_SYSTEM_NAME Linux)
set(CMAKE_SYSTEM_PROCESSOR aarch64)
get_filename_component(sysroot ${CMAKE_CURRENT_LIST_DIR}/../build/sysroot-aarch64 ABSOLUTE)
set(CMAKE_CXX_COMPILER ${sysroot}/compiler/bin/aarch64-conda-linux-gnu-g++)
set(CMAKE_LIBRARY_ARCHITECTURE aarch64-linux-gnu)
set(CMAKE_PREFIX_PATH ${sysroot}/usr)
add_compile_options(--sysroot=${sysroot} "SHELL:-idirafter ${sysroot}/usr/include/aarch64-linux-gnu" "SHELL:-idirafter /usr/include")
add_link_options(--sysroot=${sysroot} -B${sysroot}/usr/lib/aarch64-linux-gnu -L${sysroot}/usr/lib/aarch64-linux-gnu
                 LINKER:-rpath-link,${sysroot}/usr/lib/aarch64-linux-gnu:${sysroot}/lib/aarch64-linux-gnu)
