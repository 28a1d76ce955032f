"""The runner behind scripts/test, on stages that are made up: what it counts, in which order it runs them, and what it leaves
behind."""
import contextlib, io, os, pathlib, subprocess, tempfile, threading, time, unittest, unittest.mock

import machine, stages
from run import Count, Run, impossible, phases_of
from stages import Load, Stage


class Runner(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.said = self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        self.suite = Run(self.folder)
        os.environ.update(SUPERVISE_EXIT_SECONDS="0.2", HERE=str(self.folder))

    def total_of(self, *chosen):
        self.suite.all(chosen)
        return self.suite.total

    def assert_gone(self):
        self.assertFalse(pathlib.Path("/proc", (self.folder / "pid").read_text().strip()).exists())

    def test_each_command_is_counted_by_its_last_count_or_as_one(self):
        commands = ("echo 9 passed, 9 failed; echo 3 passed, 0 failed, 2 skipped", "true", "false", "echo 5 passed, 0 failed; exit 3")
        self.assertEqual(self.total_of(Stage("a", Load.WAITS, commands)), Count(9, 2, 2))

    def test_a_failed_preparation_fails_the_stage_and_only_an_essential_stage_ends_the_run(self):
        total = self.total_of(Stage("a", Load.ALONE, ("true",), prepare="false"), Stage("b", Load.ALONE, ("true",)),
                              Stage("c", Load.ALONE, ("false",), essential=True), Stage("d", Load.WAITS, ("true",)))
        self.assertEqual((total, self.suite.broken), (Count(1, 2), ["a", "c"]))

    def test_stages_run_side_by_side_and_after_those_they_name(self):
        os.mkfifo(self.folder / "pipe")
        total = self.total_of(Stage("last", Load.WAITS, ("grep -q hello $HERE/heard",), after=("reader", "not-in-this-run")),
                              Stage("reader", Load.WAITS, ("timeout 600 cp $HERE/pipe $HERE/heard",)),
                              Stage("writer", Load.WAITS, ("echo hello | timeout 600 tee $HERE/pipe",)))
        self.assertEqual(total, Count(3))

    def test_an_urgent_stage_runs_at_a_higher_priority_or_else_at_the_usual_one(self):
        permitted = subprocess.run(["nice", "-n", "-5", "nice"], capture_output=True, text=True).stdout
        self.assertEqual(self.total_of(Stage("a", Load.WAITS, ("nice >$HERE/niceness",), urgent=True)), Count(1))
        self.assertEqual((self.folder / "niceness").read_text(), permitted)

    def test_a_detached_process_that_stays_fails_its_stage_and_is_killed(self):
        leak = "setsid sleep 600 & echo $! >$HERE/pid; until grep -q ^sleep /proc/$!/cmdline; do :; done; echo 4 passed, 0 failed"
        self.assertEqual(self.total_of(Stage("a", Load.WAITS, (leak,))), Count(4, 1))
        self.assertIn("left running: sleep 600", self.said.getvalue())
        self.assert_gone()

    def test_an_interrupt_lets_a_stage_clean_up_and_starts_no_other(self):
        waiting = "trap 'touch $HERE/cleaned; exit 1' INT; setsid sleep 600 & echo $! >$HERE/new; mv $HERE/new $HERE/pid; wait"
        thread = threading.Thread(target=self.total_of, args=(Stage("a", Load.ALONE, (waiting,)), Stage("b", Load.WAITS, ("true",))))
        thread.start()
        while thread.is_alive() and not (self.suite.processes and (self.folder / "pid").exists()):
            time.sleep(0.01)
        self.suite.interrupt()
        thread.join()
        self.assertEqual(self.suite.total, Count(0, 1))
        self.assertTrue((self.folder / "cleaned").exists())
        self.assert_gone()

    def test_the_gate_runs_the_whole_suite_first_and_every_stage_once(self):
        suite, rest = phases_of(["gate"], acceptance=True)
        self.assertEqual(suite, phases_of(["all"], acceptance=False)[0])
        names = [stage.name for stage in (*suite, *rest)]
        self.assertEqual(len(names), len(set(names)))
        self.assertEqual(set(rest).difference(phases_of(["gate"], acceptance=False)[1]), set(stages.K8S_ACCEPTANCE))
        self.assertLessEqual({name for stage in (*suite, *rest) for name in stage.after}, set(names))

    def test_only_quick_leaves_out_the_slow_unit_tests(self):
        def units(*words):
            return [stage.name for phase in phases_of(words, acceptance=False) for stage in phase if stage.name.startswith("unit")]
        self.assertEqual([units("quick"), units(), units("all"), units("gate")], [["unit-quick"], ["unit"], ["unit"], ["unit"]])

    def test_the_Kodo_stages_run_when_what_they_need_is_there(self):
        def chosen(*flags):
            return [stage.name for stage in phases_of(["gate"], *flags)[1] if stage.name.startswith("kodo")]
        self.assertEqual(chosen(True, False, True), [])
        self.assertEqual(chosen(False, True, False), ["kodo"])
        self.assertEqual(chosen(True, True, True), ["kodo", "kodo-replay", "kodo-k8s"])

    def test_the_two_runs_of_CI_cover_the_suite_and_share_only_the_build(self):
        names = [stage.name for words in ([], ["rest"]) for stage in phases_of(words, acceptance=False)[0]]
        self.assertCountEqual(names, ["build", *(stage.name for stage in stages.SUITE)])

    def test_the_default_stages_and_quick_need_no_apt(self):
        self.enterContext(unittest.mock.patch.dict(os.environ, RQ_TOOLCHAIN="conda"))
        self.assertEqual([stage.name for stage in phases_of([], acceptance=False)[0] if stage.needs], [])
        self.assertEqual(impossible(phases_of(["quick"], acceptance=False)[0], may_skip=False), [])
        self.assertIn("ui", [stage.name for stage in impossible(stages.SUITE, may_skip=True)])

    def test_a_clone_under_var_is_refused_before_any_stage_runs(self):
        self.enterContext(unittest.mock.patch.object(machine, "ROOT", pathlib.Path("/var/tmp/clone")))
        self.enterContext(unittest.mock.patch("os.geteuid", return_value=0))
        self.assertIn("/var/tmp/clone is under /var", machine.nodes())
        with self.assertRaisesRegex(SystemExit, "cannot run kubernetes"):
            impossible(phases_of(["kubernetes"], acceptance=False)[0], may_skip=False)

    def test_every_need_of_a_stage_is_known(self):
        groups = {need for phase in phases_of(["gate"], True, True, True) for stage in phase for need in stage.needs.split()}
        commands = tuple("packages_of " + group for group in groups - machine.CONDITIONS.keys())
        self.assertEqual(self.total_of(Stage("a", Load.WAITS, commands)), Count(len(commands)))

    def test_an_unknown_stage_is_named(self):
        with self.assertRaisesRegex(SystemExit, 'no stage "unti"'):
            phases_of(["unti"], acceptance=False)
