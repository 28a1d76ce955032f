#!/usr/bin/env python3
"""Makes the assets of a release; scripts/package says how it is called.

Exit status 2 is wrong use. 1: the version is not the same everywhere, the tree has changes that are not committed, or something to be packed is missing or for another processor or version.
"""
import argparse, gzip, hashlib, pathlib, platform, re, subprocess, sys, tarfile, tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "k8s" / "images"))
import archive, clients, debian, libraries
import version as versions

PROGRAMS = ("rustqueued", "rustqueue-discovery", "rustqueue-proxy", "rustqueue-bench", "rustqueuectl", "rustqueue-console", "rustqueue-operator", "rustqueue-ledger")
PROCESSORS = {"x86_64": "amd64", "aarch64": "arm64"}      # as archive.machine_of() calls them
CHART = "helm/rustqueue/"


def fail(why: str) -> None:
    sys.exit("Error: " + why)


def git(*arguments: str) -> bytes:
    done = subprocess.run(["git", *arguments], cwd=ROOT, stdin=subprocess.DEVNULL, capture_output=True)
    if done.returncode != 0:
        fail("a release is made of a commit, and git says: " + done.stderr.decode(errors="replace").strip())
    return done.stdout


def write(out: pathlib.Path, name: str, content: bytes) -> None:
    part = out / (name + ".part")
    part.write_bytes(content)
    part.replace(out / name)
    print(out / name)


def packed(tar: bytes) -> bytes:
    return gzip.compress(tar, 6, mtime=0)


def built(folder: str, command: str, *arguments: str) -> pathlib.Path:
    """The folder that a script of this tree fills."""
    if subprocess.run([str(ROOT / command), *arguments], stdin=subprocess.DEVNULL, stdout=sys.stderr).returncode != 0:
        fail(command + " failed")
    return ROOT / folder


def program(path: pathlib.Path, version: str, processor: str) -> bytes:
    """Its content, when it is what its name says."""
    if not path.is_file():
        fail("no program %s in %s" % (path.name, path.parent))
    content = path.read_bytes()
    machine = archive.machine_of(content)
    if machine != PROCESSORS[processor]:
        fail("%s is %s, not for %s" % (path, "for " + machine if machine else "no program", processor))
    if not re.search(rb"(?<![0-9])%s(?![0-9])" % re.escape(version.encode()), content):
        fail("%s is not of version %s" % (path, version))
    if b"built with RQ_FAULT_INJECTION" in content:
        fail("%s contains planted bugs, since it was built with RQ_FAULT_INJECTION; package the programs of scripts/build" % path)
    return content


def files_in(folder: pathlib.Path) -> dict[str, bytes]:
    return {path.relative_to(folder).as_posix(): path.read_bytes() for path in sorted(folder.rglob("*")) if path.is_file()}


def binaries(version: str, processor: str, programs: pathlib.Path, ui: pathlib.Path) -> bytes:
    layer, top = archive.Layer(), "rustqueue-%s/" % version
    for name in PROGRAMS:
        layer.add(top + "bin/" + name, tarfile.REGTYPE, 0o755, program(programs / name, version, processor))
    layer.add(top + "bin/rustqueue-nsqd", tarfile.SYMTYPE, 0o777, target="rustqueued")
    if libraries.root_for(processor).is_dir():
        for name, content in libraries.bundle([programs / name for name in PROGRAMS], processor).items():
            layer.add(top + name, tarfile.REGTYPE, 0o644, content)
    else:
        print("warning: this archive has no libraries, since %s does not exist" % libraries.root_for(processor), file=sys.stderr)
    for name, content in files_in(ui).items():
        layer.add(top + "console-ui/" + name, tarfile.REGTYPE, 0o644, content)
    for source, name in (("packaging/README.md", "README.md"), ("rustqueued.example.toml", "rustqueue.example.toml"),
                         (CHART + "dashboards/rustqueue.json", "grafana-dashboard.json")):
        layer.add(top + name, tarfile.REGTYPE, 0o644, (ROOT / source).read_bytes())
    return layer.finish()


def deb(version: str, processor: str, programs: pathlib.Path, ui: pathlib.Path) -> bytes:
    contents = {name: program(programs / name, version, processor) for name in PROGRAMS}
    return debian.package(version, PROCESSORS[processor], contents, files_in(libraries.own_folder(programs)), files_in(ui),
                          git("log", "-1", "--format=%ct").decode().strip())


def images(version: str, processor: str, programs: pathlib.Path) -> dict[str, bytes]:
    for name in PROGRAMS:
        program(programs / name, version, processor)
    with tempfile.TemporaryDirectory() as folder:
        for which in ((), ("--nsqd",)):
            built(folder, "k8s/images/build", "--programs", str(programs.resolve()), "--into", folder, *which)
        return {"%s-%s-image-%s.tar" % (path.stem, version, processor): path.read_bytes() for path in sorted(pathlib.Path(folder).iterdir())}


def joined_images(out: pathlib.Path, version: str) -> dict[str, bytes]:
    """Each image that `out` holds for every processor, as one archive from which a Node takes its own."""
    made = {}
    for name in sorted({path.name.rpartition("-")[0] for path in out.glob("rustqueue*-%s-image-*.tar" % version)}):
        parts = [out / ("%s-%s.tar" % (name, processor)) for processor in PROCESSORS]
        if missing := [part.name for part in parts if not part.is_file()]:
            print("%s.tar is not made without %s" % (name, ", ".join(missing)), file=sys.stderr)
            continue
        with tempfile.TemporaryDirectory() as folder:
            archive.join(pathlib.Path(folder) / "joined.tar", parts)
            made[name + ".tar"] = (pathlib.Path(folder) / "joined.tar").read_bytes()
    return made


