"""The rules of the simulations, as their own sources state them. `rules.py FILE` writes their table for rustqueue-sim.

A rule is a comment line such as `//  V1 Once a Broker ...` with its indented continuation, or a drill, whose name is its sentence.
`I1` is no rule, but an invariant of one file. The sentence of a timing rule begins with `(timing)`.
"""
import dataclasses
import json
import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
STATED = re.compile(r"^//  (?!I\d)([A-Z]+\d+) +(.*(?:\n//  (?! ?[A-Z]+\d+ ).*)*)", re.M)
DRILL = re.compile(r"^void (\w+)\(\w+Scene& s\) \{", re.M)


@dataclasses.dataclass(frozen=True)
class Rule:
    name: str
    sentence: str
    place: str
    timing: bool


def read(root: pathlib.Path = ROOT) -> list[Rule]:
    rules = []
    for path in sorted(path for folder in ("ledger", "sim") for path in (root / folder).rglob("*") if path.suffix in (".h", ".cc")):
        text = path.read_text(encoding="utf-8")
        found = [(match, " ".join(match[2].replace("\n//", " ").split())) for match in STATED.finditer(text)]
        found += [(match, match[1].replace("_", " ").capitalize() + ".") for match in DRILL.finditer(text)]
        for match, sentence in found:
            line = text.count("\n", 0, match.start()) + 1
            rules.append(Rule(match[1], sentence, f"{path.relative_to(root)}:{line}", sentence.startswith("(timing) ")))
    return rules


def clashes(rules: list[Rule]) -> list[str]:
    first: dict[str, Rule] = {}
    return [f"{rule.place}: the rule {rule.name} is also in {first[rule.name].place}"
            for rule in rules if first.setdefault(rule.name, rule) is not rule]


def main() -> None:
    rules = read()
    if repeated := clashes(rules):
        sys.exit("\n".join(repeated))
    rows = "".join(f"      {{{json.dumps(dataclasses.astuple(rule), ensure_ascii=False)[1:-1]}}},\n" for rule in rules)
    pathlib.Path(sys.argv[1]).write_text(
        '#include "sim/kit/rules.h"\n\nstd::span<const rq::sim::Rule> rq::sim::rules() {\n'
        f"  static constexpr Rule kAll[] = {{\n{rows}  }};\n  return kAll;\n}}\n", encoding="utf-8")


if __name__ == "__main__":
    main()
