"""Archives that k8s/images/archive.py makes: the same files make the same bytes, other tools read them, and one name can hold
images for several processors."""
import json, shutil, struct, subprocess, sys, tarfile

import pytest

from tests.support import ROOT

pytestmark = pytest.mark.steps

TOOL = ROOT / "k8s" / "images" / "archive.py"


@pytest.fixture(scope="module")
def folder(shared):
    return shared.folder


def archive(*arguments):
    done = subprocess.run([sys.executable, str(TOOL), *map(str, arguments)], capture_output=True, text=True, stdin=subprocess.DEVNULL)
    return done.returncode, done.stderr.strip()


def made(*arguments):
    status, why = archive(*arguments)
    assert status == 0, why


def program(folder, name, machine):
    """A file that says which processor it is for, and nothing else."""
    path = folder / name
    path.write_bytes(b"\x7fELF\x02\x01\x01" + bytes(9) + struct.pack("<HH", 2, machine) + bytes(100))
    return path


def test_same_bytes(folder):
    source = program(folder, "amd", 62)
    for out in ("one.tar", "two.tar"):
        made(folder / out, "tool:1", "--user", "65532:65532", "--directory", "/data:775:65532", "%s=/usr/bin/tool" % source)
        source.touch()
    assert (folder / "one.tar").read_bytes() == (folder / "two.tar").read_bytes()


def skopeo(folder, *arguments):
    if not shutil.which("skopeo"):
        pytest.skip("skopeo is not installed")
    done = subprocess.run(["skopeo", *arguments], capture_output=True, text=True, stdin=subprocess.DEVNULL, cwd=folder)
    assert done.returncode == 0, done.stderr
    return done.stdout


def test_read_by_others(folder):
    for kind in ("oci-archive", "docker-archive"):
        seen = json.loads(skopeo(folder, "inspect", "--config", kind + ":one.tar"))
        assert seen["config"]["User"] == "65532:65532" and seen["architecture"] == "amd64", seen
    skopeo(folder, "copy", "oci-archive:one.tar", "dir:copied")


def test_layers_over_another(folder):
    more = folder / "more"
    more.write_text("more")
    made(folder / "over.tar", "tool:2", "--base", folder / "one.tar", "--entrypoint", '["tool"]', "%s=/etc/more:644" % more)
    with tarfile.open(folder / "over.tar") as tar:
        [listed] = json.loads(tar.extractfile("manifest.json").read())
        config = json.loads(tar.extractfile(listed["Config"]).read())
    assert len(listed["Layers"]) == 2 and config["config"]["User"] == "65532:65532" and config["config"]["Entrypoint"] == ["tool"], config


def test_the_variables_of_a_base_stay_until_they_are_changed(folder):
    made(folder / "below.tar", "tool:1", "--env", "KEPT=a=b", "--env", "CHANGED=1", "--env", "REMOVED=1")
    made(folder / "between.tar", "tool:2", "--base", folder / "below.tar")
    made(folder / "above.tar", "tool:3", "--base", folder / "between.tar", "--env", "CHANGED=2", "--env", "REMOVED=")
    path, *others = json.loads(skopeo(folder, "inspect", "--config", "oci-archive:above.tar"))["config"]["Env"]
    assert path.startswith("PATH=") and others == ["KEPT=a=b", "CHANGED=2"]


def test_two_processors(folder):
    made(folder / "arm.tar", "tool:1", "%s=/usr/bin/tool" % program(folder, "arm", 183))
    made("--join", folder / "both.tar", folder / "one.tar", folder / "arm.tar")
    for processor in ("amd64", "arm64"):
        seen = json.loads(skopeo(folder, "--override-arch", processor, "inspect", "--config", "oci-archive:both.tar"))
        assert seen["architecture"] == processor, seen


def test_refused(folder):
    both = ["%s=/usr/bin/%s" % (folder / name, name) for name in ("amd", "arm")]
    for arguments, why in (((folder / "no.tar", "tool:1", *both), "different processors"), (("--join", folder / "no.tar", folder / "one.tar", folder / "two.tar"), "as another one is"),
                           ((folder / "no.tar", "tool:1", both[0], both[0]), "is there twice"), (("--join", folder / "no.tar", folder / "one.tar", folder / "over.tar"), "another image")):
        status, said = archive(*arguments)
        assert status == 1 and why in said, "%s: %s" % (why, said)
    assert not (folder / "no.tar").exists()
