"""Finds the places of a C++ source that can be mutated, and puts mutations behind the switch of switch.h.

It relies on the formatter, which begins each statement on a line of its own.
"""
import dataclasses
import re
from collections.abc import Iterator, Sequence

COMMENT_OR_LITERAL = re.compile(r"""//[^\n]*|R"(\w*)\((?s:.*?)\)\1"|"(?:\\.|[^"\\\n])*"|(?<!\w)'(?:\\.|[^'\\\n])'""")
CONDITION = re.compile(r"\bif \(")
CALL = re.compile(r"(?<=[;{}:])\s*\n +(?:if \([^\n;]*\) )?([a-z_][\w:.>\[\]-]*\([^\n;]*\);) *$", re.M)
COMPARISON = re.compile(r" ([<>]=?) ")
ONE = re.compile(r"(?<= [-+] )1(?![\w'.])")
# Checks, probes, forced rare paths and log lines are not the behaviour under test, and a constant expression cannot ask the switch.
EXEMPT = re.compile(r"RQ_[A-Z]+|buggify|\blog\.log\(|constexpr|static_assert")


@dataclasses.dataclass(frozen=True)
class Site:
    path: str
    line: int
    kind: str
    begin: int
    end: int
    before: str
    after: str

    def __str__(self) -> str:
        return " ".join(f"{self.path}:{self.line}: {self.kind}: `{self.before}` -> `{self.after}`".split())

    def overlaps(self, other: "Site") -> bool:
        """Mutations of the very same text do not count, because their switches can be nested."""
        nested = (self.begin, self.end) == (other.begin, other.end)
        return self.path == other.path and self.begin < other.end and other.begin < self.end and not nested

    def switched(self, number: int, otherwise: str) -> str:
        if self.kind == "dropped call":
            return f"{{ if (!rq_mutant({number})) {self.before} }}"
        if self.before == "1":
            return f"!rq_mutant({number})"
        return f"rq_mutant({number}) ? static_cast<bool>({self.after}) : static_cast<bool>({otherwise})"


def top_level(code: str, begin: int) -> str:
    """The code up to the bracket that closes the one before `begin`, with whatever stands in inner brackets blanked out."""
    depth, out = 0, ""
    for char in code[begin:]:
        depth += (char in "([{") - (char in ")]}")
        if depth < 0:
            break
        out += "_" if depth else char
    return out


def changed_conditions(text: str, outline: str) -> Iterator[tuple[str, str]]:
    yield "negated condition", f"!({text})"
    operator = "||" if "||" in outline else "&&"
    cuts = [-2, *(match.start() for match in re.finditer(re.escape(operator), outline)), len(text)]
    terms = [text[first + 2:last] for first, last in zip(cuts, cuts[1:])]
    for dropped in range(len(terms)):
        yield "dropped condition", operator.join(terms[:dropped] + terms[dropped + 1:]) or "false"
    for match in COMPARISON.finditer(outline):
        yield "off by one", text[:match.start(1)] + (match[1][0] if "=" in match[1] else match[1] + "=") + text[match.end(1):]


def sites_of(path: str, source: str) -> list[Site]:
    code = COMMENT_OR_LITERAL.sub(lambda match: re.sub(".", " ", match[0]), source)
    found: list[Site] = []

    def add(kind: str, begin: int, end: int, after: str) -> None:
        statement = code[max(code.rfind(char, 0, begin) for char in ";{}") + 1:end]
        if not EXEMPT.search(statement):
            found.append(Site(path, source.count("\n", 0, begin) + 1, kind, begin, end, source[begin:end], after))

    for match in CONDITION.finditer(code):
        whole = top_level(code, match.end())
        outline, end = whole.rpartition(";")[2], match.end() + len(whole)
        if not re.search(r" =\s| \? ", outline):  # A declaration cannot stand in an expression, and a choice has no terms.
            for kind, after in changed_conditions(source[end - len(outline):end], outline):
                add(kind, end - len(outline), end, after)
    for match in CALL.finditer(code):
        add("dropped call", match.start(1), match.end(1), "")
    for match in ONE.finditer(code):
        add("off by one", match.start(), match.end(), "0")
    return found


def with_switches(source: str, numbered: Sequence[tuple[int, Site]]) -> str:
    texts: dict[tuple[int, int], str] = {}
    for number, site in numbered:
        texts[site.begin, site.end] = site.switched(number, texts.get((site.begin, site.end), site.before))
    for (begin, end), text in sorted(texts.items(), reverse=True):
        source = source[:begin] + text + source[end:]
    return '#include "scripts/mutation/switch.h"\n' + source
