"""What the scripts ask of Docker, kubectl and a registry, which stand-ins record. The host says that it is a Mac."""
import os, pathlib, shutil, subprocess, tempfile, unittest

from tests.support import ROOT

DOCKER = """case "$*" in *" tar -C build "*) cd "$HOME/volume" && tar -cf - k8s-images ;; esac"""
KUBECTL = """case "$*" in *missing) exit 1 ;; esac"""


class OnAMac(unittest.TestCase):
    def setUp(self):
        self.tree = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(suffix=" clone")))
        for folder in ("scripts", "packaging", "k8s/images"):
            shutil.copytree(ROOT / folder, self.tree / folder, symlinks=True)
        for name in ("Makefile", "version.txt"):
            shutil.copy(ROOT / name, self.tree)
        for folder in ("bin", "volume/k8s-images"):
            (self.tree / folder).mkdir(parents=True)
        (self.tree / "volume/k8s-images/one.tar").touch()
        self.stand_in("uname", "echo Darwin")
        for name, body in {"docker": DOCKER, "kubectl": KUBECTL, "kind": "", "skopeo": "", "helm": ""}.items():
            self.stand_in(name, 'echo "%s $*" >>"$HOME/calls"\n%s' % (name, body))

    def stand_in(self, name, body):
        (self.tree / "bin" / name).write_text("#!/bin/sh\n%s\n" % body)
        (self.tree / "bin" / name).chmod(0o755)

    def calls(self, *argv, status=0, **variables):
        """What the stand-ins were asked, and then the errors."""
        (self.tree / "calls").write_text("")
        done = subprocess.run(argv, cwd=self.tree, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                              env={"PATH": "%s/bin:%s" % (self.tree, os.environ["PATH"]), "HOME": self.tree, **variables})
        self.assertEqual(done.returncode, status, done.stderr)
        return (self.tree / "calls").read_text() + done.stderr

    def test_the_images_are_built_by_docker(self):
        self.assertIn("docker buildx build -f k8s/images/Dockerfile", self.calls("k8s/images/build"))
        self.stand_in("docker", "exit 1")
        self.assertIn("without a running docker", self.calls("k8s/images/build", status=1))

    @unittest.skipUnless(shutil.which("make"), "make is missing")
    def test_every_target_that_builds_or_tests_runs_in_the_toolchain_image(self):
        for target in ("build", "check", "test", "compat", "kodo-replay"):
            self.assertRegex(self.calls("make", target), r"docker run .* rustqueue-toolchain:\d+ scripts/%s\n" % target)
        self.assertEqual(subprocess.check_output(["make", "-sn", "compat", "CONTAINER=0"], cwd=self.tree, text=True).split(), ["scripts/compat"])

    def test_the_gate_runs_there_with_the_source_of_kodo(self):
        self.assertRegex(self.calls("scripts/release-gate.sh", "--resume", KODO_SOURCE_DIR="volume"),
                         r"docker run .* clone/volume:/kodo:ro .* scripts/release-gate.sh --resume\n")
        self.assertIn("make k8s-acceptance", self.calls("scripts/release-gate.sh", status=1, K8S_ACCEPTANCE="1"))

    def test_an_acceptance_loads_its_images_and_runs_on_the_context(self):
        self.assertRegex(self.calls("scripts/k8s-acceptance"),
                         r"(?s)base --images .*docker load --input build/k8s-images/one.tar\n.*--network host .* base --context orbstack\n")
        self.assertRegex(self.calls("scripts/k8s-multi-acceptance", "--context", "kind-three"),
                         r"(?s)kind load image-archive --name three build/k8s-images/one.tar\n.* multi --context kind-three\n")
        self.assertIn("must already have the images", self.calls("scripts/k8s-acceptance", "secure", "--context=other"))
        self.assertIn('no context "missing"', self.calls("scripts/k8s-acceptance", "--context", "missing", status=1))
        self.assertEqual(list((self.tree / "build").glob("kubeconfig*")), [])

    def test_a_release_pushes_the_chart_after_all_images_or_nothing(self):
        push = ("scripts/release/push", "1.2.3", "registry.example/Owner/Queue", "volume")
        for name in ("rustqueue", "rustqueue-operator", "rustqueue-nsqd"):
            (self.tree / "volume" / (name + "-1.2.3-image.tar")).touch()
        self.assertRegex(self.calls(*push, status=1), r"\AError: nothing was pushed")
        (self.tree / "volume/rustqueue-1.2.3.tgz").touch()
        self.assertEqual([line.split()[-1].partition("registry.example/")[2] for line in self.calls(*push).splitlines()],
                         ["owner/queue/rustqueue:1.2.3", "owner/queue/rustqueue-operator:1.2.3", "owner/queue/rustqueue-nsqd:1.2.3", "owner/queue/charts"])
