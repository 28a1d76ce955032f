"""The Python tests use tests/support, and keep no copies of what it does."""
import re

from tests.lint.common import text, tracked
from tests.support.report import Report

# These send wrong and partial handshakes on purpose.
PROBES = ("tests/compat/differential/", "tests/k8s/strangers.py")
RULES = (
    ("no test edits the module search path", r"\bsys\.path\b", ()),
    ("only the client and the probes of the protocol write the NSQ handshake", r"""["'] {2}V2""", ("tests/support/client.py", *PROBES)),
    ("only Report prints a count", r"(%d|\w\}) passed, ", ("tests/support/report.py",)),
)

sources = [name for name in tracked() if name.startswith("tests/") and name.endswith(".py")]
report = Report()
for rule, pattern, exempt in RULES:
    report.check(rule, (f"{name}:{number}" for name in sources if not name.startswith(exempt)
                        for number, line in enumerate(text(name).splitlines(), 1) if re.search(pattern, line)))
report.end()
