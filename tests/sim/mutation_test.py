#!/usr/bin/env python3
"""The mutations of scripts/mutate on a small program: each compiles, does nothing while it is off, and does what it says when it is on."""
import os, pathlib, subprocess, sys, tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "scripts" / "mutation"))
import sites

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

seen = []
with tempfile.TemporaryDirectory() as folder:
    for site in sites.sites_of("a.cc", SOURCE):
        subprocess.run([os.environ.get("CXX", "c++"), "-std=c++20", "-I", ROOT, "-xc++", "-", "-o", folder + "/a"],
                       input=sites.with_switches(SOURCE, [(3, site)]), text=True, check=True)
        off, on, plain = (subprocess.check_output(folder + "/a", env=env, text=True) for env in ({"RQ_MUTANT": "0"}, {"RQ_MUTANT": "3"}, {}))
        assert (off, plain) == ("2", "reached 3\n2"), site
        seen.append((site.kind, on))
assert seen == EXPECTED, seen
print("%d passed, 0 failed" % len(seen))
