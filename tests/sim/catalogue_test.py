"""How the catalogue of planted bugs is read, applied and proved."""
import dataclasses, os, subprocess

import catalogue, prove, pytest, sample

from tests.support import ROOT

SOURCE = """int main(int, char** argv) {
  const rq::sim::Planted bugs({argv[1]});
  const int count = 1 +
                    2;
  const int recount = 10 * __LINE__;
  return count + recount;
}
"""


def bug(name, text, replacement):
    return catalogue.Bug(name, "", [catalogue.Change("a.cc", text, replacement)], [])


def test_a_change_acts_only_while_its_bug_is_on_and_moves_no_line(tmp_path):
    source, complaints = catalogue.patched("a.cc", SOURCE, [bug("less", "1 + 2;", "1 + (PLANTED ? 0 : 2);"),
                                                            bug("more", "count =", "count = PLANTED +")])
    assert not complaints
    subprocess.run([os.environ.get("CXX", "c++"), "-std=c++23", "-include", ROOT / "sim/plants/planted.h", "-xc++", "-", "-o", tmp_path / "a"],
                   input=source, text=True, check=True)
    assert [subprocess.run([tmp_path / "a", name]).returncode for name in ("none", "less", "more")] == [53, 51, 54]


@pytest.mark.parametrize("text, complaint", [("1 + 3", "occurs 0 times"), ("const int", "occurs 2 times"), ("= 1 + 2", "overlaps an earlier")])
def test_a_change_that_does_not_fit_is_named_and_left_out(text, complaint):
    source, complaints = catalogue.patched("a.cc", SOURCE, [bug("first", "2;", "(2 + PLANTED);"), bug("second", text, "PLANTED")])
    assert len(complaints) == 1 and "second " + complaint in complaints[0]
    assert '"first"' in source and '"second"' not in source


@pytest.mark.parametrize("content, cause", [("[[bug]]\nname = 'b'\nwhat = ''", "b: 'change'"), ("[[bugs]]", "unknown table bugs"), ("a = = 1", "line 1"),
                                            ("[[bug]]\nname = 'b'\nchange = []\ncatch = [{plan = '$calm'}]", "b: 'calm'")])
def test_a_mistake_is_reported_with_its_file(tmp_path, content, cause):
    (tmp_path / "some.toml").write_text(content)
    with pytest.raises(SystemExit, match="some.toml: .*" + cause):
        catalogue.read(tmp_path)


def test_only_the_expected_failure_counts():
    program = str(ROOT / "build/dev/bin/rustqueue-sim")
    planted = next(each for each in catalogue.read() if each.name == "lose_the_last_topic")
    assert prove.prove(program, planted, planted.catches[0])[0]
    caught, detail = prove.prove(program, planted, dataclasses.replace(planted.catches[0], failure="something else", seeds_max=3))
    assert not caught and "but seed" in detail


def test_a_commit_proves_the_bugs_that_it_can_affect_and_ten_commits_prove_all():
    bugs = [catalogue.Bug(f"b{number}", "", [catalogue.Change(f"{number}.cc", "", "")], [catalogue.Catch("broker", "", f"^R{number}: ", 5)])
            for number in range(30)]

    def chosen(before=bugs, files=(), rules=(), seed=0):
        return {each.name for each in sample.choose(bugs, before, files, rules, seed)}
    assert chosen() == {"b0", "b10", "b20"}
    assert chosen(files={"3.cc"}, rules={"R1"}) - chosen() == {"b3", "b1"}
    assert chosen([*bugs[:28], dataclasses.replace(bugs[28], catches=[])]) - chosen() == {"b28", "b29"}
    assert set().union(*(chosen(seed=seed) for seed in range(10))) == {each.name for each in bugs}
