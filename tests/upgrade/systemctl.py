#!/usr/bin/python3
"""Stands in for systemd, which cannot run in a chroot. Like systemd, it sees a changed unit or drop-in only after daemon-reload."""
import json, os, pathlib, pwd, re, signal, subprocess, sys, time

STATE = pathlib.Path("/run/systemd/system")
FOLDERS = (pathlib.Path("/lib/systemd/system"), pathlib.Path("/etc/systemd/system"))


def reload():
    units = {path.name: path.read_text() for folder in FOLDERS for path in folder.glob("rustqueue*.service")}
    for name in units:
        units[name] += "".join(path.read_text() for path in sorted(FOLDERS[1].glob(name + ".d/*.conf")))
    (STATE / "units").write_text(json.dumps(units))


def main_pid(unit):
    try:
        pid = int((STATE / unit).read_text())
        return pid if pathlib.Path(f"/proc/{pid}/cmdline").read_bytes() else 0  # A zombie has none.
    except OSError:
        return 0


def start(unit):
    text = json.loads((STATE / "units").read_text())[re.sub(r"@\w+", "@", unit)]

    def values(key):
        return re.findall(rf"^{key}=(.*)", text, re.M)

    words = " ".join(values("Environment") + [pathlib.Path(path).read_text() for path in values("EnvironmentFile")]).split()
    command = values("ExecStart")[-1].replace("%i", unit.partition("@")[2].removesuffix(".service"))
    user = pwd.getpwnam(values("User")[-1])
    with open("/var/log/" + unit, "ab") as log:
        process = subprocess.Popen(command.split(), env=dict(word.split("=", 1) for word in words), cwd="/", umask=0o022,
                                   user=user.pw_uid, group=user.pw_gid, extra_groups=[], start_new_session=True,
                                   stdin=subprocess.DEVNULL, stdout=log, stderr=log)
    (STATE / unit).write_text(str(process.pid))


def stop(unit):
    if pid := main_pid(unit):
        os.kill(pid, signal.SIGTERM)
    while main_pid(unit):
        time.sleep(0.02)


match sys.argv[1:]:
    case ["daemon-reload"]:
        reload()
    case ["show", "--property", "MainPID", "--value", unit]:
        print(main_pid(unit))
    case ["stop", unit] | ["disable", "--now", unit]:
        stop(unit)
    case ["restart" | "try-restart" as verb, unit]:
        if verb == "restart" or main_pid(unit):
            stop(unit)
            start(unit)
    case other:
        sys.exit(f"systemctl's stand-in does not know {other}")