def committed(folder: str) -> dict[str, bytes]:
    """The files that git knows in a folder, by their paths inside it."""
    names = git("ls-files", "-z", folder).decode().split("\0")[:-1]
    return {name.removeprefix(folder): (ROOT / name).read_bytes() for name in names}


def client_libraries(version: str) -> dict[str, bytes]:
    return {clients.WHEEL % version: clients.wheel(version, committed("clients/python/")),
            clients.TARBALL % version: packed(clients.npm_tar(committed("clients/typescript/")))}


def chart() -> bytes:
    layer = archive.Layer()
    for name, content in committed(CHART).items():
        if not name.rpartition("/")[2].startswith("."):      # as its .helmignore has it
            layer.add("rustqueue/" + name, tarfile.REGTYPE, 0o644, content)
    return layer.finish()


def sums(out: pathlib.Path, version: str) -> None:
    wanted = ["rustqueue-%s%s" % (version, end) for end in ("-linux-x86_64.tar.gz", "-linux-aarch64.tar.gz", "-source.tar.gz", ".tgz")]
    wanted += [clients.WHEEL % version, clients.TARBALL % version]
    there = [name for name in wanted if (out / name).is_file()]
    further = sorted(path.name for pattern in ("rustqueue_%s_*.deb", "rustqueue*-%s-image*.tar") for path in out.glob(pattern % version))
    write(out, "SHA256SUMS-" + version, "".join("%s  %s\n" % (hashlib.sha256((out / name).read_bytes()).hexdigest(), name) for name in there + further).encode())
    if there != wanted:
        print("still missing: " + ", ".join(name for name in wanted if name not in there), file=sys.stderr)


def command_line() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="scripts/package", usage="scripts/package binaries|deb V [OUT] x86_64|aarch64 [--programs FOLDER] [--ui FOLDER]\n"
                                                                   "       scripts/package images V [OUT] [--programs FOLDER]\n"
                                                                   "       scripts/package common V [OUT]")
    parser.add_argument("mode", choices=("binaries", "deb", "images", "common"))
    parser.add_argument("version", metavar="V")
    parser.add_argument("rest", nargs="*")
    parser.add_argument("--programs", type=pathlib.Path)
    parser.add_argument("--ui", type=pathlib.Path)
    line = parser.parse_intermixed_args()
    if not re.fullmatch(versions.NUMBER, line.version):
        parser.error("\"%s\" is no version: major.minor.patch" % line.version)
    line.processor = platform.machine()
    if line.mode == "images" and line.ui:
        parser.error("the images take the page from build/ui, not from --ui")
    if line.mode in ("binaries", "deb"):
        line.processor = line.rest.pop() if line.rest else "none"
        if line.processor not in PROCESSORS:
            parser.error("the last word is the architecture, %s, not \"%s\"" % (" or ".join(PROCESSORS), line.processor))
    if len(line.rest) > 1:
        parser.error("one folder for the assets, not %s" % " ".join(line.rest))
    line.out = pathlib.Path(line.rest[0]) if line.rest else ROOT / "build" / "assets"
    return line


def assets(line: argparse.Namespace) -> dict[str, bytes]:
    if line.mode == "common":
        source = git("-c", "tar.umask=0022", "archive", "--format=tar", "--prefix=rustqueue-%s/" % line.version, "HEAD")
        return {"rustqueue-%s-source.tar.gz" % line.version: packed(source), "rustqueue-%s.tgz" % line.version: packed(chart()),
                **client_libraries(line.version), **joined_images(line.out, line.version)}
    cross = platform.machine() != line.processor
    if line.programs is None and cross and line.processor != "aarch64":
        fail("programs for %s are built on such a machine, not on %s; --programs takes them from a folder" % (line.processor, platform.machine()))
    ui = line.ui or built("build/ui", "scripts/ui", "build")
    if not (ui / "index.html").is_file():
        fail("no page of the Console in %s: index.html is missing" % ui)
    programs = line.programs or built("build/package-aarch64/bin" if cross else "build/package/bin", "scripts/release/programs",
                                      *(["--aarch64"] if cross else []), *PROGRAMS)
    if line.mode == "images":
        return images(line.version, line.processor, programs)
    if line.mode == "deb":
        return {"rustqueue_%s_%s.deb" % (line.version, PROCESSORS[line.processor]): deb(line.version, line.processor, programs, ui)}
    return {"rustqueue-%s-linux-%s.tar.gz" % (line.version, line.processor): packed(binaries(line.version, line.processor, programs, ui))}


def main() -> None:
    line = command_line()
    wrong = versions.out_of_step(ROOT, line.version)
    if wrong:
        fail("not everything is of version %s:\n    %s" % (line.version, "\n    ".join(wrong)))
    changed = git("diff", "--name-only", "HEAD").decode().split()
    if changed:
        fail("a release is made of a commit, and these files differ from it: " + ", ".join(changed))
    made = assets(line)
    line.out.mkdir(parents=True, exist_ok=True)
    for name, content in made.items():
        write(line.out, name, content)
    sums(line.out, line.version)


if __name__ == "__main__":
    main()
