// Runs a fuzz target once on each file of a folder, in a build without libFuzzer. The corpus holds every input that once found a
// bug.
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <vector>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size);

int main(int argc, char** argv) {
  std::error_code error;
  const std::filesystem::directory_iterator folder(argc == 2 ? argv[1] : "", error);
  if (error) {
    std::fprintf(stderr, "usage: %s CORPUS_FOLDER (%s)\n", argv[0], error.message().c_str());
    return 2;
  }
  int inputs = 0;
  for (const auto& entry : folder) {
    std::fprintf(stderr, "%s\n", entry.path().c_str());
    std::ifstream file(entry.path(), std::ios::binary);
    const std::vector<std::uint8_t> input(std::istreambuf_iterator<char>(file), {});
    LLVMFuzzerTestOneInput(input.data(), input.size());
    ++inputs;
  }
  std::printf("%d inputs\n", inputs);
  return inputs > 0 ? 0 : 1;
}
