"""The shared libraries that an archive carries, so that its programs need only the host's C library."""
import pathlib, platform, re, subprocess, sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
PACKAGES = (ROOT / "packaging" / "libraries.txt").read_text().split()
C_LIBRARY = re.compile(r"(libc|libm|libdl|libpthread|librt|ld-linux.*)\.so\.\d+")


def root_for(processor: str) -> pathlib.Path:
    """The file system that has the libraries for this processor. scripts/release/sysroot makes the foreign one."""
    return pathlib.Path("/") if processor == platform.machine() else ROOT / "build" / ("sysroot-" + processor)


def needed(path: pathlib.Path) -> list[str]:
    dynamic = subprocess.run(["readelf", "--dynamic", str(path)], stdout=subprocess.PIPE, text=True, check=True, env={"PATH": "/usr/bin:/bin"})
    return [name for name in re.findall(r"\(NEEDED\).*\[(.*)\]", dynamic.stdout) if not C_LIBRARY.fullmatch(name)]


def own_folder(programs: pathlib.Path) -> pathlib.Path:
    """Where cmake/runtime.cmake has put the compiler's libstdc++ for the programs of this folder."""
    folder = programs.resolve().parent / "lib/rustqueue"
    if not (folder / "libstdc++.so.6").is_file():
        sys.exit(f"Error: {folder} has no libstdc++.so.6, and Debian's is too old for the programs. Copy it from their build.")
    return folder


def bundle(programs: list[pathlib.Path], processor: str) -> dict[str, bytes]:
    """The libraries that the programs load, directly or not, and their licences, by their path in the archive."""
    root = root_for(processor)
    folders = [own_folder(programs[0].parent), *(root / folder / (processor + "-linux-gnu") for folder in ("usr/lib", "lib"))]
    found: dict[str, pathlib.Path] = {}
    unread = list(programs)
    while unread:
        for name in set(needed(unread.pop())).difference(found):
            paths = [folder / name for folder in folders if (folder / name).is_file()]
            if not paths:
                sys.exit("Error: the library %s is not in %s" % (name, " or ".join(map(str, folders))))
            found[name] = paths[0]
            unread.append(paths[0])
    files = {"lib/rustqueue/" + name: path for name, path in found.items()}
    files |= {"lib/rustqueue/licenses/" + package: root / "usr/share/doc" / package / "copyright" for package in PACKAGES}
    return {name: path.read_bytes() for name, path in sorted(files.items())}
