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


@pytest.mark.parametrize("index", range(len(EXPECTED)))
def test_mutation(workspace, index):
    found, program = list(sites.sites_of("a.cc", SOURCE)), workspace.folder / "a"
    assert len(found) == len(EXPECTED)
    subprocess.run([os.environ.get("CXX", "c++"), "-std=c++20", "-I", ROOT, "-xc++", "-", "-o", program],
                   input=sites.with_switches(SOURCE, [(3, found[index])]), text=True, check=True)
    off, on, plain = (subprocess.check_output(program, env=env, text=True) for env in ({"RQ_MUTANT": "0"}, {"RQ_MUTANT": "3"}, {}))
    assert (off, plain) == ("2", "reached 3\n2")
    assert (found[index].kind, on) == EXPECTED[index]
