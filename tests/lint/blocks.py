"""Each command block of the users' pages is pasted by a test, or is listed here with the reason.

A test takes a block with `sandbox.block("PAGE", "WORDS")`, and this check finds those calls. In the tables, words name the one block
of a page that has them, and ALL names all its blocks.
"""
import ast, json, re, subprocess

from tests.lint.common import text, tracked
from tests.support import ROOT
from tests.support.report import Report

ALL = ""
KUBERNETES, UPGRADE, REPAIR, SECURITY, TLS = (f"docs/operations/{name}.md" for name in ("kubernetes", "upgrade", "repair", "security", "tls"))
# The tests that find their blocks in another way. Those of tests/k8s have no registry, so they use their own images.
PASTED = {
    "tests/docs/tutorial_test.py": {"docs/tutorial.md": [ALL]},
    "tests/docs/manual_test.py": {"docs/reference/http-api.md": [ALL]},
    "tests/install/run.py": {"docs/install.md": ["sha256sum", ".deb", "cmake --install"]},
    "tests/k8s/base.py": {REPAIR: ["on_volume verify", "k delete pod $POD"]},
    "tests/k8s/lost.py": {KUBERNETES: ["skopeo", "out-of-service", "queue.replicas=4"], SECURITY: ["usersSecretName", "new-user soak", "helm test"]},
    "tests/k8s/secure.py": {TLS: ["require-verify"], "docs/operations/security.md": ["publish-token"]},
    "tests/k8s/swap.py": {"docs/from-nsqd.md": ["helm upgrade"]},
    "tests/k8s/trial.py": {KUBERNETES: ["values-trial.yaml", "ctl()", "helm uninstall"]},
    "tests/k8s/upgrade.py": {KUBERNETES: ["brokerConfig", "delete pvc"], UPGRADE: ["queue.image", "helm rollback"]},
}
NOT_PASTED = {
    "It builds or tests the whole tree, or pushes to a registry.": {
        "README.md": ["scripts/test"], "docs/install.md": ["scripts/build"], "docs/from-nsqd.md": ["skopeo"], KUBERNETES: ["# writes them"]},
    "It adds packages or a user to the machine.": {"docs/install.md": ["libisal2"], "docs/operations/servers.md": ["useradd"]},
    "It needs Docker.": {"docs/guides/testing.md": ["docker run"], "docs/operations/external-access.md": ["consume.py"]},
    "Its first two lines need cert-manager. tests/k8s/lost.py pastes the others.": {TLS: ["cert-manager.yaml"]},
    "It needs a cluster without the chart.": {KUBERNETES: ["k8s/operator.yaml"]},
    "It needs a cluster in a certain state, with the reader's Nodes, volumes, networks or images.": {
        KUBERNETES: ["kubectl uncordon", "rustqueuectl maintenance"], REPAIR: ["data-rustqueue-1", "patch pv"],
        "docs/operations/console.md": ["helm upgrade"], "docs/operations/external-access.md": ["helm upgrade"],
        "docs/operations/kodo.md": ["enabled=true", "producerRestartNonce", "condition=Ready", "enabled=false"]},
}
NO_COMMANDS = {"text", "toml", "yaml", "ini", "json", "python", "js", "ts", "typescript", "go"}


def commands(page):
    return [block for language, block in re.findall(r"(?ms)^ *```(\w*)\n(.*?)^ *```$", text(page)) if language not in NO_COMMANDS]


def entries(table):
    return [(page, words) for pages in table.values() for page, listed in pages.items() for words in listed]


def named(page, words):
    return {(page, block) for block in commands(page) if words in block}


def mistakes(block):
    """What shows without running it: its syntax, the files of this tree that it uses, its use of curl, its chart values and its image tags."""
    if subprocess.run(["bash", "-n", "-c", block], check=False).returncode != 0:
        yield "a syntax error"
    yield from (path + " does not exist" for path in re.findall(r"(?<!\S)(?:scripts|k8s|helm|examples)/[\w./-]+", block) if not (ROOT / path).exists())
    if "%header{" in block:
        yield "%header{} needs curl 7.84, and RHEL 9 has 7.76"
    for value in re.findall(r"--set(?:-string)? '?([\w.]+)", block):
        schema = json.loads(text("helm/rustqueue/values.schema.json"))
        for part in re.sub(r"(?<=brokerConfig).*", "", value).split("."):
            if (schema := schema.get("properties", {}).get(part)) is None:
                yield "the chart has no value " + value
                break
    yield from ("the image tag " + tag for tag in re.findall(r":(\d+\.\d+\.\d+)(?![.\d])", block) if tag != text("version.txt").strip())


def shown(blocks):
    return sorted("%s: %s" % (page, block.strip().partition("\n")[0]) for page, block in blocks)


report, files = Report(), tracked()
pages = ["README.md", *(name for name in files if re.fullmatch(r"docs/(?!contributing/).*\.md", name))]
calls = [ast.literal_eval(call) for name in files if name.endswith("_test.py") for call in re.findall(r'sandbox\.block(\(".*?", ".*?"\))', text(name))]
every, pasted, excused = (set().union(*(named(*entry) for entry in listed))
                          for listed in ([(page, ALL) for page in pages], calls + entries(PASTED), entries(NOT_PASTED)))
report.check("a test pastes each of the %d command blocks, except %d with a reason" % (len(every), len(excused)), shown(every - pasted - excused))
report.check("no block that a test pastes has such a reason", shown(pasted & excused))
report.check("the words of each test and entry name one block",
             ("%s: %s" % entry for entry in calls + entries(PASTED) + entries(NOT_PASTED) if entry[1] != ALL and len(named(*entry)) != 1))
report.check("each listed test reads its pages",
             ("%s: %s" % (test, page) for test, read in PASTED.items() for page in read if page.rpartition("/")[2] not in text(test)))
report.check("each block names what exists", ("%s: %s" % (page, mistake) for page, block in sorted(every) for mistake in mistakes(block)))
report.end()
