"""scripts/cluster on a machine that is in use."""
import os, re, socket, subprocess

from tests.support import ROOT


def test_a_taken_port_is_named(options):
    """scripts/cluster has ports of its own. While somebody else listens on one of them it starts nothing, and says which."""
    with socket.socket() as other:
        other.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            other.bind(("127.0.0.1", 4163))
            other.listen()
        except OSError:
            pass    # then somebody else has it
        script = subprocess.Popen([str(ROOT / "scripts" / "cluster")], env={**os.environ, "PROGRAMS": options.programs}, stdin=subprocess.DEVNULL,
                                  stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
        try:
            _, said = script.communicate(timeout=20)
        except subprocess.TimeoutExpired:
            script.terminate()
            _, said = script.communicate()
    assert script.returncode == 1 and re.fullmatch(r"Error: port \d+ is taken, maybe by .*\n", said), \
        "status %s: %s" % (script.returncode, said[-300:])
