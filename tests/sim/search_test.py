"""The search behind scripts/sim --search, on the real simulator."""
import json, os, shlex, signal, subprocess, sys, unittest

import pytest, search

from tests.support import ROOT


class Search(unittest.TestCase):
    @pytest.fixture(autouse=True)
    def prepare(self, workspace):
        self.folder, self.simulator = workspace.folder, workspace.programs / "rustqueue-sim"
        self.state = self.folder / "state"

    def start(self, *options, program=None):
        program = program or self.simulator
        process = subprocess.Popen([sys.executable, search.__file__, "600", "--state", self.state, "--program", program, "--first-seed", "1",
                                    "--jobs", "1", *options], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, start_new_session=True)
        self.addCleanup(lambda: process.poll() is None and os.killpg(process.pid, signal.SIGKILL))
        return process

    def run_to_end(self, *options, **program):
        process = self.start(*options, **program)
        return process.communicate(timeout=600)[0], process.returncode

    def wrapped(self, before):
        """The simulator, behind a shell command that can misbehave. The calls for seeds are listed in a file."""
        path = self.folder / "wrapper"
        path.write_text('#!/bin/sh\nif [ "$1" != --list ]; then\necho "$*" >>%s/calls\n%s\nfi\nexec %s "$@"\n'
                        % (self.folder, before, self.simulator))
        path.chmod(0o755)
        return path

    def calls(self):
        return (self.folder / "calls").read_text().splitlines()

    def failures(self):
        heads = (path.read_text().partition("\n\n")[0] for path in sorted((self.state / "failures").iterdir()))
        return [dict(line.split(": ", 1) for line in head.splitlines()) for head in heads]

    def test_a_planted_bug_is_recorded_with_its_commit_and_a_command_that_replays_it(self):
        options = ("--only", "broker", "--plant", "acknowledge_before_barrier", "--count", "1")
        said, status = next((result for result in (self.run_to_end(*options) for _ in range(40)) if result[1] != 0), ("never caught", 0))
        self.assertEqual((status, said.splitlines()[-1]), (1, "0 passed, 1 failed"), said)
        [failure] = self.failures()
        head = subprocess.run(["git", "rev-parse", "HEAD"], cwd=ROOT, capture_output=True, text=True).stdout.strip()
        self.assertEqual(failure["commit"].split()[0], head or "unknown")
        script, *words = shlex.split(failure["replay"])
        self.assertEqual(script, "scripts/sim")
        self.assertIn("seed %s: FAILED: %s\n" % (failure["seed"], failure["failure"]),
                      subprocess.run([self.simulator, *words], capture_output=True, errors="replace").stdout)

    def test_every_simulation_gets_a_seed_with_options_that_the_simulator_takes(self):
        # Only the simulator's parser runs, because a whole seed of each would take several seconds.
        said, status = self.run_to_end("--count", "17", program=self.wrapped('all="$*"; set -- ${all%--seeds*} --list-plants'))
        self.assertEqual(status, 0, said)
        self.assertEqual([call.removesuffix("--seeds 1..1").strip() for call in self.calls()],
                         ["", "--set busy=1", "--set life=1", "--liveness", "--retention", "--drills", "--gaps", "--originals", "--cluster",
                          "--cluster --set kodo=1", "--console", "--console --set letters=1", "--operator", "--operator --set kodo=1", "--bystanders",
                          "--cluster --set bystanders=1", "--worker"])

    def test_an_interrupted_seed_runs_again_and_a_finished_one_does_not(self):
        os.mkfifo(self.folder / "pipe")
        for seed, (stop, status) in enumerate(((signal.SIGINT, 130), (signal.SIGKILL, -signal.SIGKILL)), 2):
            waits = 'case "$*" in *..%d) echo >%s/pipe; exec sleep 600;; esac' % (seed, self.folder)
            process = self.start("--only", "broker", program=self.wrapped(waits))
            (self.folder / "pipe").read_text()
            self.assertIn("another search uses", self.run_to_end()[0])
            os.killpg(process.pid, stop)
            process.communicate()
            self.assertEqual(process.returncode, status)
        said, status = self.run_to_end("--only", "broker", "--count", "1", program=self.wrapped(""))
        self.assertEqual((status, self.failures()), (0, []), said)
        self.assertEqual(self.calls(), ["--seeds %d..%d" % (seed, seed) for seed in (1, 2, 2, 3, 3)])
        self.assertEqual(json.loads((self.state / "progress.json").read_text()), {"broker": {"first": 1, "next": 4, "unfinished": []}})

    def test_a_crash_and_a_hang_are_failures_and_the_search_goes_on(self):
        misdeeds = 'case "$*" in *..1) kill -SEGV $$;; *..2) while :; do :; done;; esac'
        said, status = self.run_to_end("--only", "broker", "--count", "2", "--hang-seconds", "1", program=self.wrapped(misdeeds))
        self.assertEqual(status, 1, said)
        self.assertEqual([(failure["replay"], failure["failure"].split(":")[0]) for failure in self.failures()],
                         [("scripts/sim --seed 1", "crash"), ("scripts/sim --seed 2", "hang")])

    def test_wrong_use_and_a_damaged_state_are_errors_and_no_failures(self):
        said, status = self.run_to_end("--plant", "nothing")
        self.assertEqual((status, self.failures()), (2, []))
        self.assertIn('no planted bug "nothing"', said)
        said, status = self.run_to_end("--only", "nothing")
        self.assertEqual(status, 2)
        self.assertIn('no simulation "nothing"; there are: broker, busy', said)
        (self.state / "progress.json").write_text("[]")
        said, status = self.run_to_end()
        self.assertEqual(status, 2)
        self.assertIn("progress.json is damaged", said)
