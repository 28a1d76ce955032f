"""Builds the Debian package. It uses Debian's libraries, which get security updates, and brings only a newer libstdc++."""
import os, pathlib, re, subprocess, tempfile

import libraries

ROOT = pathlib.Path(__file__).resolve().parents[2]
SCRIPTS = ("postinst", "prerm", "postrm")


def package(version: str, architecture: str, programs: dict[str, bytes], own_libraries: dict[str, bytes], ui: dict[str, bytes],
            commit_time: str) -> bytes:
    config, changed = re.subn(r'^data_path = "[^"]*"', 'data_path = "/var/lib/rustqueue"', (ROOT / "rustqueued.example.toml").read_text(), flags=re.M)
    assert changed == 1, "the example configuration has no data_path"
    unit = (ROOT / "docs/operations/rustqueued.service").read_text().replace("/usr/local/bin/", "/usr/bin/")
    files = {"usr/bin/" + name: content for name, content in programs.items()}
    files |= {"usr/lib/rustqueue/" + name: content for name, content in own_libraries.items()}
    files |= {"usr/share/rustqueue-console/" + name: content for name, content in ui.items()}
    files["usr/share/doc/rustqueue/README.md"] = (ROOT / "packaging/README.md").read_bytes()
    files["usr/share/rustqueue/grafana-dashboard.json"] = (ROOT / "helm/rustqueue/dashboards/rustqueue.json").read_bytes()
    files["etc/rustqueue/rustqueue.toml"] = config.encode()
    files["lib/systemd/system/rustqueued.service"] = unit[unit.index("[Unit]"):].encode()
    control = (ROOT / "packaging/debian/control").read_text().format(
        version=version, architecture=architecture, libraries=", ".join(libraries.PACKAGES), kib=sum(map(len, files.values())) // 1024)
    files["DEBIAN/control"] = control.encode()
    files["DEBIAN/conffiles"] = b"/etc/rustqueue/rustqueue.toml\n"
    files |= {"DEBIAN/" + name: (ROOT / "packaging/debian" / name).read_bytes() for name in SCRIPTS}
    with tempfile.TemporaryDirectory() as folder:
        tree, out = pathlib.Path(folder, "tree"), pathlib.Path(folder, "out.deb")
        for name, content in files.items():
            (tree / name).parent.mkdir(parents=True, exist_ok=True)
            (tree / name).write_bytes(content)
        for path in (tree, *tree.rglob("*")):
            path.chmod(0o755 if path.is_dir() or path.parent.name == "bin" or path.name in SCRIPTS else 0o644)
        (tree / "usr/bin/rustqueue-nsqd").symlink_to("rustqueued")
        subprocess.run(["dpkg-deb", "--root-owner-group", "-Zgzip", "-z6", "--build", str(tree), str(out)], stdout=subprocess.DEVNULL, check=True,
                       env={**os.environ, "SOURCE_DATE_EPOCH": commit_time})
        return out.read_bytes()
