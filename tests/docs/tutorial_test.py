"""Types the tutorial into one shell on a terminal, and compares what each block prints with the text block behind it."""
import os, re

import pytest

from tests.docs import sandbox
from tests.support import ROOT
from tests.support.waiting import until

pytestmark = pytest.mark.namespaces(*sandbox.NAMESPACES)

MARK = "=== next block ==="
VARYING = {r"\b[0-9a-f]{16}\b": "ID", r"\d{4}-\d\d-\d\dT[\d:.]+Z": "TIME", r"(?<=  )\d+[sm](?=  )": "AGE",
           r"version=\S+": "VERSION", r"[ \r]+": " "}


def steps():
    """Each command block with the output that the page promises."""
    page = (ROOT / "docs/tutorial.md").read_text()
    return re.findall(r"(?ms)^```sh\n(.*?)^```\n(?:\n```text\n(.*?)^```$)?", page)


def comparable(text):
    for pattern, word in VARYING.items():
        text = re.sub(pattern, word, text)
    return [line.strip() for line in text.strip().splitlines()]


def outputs(tree):
    """Where the page shows ^C, the test presses Ctrl-C once the lines above it have appeared. Job control keeps that from the Broker."""
    script = f"\necho '{MARK}'\n".join(block for block, _ in steps())
    shell = sandbox.Terminal(f"set -m\n{script}\necho '{MARK}'; kill $!; wait", tree, {})
    try:
        for index, (_, promised) in enumerate(steps()):
            if promised.endswith("^C\n"):
                wait_for_line(shell, index, promised.splitlines()[-2])
                os.write(shell.keyboard, b"\x03")
    finally:
        status = shell.wait()
        print(shell.shown())
    assert status == 0
    return shell.shown().split(MARK)[:-1]


def wait_for_line(shell, index, line):
    until(f"block {index} prints {line}", lambda: line + "\n" in "".join(shell.shown().split(MARK)[index:]), 300)


def test_tutorial(shared):
    for (block, promised), printed in zip(steps(), outputs(sandbox.enter(shared)), strict=True):
        assert comparable(printed) == comparable(promised), block + printed
