"""The mutations of scripts/mutate on a small program: each compiles, does nothing while it is off, and does what it says when it is on."""
import os, subprocess

import pytest, sites

from tests.support import ROOT

SOURCE = """
void run(int n) {
  constexpr int kTwo = 1 + 1;  // if (in a comment)
  if (const int copy = n; copy < kTwo && (copy != 0 || *"if (&&" == ')')) {
    std::printf("%d", n + 1);
  }
}
int main() { for (int n = 0; n < 4; ++n) run(n); }
"""
EXPECTED = [("negated condition", "134"), ("dropped condition", "234"), ("dropped condition", "12"), ("off by one", "23"),
            ("dropped call", ""), ("off by one", "1")]


@pytest.mark.parametrize("indices", [(0, 1, 2, 3, 4), (5,)])  # The last one lies inside the call that the one before it drops.
def test_mutations(workspace, indices):
    found, program = list(sites.sites_of("a.cc", SOURCE)), workspace.folder / "a"
    assert len(found) == len(EXPECTED)
    assert found[4].overlaps(found[5]) and not found[0].overlaps(found[1])
    subprocess.run([os.environ.get("CXX", "c++"), "-std=c++23", "-I", ROOT, "-xc++", "-", "-o", program],
                   input=sites.with_switches(SOURCE, [(index, found[index]) for index in indices]), text=True, check=True)
    assert subprocess.check_output(program, env={"RQ_MUTANT": "9"}, text=True) == "2"
    assert sorted(subprocess.check_output(program, env={}, text=True).splitlines()) == ["2", *(f"reached {index}" for index in indices)]
    for index in indices:
        assert (found[index].kind, subprocess.check_output(program, env={"RQ_MUTANT": str(index)}, text=True)) == EXPECTED[index]
