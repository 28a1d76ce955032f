"""Writes what a build with fault injection compiles: patched copies of sources, and the catalogue's table.

    generate.py BUILD_DIR    writes them into BUILD_DIR/planted
    generate.py              lists the sources that get a copy
"""
import json
import os
import pathlib
import sys
from collections.abc import Sequence

import catalogue


def write_if_changed(path: pathlib.Path, content: str) -> None:
    if not path.exists() or path.read_text(encoding="utf-8") != content:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(content, encoding="utf-8")


def table_of(bugs: Sequence[catalogue.Bug]) -> str:
    rows = ([bug.name, bug.what, catch.simulation, catch.plan, catch.seeds_max] for bug in bugs for catch in bug.catches)
    return ('#include "sim/plants/catalogue.h"\n\nstd::span<const rq::sim::Plant> rq::sim::catalogue() {\n  static constexpr Plant kAll[] = {\n'
            + "".join("      {%s},\n" % json.dumps(row, ensure_ascii=False)[1:-1] for row in rows) + "  };\n  return kAll;\n}\n")


def main() -> None:
    bugs = catalogue.read()
    files = [file for file in catalogue.files_of(bugs) if (catalogue.ROOT / file).is_file()]
    if len(sys.argv) == 1:
        print(*files, sep=";", end="")
        return
    build = pathlib.Path(sys.argv[1]).resolve()
    write_if_changed(build / "planted" / "catalogue.cc", table_of(bugs))
    for file in files:
        source, complaints = catalogue.patched(file, (catalogue.ROOT / file).read_text(encoding="utf-8"), bugs)
        # An outdated entry must not keep anyone from compiling in the middle of a change. scripts/check fails for it.
        for complaint in complaints:
            print("sim/plants: warning:", complaint)
        original = os.path.relpath(catalogue.ROOT / file, build)
        write_if_changed(build / "planted" / file, f'#include "sim/plants/planted.h"\n#line 1 "{original}"\n{source}')


if __name__ == "__main__":
    main()
