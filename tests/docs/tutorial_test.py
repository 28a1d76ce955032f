"""Types the tutorial into one shell on a terminal, and compares what each block prints with the text block behind it."""
import re

import pytest

from tests.docs import sandbox
from tests.support import ROOT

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
    script = f"\necho '{MARK}'\n".join(block for block, _ in steps())
    return sandbox.screen("set +e\n" + script + "\nkill $!; wait", tree, 300).split(MARK)


def test_tutorial(shared):
    for (block, promised), printed in zip(steps(), outputs(sandbox.enter(shared)), strict=True):
        assert comparable(printed) == comparable(promised), block + printed
