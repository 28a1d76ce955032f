#!/usr/bin/env python3
"""Makes an image archive of files, with the standard library alone: an OCI layout that containerd, skopeo and podman take, with the list that `docker load` reads.

    archive.py OUT.tar NAME:TAG [--entrypoint JSON] [--cmd JSON] [--user U] [--workdir DIR] [--port N]... [--env K=[V]]... [--label K=V]...
               [--directory PATH[:MODE[:OWNER]]]... [--link LINK=TARGET]... [--base OTHER.tar] FILE=PATH[:MODE]...
    archive.py --join OUT.tar ONE.tar OTHER.tar...      one image for several processors

The same files make the same bytes. With --base they lie over those of another archive, whose settings and variables hold where none
are given. A variable without a value is removed. The processor is that of the programs among the files; two kinds in one image are
refused.
"""
import argparse, dataclasses, gzip, hashlib, io, json, pathlib, struct, sys, tarfile
from typing import Any

MACHINES = {62: "amd64", 183: "arm64"}      # of an ELF file, as images call them
PATH = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
OCI = "application/vnd.oci.image."


def machine_of(content: bytes) -> str | None:
    if content[:4] != b"\x7fELF":
        return None
    number = struct.unpack("<H" if content[5] == 1 else ">H", content[18:20])[0]
    return MACHINES.get(number, "machine %d" % number)


def full_name(name: str) -> str:
    """What containerd looks for when a Pod asks for NAME."""
    first = name.split("/")[0]
    if "/" in name and (first == "localhost" or "." in first or ":" in first):
        return name
    return "docker.io/" + (name if "/" in name else "library/" + name)


class Layer:
    """A tar file without times, so that only its content decides what it is."""

    def __init__(self) -> None:
        self.bytes, self.seen = io.BytesIO(), {""}
        self.machines: dict[str, str] = {}
        self.tar = tarfile.open(fileobj=self.bytes, mode="w", format=tarfile.GNU_FORMAT)

    def add(self, path: str, kind: bytes, mode: int, content: bytes = b"", target: str = "", owner: int = 0) -> None:
        path = path.strip("/")
        if path in self.seen:
            if kind == tarfile.DIRTYPE:
                return
            sys.exit("Error: /%s is there twice" % path)
        self.add(path.rpartition("/")[0], tarfile.DIRTYPE, 0o755)
        entry = tarfile.TarInfo(path)
        entry.type, entry.mode, entry.size, entry.linkname, entry.uid = kind, mode, len(content), target, owner
        self.tar.addfile(entry, io.BytesIO(content))
        self.seen.add(path)
        machine = machine_of(content)
        if machine:
            self.machines.setdefault(machine, path)

    def finish(self) -> bytes:
        self.tar.close()
        return self.bytes.getvalue()


@dataclasses.dataclass
class Blobs:
    """What an archive holds, by digest."""
    content: dict[str, bytes] = dataclasses.field(default_factory=dict)

    def add(self, blob: bytes, kind: str, **more: object) -> dict[str, object]:
        digest = hashlib.sha256(blob).hexdigest()
        self.content[digest] = blob
        return {"mediaType": OCI + kind, "digest": "sha256:" + digest, "size": len(blob), **more}


def as_json(value: object) -> bytes:
    return json.dumps(value, sort_keys=True, separators=(",", ":")).encode()


def write(out: pathlib.Path, blobs: Blobs, index: bytes, listing: object) -> None:
    files = {"oci-layout": b'{"imageLayoutVersion":"1.0.0"}', "index.json": index, "manifest.json": as_json(listing)}
    files.update(("blobs/sha256/" + digest, blob) for digest, blob in sorted(blobs.content.items()))
    part = out.with_suffix(".part")
    with tarfile.open(part, "w", format=tarfile.GNU_FORMAT) as tar:
        for path, content in files.items():
            entry = tarfile.TarInfo(path)
            entry.size = len(content)
            tar.addfile(entry, io.BytesIO(content))
    part.replace(out)


def read(archive: pathlib.Path) -> dict[str, bytes]:
    with tarfile.open(archive) as tar:
        return {entry.name: tar.extractfile(entry).read() for entry in tar if entry.isfile()}      # type: ignore[union-attr]


