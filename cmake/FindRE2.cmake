# Finds RE2's shared library, for which Debian installs no CMake package, and defines RE2::RE2. The headers name no version, so the
# version is that of the ABI: 9 is the release of 2022-06.
find_path(RE2_INCLUDE_DIR re2/re2.h)
find_library(RE2_LIBRARY libre2.so)
if(RE2_LIBRARY)
  file(REAL_PATH ${RE2_LIBRARY} file)
  string(REGEX MATCH "[0-9][0-9.]*$" RE2_VERSION ${file})
endif()

include(FindPackageHandleStandardArgs)
find_package_handle_standard_args(RE2 REQUIRED_VARS RE2_LIBRARY RE2_INCLUDE_DIR VERSION_VAR RE2_VERSION)
if(RE2_FOUND AND NOT TARGET RE2::RE2)
  add_library(RE2::RE2 INTERFACE IMPORTED)
  target_include_directories(RE2::RE2 INTERFACE ${RE2_INCLUDE_DIR})
  target_link_libraries(RE2::RE2 INTERFACE ${RE2_LIBRARY})
endif()
