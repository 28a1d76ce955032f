"""The manual's recipe for a restore, with stand-ins for the programs that it calls."""
import pathlib, re, subprocess

import pytest

PAGE = pathlib.Path(__file__).parents[2] / "docs/operations/backup.md"
STEPS = ("systemctl", "rustqueued", "mv", "cp", "chown")


@pytest.mark.parametrize("failing", (None, *STEPS))
def test_the_broker_starts_only_if_every_step_has_succeeded(failing, tmp_path):
    recipe = re.search(r"## Restore.*?```sh\n(.*?)```", PAGE.read_text(), re.S)[1].replace("/var/lib/rustqueue", str(tmp_path))
    stand_ins = "".join('%s() { echo %s "$1"; return %d; }\n' % (name, name, name == failing) for name in (*STEPS, "curl"))
    calls = subprocess.run(["bash", "-c", stand_ins + recipe], capture_output=True, text=True).stdout
    assert ("systemctl start" in calls) == (failing is None), calls
