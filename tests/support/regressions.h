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
#include "sim/kit/run.h"

namespace rq::sim {

inline void expect_regressions_fixed(const char* folder, RunResult (*run)(std::uint64_t, const RunOptions&)) {
  const std::set<std::filesystem::path> files(std::filesystem::directory_iterator(std::filesystem::path(RQ_SOURCE_DIR) / folder),
                                              {});
  ASSERT_FALSE(files.empty());
  for (const std::filesystem::path& file : files) {
    std::ifstream in(file);
    Regression regression;
    std::string error;
    ASSERT_TRUE(parse_regression(std::string(std::istreambuf_iterator<char>(in), {}), regression, error))
        << file << ": " << error;
    RunOptions options;
    options.plain = true;
    options.overrides = regression.plan;
    EXPECT_EQ(run(regression.seed, options).failure, "") << file;
  }
}

}  // namespace rq::sim
