"""Certificates that every client library can read."""
import os, subprocess

from tests.support import ROOT


def certificates(directory):
    def run(*argv):
        subprocess.run(argv, check=True, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def file(name):
        return os.path.join(directory, name)
    run(str(ROOT / "scripts" / "dev-certs"), directory)
    # Java reads keys in PKCS#8 form only; the others read both.
    run("openssl", "pkcs8", "-topk8", "-nocrypt", "-in", file("node-1.key"), "-out", file("node-1.pk8"))
    return file
