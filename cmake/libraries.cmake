# Looks up every library. Each lowest version is that of Debian 12, the oldest system on which the tests run.
include(FeatureSummary)
list(APPEND CMAKE_MODULE_PATH ${CMAKE_CURRENT_LIST_DIR})

# A missing library does not end the search, so that one run names all that are missing.
macro(rq_require name)
  find_package(${name} ${ARGN})
  set_package_properties(${name} PROPERTIES TYPE REQUIRED)
endmacro()
rq_require(Threads)
rq_require(Asio 1.22)
rq_require(Boost 1.81 CONFIG COMPONENTS json)
rq_require(CLI11 2.1 CONFIG)
rq_require(fmt 9.1 CONFIG)
rq_require(ISAL 2.30)
rq_require(OpenSSL 3.0)
rq_require(RE2 9)
rq_require(Snappy 1.1.9 CONFIG)
rq_require(tomlplusplus 3.3 CONFIG)
rq_require(yaml-cpp 0.7 CONFIG)
rq_require(ZLIB 1.2.13)
if(RQ_TESTS)
  rq_require(GTest 1.12 CONFIG)
  rq_require(rapidcheck CONFIG)  # It has no versions.
endif()
feature_summary(WHAT REQUIRED_PACKAGES_NOT_FOUND QUIET_ON_EMPTY FATAL_ON_MISSING_REQUIRED_PACKAGES
                DESCRIPTION "These libraries are missing or too old. scripts/setup installs them, or set CMAKE_PREFIX_PATH:")

if(NOT TARGET yaml-cpp::yaml-cpp)  # The name before 0.8 has no namespace.
  add_library(yaml-cpp::yaml-cpp ALIAS yaml-cpp)
endif()

# All parts share one precompiled header, so all must be compiled with the definitions of the libraries in it.
link_libraries(Boost::json fmt::fmt)
# Every part sees the other headers, and links only what it calls. toml++ is never linked, since services/program/toml.h
# configures its inline functions.
foreach(library Asio::Asio CLI11::CLI11 ISAL::ISAL OpenSSL::SSL RE2::RE2 Snappy::snappy tomlplusplus::tomlplusplus
        yaml-cpp::yaml-cpp ZLIB::ZLIB)
  include_directories(SYSTEM $<TARGET_PROPERTY:${library},INTERFACE_INCLUDE_DIRECTORIES>)
endforeach()
