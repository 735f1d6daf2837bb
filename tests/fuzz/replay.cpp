// Runs a fuzz target on each file of a folder, in a build without libFuzzer.
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <vector>

// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size);

int main(int argc, char** argv) {
  if (argc != 2) return 2;
  bool has_run = false;
  for (const auto& file : std::filesystem::directory_iterator(argv[1])) {
    std::fprintf(stderr, "%s\n", file.path().c_str());
    // The size is exact, so that AddressSanitizer sees a read beyond the end.
    std::vector<std::uint8_t> input(file.file_size());
    std::ifstream in(file.path(), std::ios::binary);
    if (!in.read(reinterpret_cast<char*>(input.data()), std::ssize(input))) return 1;
    LLVMFuzzerTestOneInput(input.data(), input.size());
    has_run = true;
  }
  return has_run ? 0 : 1;
}
