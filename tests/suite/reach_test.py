"""The checks that keep the simulations up with the product: what the seeds reach, and the names of their rules."""
import reach
import rules


def output(total, **seeds_with):
    lines = "".join(f"{count:8} seeds   0.0 % {name.replace('_', ' ')}\n" for name, count in seeds_with.items())
    return f"{total} seeds (0 of them twice) in 1.0 s\n{lines}"


def test_an_undrawn_setting_needs_a_reason_and_a_drawn_one_must_not_have_one():
    shares = reach.shares_of({"broker": output(10, key_new=0, key_old=0), "drills": output(10, key_new=0, key_old=1)})
    (missing,) = reach.objections(shares, set(), set(), [])
    assert "no seed reaches key new" in missing
    assert not list(reach.objections(shares, set(), set(), ["key n*"]))
    (needless,) = reach.objections(shares, set(), set(), ["key new", "key old"])
    assert "no longer needs key old" in needless


def test_a_probe_that_guards_data_needs_one_seed_in_a_hundred_even_with_a_scenario():
    def objections(second_half):
        shares = reach.shares_of({"broker": output(100, probe_torn=1) + output(100, probe_torn=second_half)})
        return list(reach.objections(shares, {"probe torn"}, {"probe torn"}, []))
    assert objections(0) == ["probe torn guards data, and is reached by only 1 of 200 seeds of broker"]
    assert objections(1) == []
    assert {"probe recovery: the log has a torn tail", "forced rotation: a late sidecar"} <= reach.guarding_data()


def test_a_rule_is_read_whole_and_its_name_is_unique(tmp_path):
    (folder := tmp_path / "sim").mkdir()
    (folder / "a.h").write_text("//  I1 An invariant.\n//  K1 A job\n//     ends.\n//  K2 Another rule.\n")
    (folder / "b.h").write_text("//  I1 An invariant.\n//  K1 The same name.\n")
    found = rules.read(tmp_path)
    assert found[0] == rules.Rule("K1", "A job ends.", f"{folder.name}/a.h:2", timing=False)
    assert rules.clashes(found) == [f"{folder.name}/b.h:2: the rule K1 is also in {folder.name}/a.h:2"]