def make(out: pathlib.Path, name: str, layer: Layer, config: dict[str, object], variables: list[str], base: pathlib.Path | None) -> str:
    if len(layer.machines) > 1:
        sys.exit("Error: programs for different processors: " + ", ".join("%s (/%s)" % found for found in sorted(layer.machines.items())))
    raw, blobs = layer.finish(), Blobs()
    settings: dict[str, Any] = {"created": "1970-01-01T00:00:00Z", "architecture": next(iter(layer.machines), "amd64"), "os": "linux", "config": {},
                "rootfs": {"type": "layers", "diff_ids": []}}
    layers: list[dict[str, object]] = []
    if base:
        below = read(base)
        [listed] = json.loads(below["manifest.json"])
        settings = json.loads(below[listed["Config"]])
        layers = [blobs.add(below[path], "layer.v1.tar+gzip") for path in listed["Layers"]]
        if layer.machines and settings["architecture"] not in layer.machines:
            sys.exit("Error: %s is for %s" % (base, settings["architecture"]))
    settings["config"].update((key, value) for key, value in config.items() if value)
    environment = dict(each.split("=", 1) for each in (*settings["config"].get("Env", [PATH]), *variables))
    settings["config"]["Env"] = ["%s=%s" % (key, value) for key, value in environment.items() if value]
    settings["rootfs"]["diff_ids"].append("sha256:" + hashlib.sha256(raw).hexdigest())
    layers.append(blobs.add(gzip.compress(raw, 6, mtime=0), "layer.v1.tar+gzip"))
    described = blobs.add(as_json(settings), "config.v1+json")
    manifest = blobs.add(as_json({"schemaVersion": 2, "mediaType": OCI + "manifest.v1+json", "config": described, "layers": layers}), "manifest.v1+json")
    names = {"io.containerd.image.name": full_name(name), "org.opencontainers.image.ref.name": name.rpartition(":")[2]}
    platform = {key: settings[key] for key in ("architecture", "os")}
    index = {"schemaVersion": 2, "mediaType": OCI + "index.v1+json", "manifests": [{**manifest, "platform": platform, "annotations": names}]}
    path = [str(part["digest"]).replace("sha256:", "blobs/sha256/") for part in (described, *layers)]
    write(out, blobs, as_json(index), [{"Config": path[0], "RepoTags": [name], "Layers": path[1:]}])
    return str(manifest["digest"])


def join(out: pathlib.Path, parts: list[pathlib.Path]) -> str:
    """An index of indexes: who runs the image takes the manifest for its own processor. `docker load` gets the first one."""
    manifests: list[dict[str, Any]] = []
    blobs, listing, names = Blobs(), None, None
    for part in parts:
        files = read(part)
        [manifest] = json.loads(files["index.json"])["manifests"]
        annotations = manifest.pop("annotations")
        if names not in (None, annotations):
            sys.exit("Error: %s holds another image than %s" % (part, parts[0]))
        if any(manifest["platform"] == other["platform"] for other in manifests):
            sys.exit("Error: %s is for %s, as another one is" % (part, manifest["platform"]["architecture"]))
        names, listing = annotations, listing or json.loads(files["manifest.json"])
        manifests.append(manifest)
        blobs.content.update((path.rpartition("/")[2], content) for path, content in files.items() if path.startswith("blobs/"))
    both = blobs.add(as_json({"schemaVersion": 2, "mediaType": OCI + "index.v1+json", "manifests": manifests}), "index.v1+json", annotations=names)
    write(out, blobs, as_json({"schemaVersion": 2, "mediaType": OCI + "index.v1+json", "manifests": [both]}), listing)
    return str(both["digest"])


def main() -> None:
    parser = argparse.ArgumentParser(usage=__doc__.split("\n\n")[1])
    parser.add_argument("--join", action="store_true")
    parser.add_argument("out", type=pathlib.Path)
    parser.add_argument("names", nargs="+")
    for option in ("entrypoint", "cmd"):
        parser.add_argument("--" + option, type=json.loads)
    parser.add_argument("--base", type=pathlib.Path)
    for option in ("user", "workdir"):
        parser.add_argument("--" + option)
    for option in ("port", "env", "label", "directory", "link"):
        parser.add_argument("--" + option, action="append", default=[])
    line = parser.parse_intermixed_args()
    if line.join:
        print(line.out, join(line.out, [pathlib.Path(name) for name in line.names]))
        return
    name, *files = line.names
    layer = Layer()
    for text in line.directory:
        path, mode, owner = (text.split(":") + ["755", "0"])[:3] if text.count(":") < 2 else text.split(":")
        layer.add(path, tarfile.DIRTYPE, int(mode, 8), owner=int(owner))
    for text in sorted(files, key=lambda text: text.partition("=")[2]):
        source, _, target = text.partition("=")
        path, _, mode = target.partition(":")
        layer.add(path, tarfile.REGTYPE, int(mode or "755", 8), pathlib.Path(source).read_bytes())
    for text in sorted(line.link):
        path, _, target = text.partition("=")
        layer.add(path, tarfile.SYMTYPE, 0o777, target=target)
    digest = make(line.out, name, layer, {
        "Entrypoint": line.entrypoint, "Cmd": line.cmd, "User": line.user, "WorkingDir": line.workdir,
        "ExposedPorts": {port + "/tcp": {} for port in line.port}, "Labels": dict(label.split("=", 1) for label in line.label)},
        line.env, line.base)
    print(line.out, name, digest)


if __name__ == "__main__":
    main()
