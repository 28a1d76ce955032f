"""Prints the Python library's reference as Markdown, from what Griffe finds in its source."""
import pathlib
import re
import textwrap
from collections.abc import Iterator

import griffe

LIBRARY = pathlib.Path(__file__).resolve().parents[2] / "clients/python"
WIDTH = 100
# The classes that users call, in the order in which they meet them. Every other class is an error or a value.
CALLED = ("Client", "Topic", "Worker", "AsyncClient", "AsyncTopic", "AsyncWorker")


def code(*lines: str) -> str:
    return "\n".join(["```python", *lines, "```"])


def item(name: str, comment: str) -> str:
    return f"- `{name}`" + (" — " + " ".join(comment.split()) if comment else "")


def sections(part: griffe.Object) -> list[griffe.DocstringSection]:
    return part.docstring.parse("google", warnings=False) if part.docstring else []


def comment(part: griffe.Object) -> Iterator[str]:
    for section in sections(part):
        if isinstance(section, griffe.DocstringSectionText):
            yield section.value
        elif isinstance(section, griffe.DocstringSectionParameters):
            yield "\n".join(item(each.name, each.description) for each in section.value)
        elif isinstance(section, griffe.DocstringSectionRaises):
            yield from (f"Raises `{each.annotation}`: {each.description}" for each in section.value)
        elif not isinstance(section, griffe.DocstringSectionAttributes):
            raise SystemExit(f"{part.path}: the reference can't show a docstring's {section.kind.value}")


def signature(function: griffe.Function, name: str) -> str:
    kinds, parameters = griffe.ParameterKind, []
    for each in function.parameters:
        if each.kind is kinds.keyword_only and "*" not in parameters:
            parameters.append("*")
        stars = {kinds.var_positional: "*", kinds.var_keyword: "**"}.get(each.kind or kinds.positional_only, "")
        if each.name != "self":
            default = f" = {each.default}" if each.default and not stars else ""
            parameters.append(f"{stars}{each.name}: {each.annotation}{default}")
    start = f"{'async ' * ('async' in function.labels)}{name}("
    returns = "Worker" if str(function.returns) == "W" else function.returns  # The clients' shared base is generic.
    end = ")" if function.name == "__init__" else f") -> {returns}"
    line = start + ", ".join(parameters) + end
    return line if len(line) <= WIDTH else "\n".join([start, *(f"    {each}," for each in parameters), end])


def call(function: griffe.Function, heading: str) -> Iterator[str]:
    yield heading
    yield code(*(f"@{each.value}" for each in function.decorators),
               *(signature(each, function.name) for each in function.overloads or [function]))
    yield from comment(function)


def public(owner: griffe.Class) -> list[griffe.Object]:
    found = (each.final_target if isinstance(each, griffe.Alias) else each for each in owner.all_members.values())
    return sorted((each for each in found if not each.name.startswith("_")), key=lambda each: each.parent is not owner)


def attributes(owner: griffe.Class) -> Iterator[str]:
    described = {each.name: each.description for base in (owner, *owner.mro()) for section in sections(base)
                 if isinstance(section, griffe.DocstringSectionAttributes) for each in section.value}
    for each in public(owner):
        if isinstance(each, griffe.Attribute):
            text = described.get(each.name) or (each.docstring.value if each.docstring else "")
            is_member = any("Enum" in str(base) for base in owner.bases)
            yield item(f"{each.name}: {each.annotation}" if each.annotation and not is_member else each.name, text)


def class_section(owner: griffe.Class, level: str) -> Iterator[str]:
    yield f"{level} {owner.name}"
    yield from comment(owner)
    bases = [f"`{base}`" for base in owner.bases if not str(base).startswith("_")]
    yield f"Derives from {' and '.join(bases)}." if bases else ""
    # A worker or a Topic comes from a client, and a dataclass takes its attributes.
    made_by_users = owner.name.endswith("Client") or is_error(owner)
    if made_by_users and "__init__" in (owner.members if is_error(owner) else owner.all_members):
        constructor = owner.all_members["__init__"]
        constructor = constructor.final_target if isinstance(constructor, griffe.Alias) else constructor
        assert isinstance(constructor, griffe.Function)
        yield code(signature(constructor, owner.name))
        yield from comment(constructor)
    if listed := "\n".join(attributes(owner)):
        yield "Attributes:\n\n" + listed
    methods = [each for each in public(owner) if isinstance(each, griffe.Function)]
    if owner.name in ("AsyncClient", "AsyncTopic"):
        awaited = ", ".join(f"`{each.name}`" for each in methods if "async" in each.labels)
        yield f"It has the same calls as `{owner.name.removeprefix('Async')}`. Await these: {awaited}."
        return
    for method in methods:
        yield from call(method, f"{level}# {owner.name}.{method.name}")


def is_error(owner: griffe.Class) -> bool:
    return any(str(base) == "Exception" for each in (owner, *owner.mro()) for base in each.bases)


def helper_types(package: griffe.Module, text: str) -> Iterator[str]:
    """The definitions of the unexported type names that `text` uses."""
    found: dict[str, str] = {}
    for module in package.modules.values():
        for each in module.members.values():
            is_type = re.fullmatch(r"([A-Z][a-z]+)+", each.name) and isinstance(each, griffe.Object)
            if is_type and each.name not in (package.exports or ()):
                found.setdefault(each.name, textwrap.dedent(each.source))
    shown: list[str] = []
    while used := [name for name in found if re.search(rf"[\[ ]{name}[\],\[ \n)]", text)]:
        shown += (found.pop(name) for name in used)
        text = "\n".join(shown) + "\n"
    yield from sorted(shown, key=lambda source: source.startswith("class "))


def reference(package: griffe.Module) -> Iterator[str]:
    classes = {str(name): package[str(name)].final_target for name in package.exports or ()}
    for name in CALLED:
        yield from class_section(classes.pop(name), "##")
    for title, wanted in (("Errors", True), ("Values", False)):
        yield "## " + title
        for each in classes.values():
            if is_error(each) == wanted:
                yield from class_section(each, "###")
    yield "## Testing"
    for name in package["testing"].exports:
        yield from call(package[f"testing.{name}"], f"### testing.{name}")


def main() -> None:
    package = griffe.load("rustqueue", search_paths=[LIBRARY])
    assert isinstance(package, griffe.Module)
    text = "\n\n".join(filter(None, reference(package)))
    signatures = "".join(re.findall(r"(?s)```python(.*?)```", text))
    print(text, "## Type aliases", "The signatures above use these names, which the package doesn't export.",
          code(*helper_types(package, signatures)), sep="\n\n")


if __name__ == "__main__":
    main()
