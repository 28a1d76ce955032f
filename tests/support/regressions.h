// Runs the plans of a folder of regressions, whose form sim/kit/regressions.h describes.
#pragma once

#include <gtest/gtest.h>
#include <source_dir.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <set>
#include <string>

#include "sim/kit/regressions.h"

namespace rq::sim {

template <class Result, class Options>
void expect_regressions_fixed(const char* folder, Result (*run)(std::uint64_t, const Options&)) {
  const std::set<std::filesystem::path> files(std::filesystem::directory_iterator(std::filesystem::path(RQ_SOURCE_DIR) / folder),
                                              {});
  ASSERT_FALSE(files.empty());
  for (const std::filesystem::path& file : files) {
    std::ifstream in(file);
    Regression regression;
    std::string error;
    ASSERT_TRUE(parse_regression(std::string(std::istreambuf_iterator<char>(in), {}), regression, error))
        << file << ": " << error;
    Options options;
    options.plain = true;
    options.overrides = regression.plan;
    EXPECT_EQ(run(regression.seed, options).failure, "") << file;
  }
}

}  // namespace rq::sim
