"""Packs the Python and TypeScript libraries. Neither has a build step, so this needs no pip or npm, and is reproducible."""
import base64, hashlib, io, json, tarfile, tomllib, zipfile
from collections.abc import Mapping

import archive

WHEEL = "rustqueue-%s-py3-none-any.whl"
TARBALL = "rustqueue-node-%s.tgz"  # npm would call it rustqueue-V.tgz, which is the Helm chart.


def wheel(version: str, sources: Mapping[str, bytes]) -> bytes:
    project = tomllib.loads(sources["pyproject.toml"].decode())["project"]
    info = f"rustqueue-{version}.dist-info/"
    metadata = (f"Metadata-Version: 2.1\nName: {project['name']}\nVersion: {version}\nSummary: {project['description']}\n"
                f"Requires-Python: {project['requires-python']}\nDescription-Content-Type: text/markdown\n\n")
    files = {name: content for name, content in sources.items() if name.startswith("rustqueue/")}
    files[info + "METADATA"] = metadata.encode() + sources["README.md"]
    files[info + "WHEEL"] = b"Wheel-Version: 1.0\nGenerator: rustqueue\nRoot-Is-Purelib: true\nTag: py3-none-any\n"
    record = "".join(f"{name},sha256={digest(content)},{len(content)}\n" for name, content in files.items())
    files[info + "RECORD"] = f"{record}{info}RECORD,,\n".encode()

    out = io.BytesIO()
    with zipfile.ZipFile(out, "w") as zipped:
        for name, content in files.items():
            entry = zipfile.ZipInfo(name)  # Its date is a constant.
            entry.external_attr = 0o100644 << 16
            zipped.writestr(entry, content, zipfile.ZIP_DEFLATED)
    return out.getvalue()


def digest(content: bytes) -> str:
    return base64.urlsafe_b64encode(hashlib.sha256(content).digest()).decode().rstrip("=")


def npm_tar(sources: Mapping[str, bytes]) -> bytes:
    wanted = {"package.json", "README.md", *json.loads(sources["package.json"])["files"]}
    layer = archive.Layer()
    for name, content in sources.items():
        if name.partition("/")[0] in wanted:
            layer.add("package/" + name, tarfile.REGTYPE, 0o644, content)
    return layer.finish()
