"""The allocator of rustqueue-sim, in a small program that looks at blocks after it has freed them."""
import os, subprocess

from tests.support import ROOT

SOURCE = """
#include <cstdio>
#include <new>
using Bytes = volatile unsigned char*;
int count(Bytes block, int from, int to, int byte) {
  int found = 0;
  for (int i = from; i < to; ++i) found += block[i] == byte;
  return found;
}
int main() {
  for (int size = 8; size <= 2048; ++size) {
    Bytes volatile blocks[3];
    for (auto& block : blocks) {
      block = static_cast<Bytes>(operator new(size));
      for (int i = 0; i < size; ++i) block[i] = 1;
    }
    operator delete(const_cast<unsigned char*>(blocks[1]));
    std::printf("%d %d %d\\n", count(blocks[0], 0, size, 1), count(blocks[1], 8, size, 0xa5), count(blocks[2], 0, size, 1));
  }
}
"""


def test_a_freed_small_block_is_overwritten_and_its_neighbours_are_not(workspace):
    program = workspace.folder / "a"
    subprocess.run([os.environ.get("CXX", "c++"), "-std=c++23", "-O2", ROOT / "services/rustqueue-sim/allocator.cc", "-xc++", "-",
                    "-o", program], input=SOURCE, text=True, check=True)
    # The link of the free list overwrites the first eight bytes.
    assert subprocess.check_output(program, text=True).splitlines() == [f"{size} {size - 8} {size}" for size in range(8, 2049)]
