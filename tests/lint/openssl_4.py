"""The sources that use OpenSSL compile with its version 4 without a warning, and the tests of TlsMachine pass with it.

    python3 -m tests.lint.openssl_4 BUILD_DIR     after a build of rq_base there; micromamba installs OpenSSL into the user's cache
"""
import concurrent.futures, json, os, re, shlex, subprocess, sys
from pathlib import Path

from tests.lint.common import CODE, text, tracked
from tests.support import ROOT
from tests.support.report import Report

VERSION = "4.0.1"
# With the objects of core/base, these make the test program.
LINKED = ("io/real/tls.cc", "io/real/tls_context.cc", "io/real/errors.cc", "tests/io/identity.cc", "tests/io/tls_machine_test.cc")


def failure_of(*words: str | Path) -> list[str]:
    done = subprocess.run(words, cwd=ROOT, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    return [done.stdout[-3000:] or f"exit status {done.returncode}"] if done.returncode else []


def installed() -> Path:
    prefix = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "rustqueue" / f"openssl-{VERSION}"
    if not (prefix / "complete").exists():
        for wrong in failure_of("micromamba", "create", "--yes", "--prefix", prefix, "--override-channels", "--channel", "conda-forge",
                                f"openssl={VERSION}"):
            sys.exit("Error: micromamba failed: " + wrong)
        (prefix / "complete").touch()
    return prefix


def users_of_openssl() -> list[str]:
    """The sources that include its headers, by themselves or through one header of this tree."""
    files = {name: text(name) for name in tracked() if name.split("/")[0] in CODE and name.endswith((".h", ".hpp", ".cc", ".cpp"))}
    direct = {name for name, source in files.items() if "#include <openssl/" in source}

    def includes(name: str) -> set[str]:
        return {path for each in re.findall(r'#include "(.*)"', files[name]) for path in (each, str(Path(name).parent / each))}
    return [name for name in files if name.endswith((".cc", ".cpp")) and (name in direct or includes(name) & direct)]


def main() -> None:
    build, prefix, report = Path(sys.argv[1]).absolute(), installed(), Report()
    out = build / "openssl-4"
    out.mkdir(exist_ok=True)
    commands = json.loads((build / "compile_commands.json").read_text())
    compiler, *words = shlex.split(next(each["command"] for each in commands if "/rq_real_" in each["file"]))
    flags = ["-std=c++23", "-Werror", f"-I{ROOT}", f"-I{build}/generated", "-isystem", f"{prefix}/include", '-DRQ_PROGRAM=""',
             *(word for word in words if word.startswith(("-D", "-W")) and word != "-Winvalid-pch")]

    def object_of(source: str) -> Path:
        return out / (Path(source).stem + ".o")

    def compile_one(source: str) -> list[str]:
        return failure_of(compiler, *flags, source, *(("-c", "-o", str(object_of(source))) if source in LINKED else ("-fsyntax-only",)))
    sources = sorted({*users_of_openssl(), *LINKED})
    with concurrent.futures.ThreadPoolExecutor(int(os.environ.get("JOBS", os.cpu_count() or 2))) as pool:
        report.check(f"{len(sources)} sources compile with OpenSSL {VERSION}", sum(pool.map(compile_one, sources), []))
    if not report.failed:
        program, base = out / "test_tls", (build / "CMakeFiles/rq_base.dir").glob("unity/*.o")
        # The prefix has a libgcc of its own, so it is no place to search for other libraries when linking.
        libraries = [prefix / "lib/libssl.so", prefix / "lib/libcrypto.so", f"-Wl,-rpath,{prefix}/lib"]
        report.check("the tests of TlsMachine pass with it",
                     failure_of(compiler, *map(object_of, LINKED), *base, *libraries, "-lgtest_main", "-lgtest", "-lfmt", "-lisal",
                                "-lboost_json", "-o", program) or failure_of(program))
    report.end()


if __name__ == "__main__":
    main()
