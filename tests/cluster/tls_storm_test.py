"""Default go-nsq producers with TLS connect at once, as after a restart of the proxy. Each gives up a connection whose handshake has
not ended a second after its IDENTIFY.

With --rounds, 300 of them must all have published within twice the time that they need through tunnels. The proxy's dials
follow the system's OpenSSL configuration, which Go ignores. If that prefers P-384 to X25519, they cost several times as much.
"""
import statistics, subprocess

from tests.compat import build
from tests.support import ROOT
from tests.support.cluster import Cluster

RATIO_MAX = 2


def test_a_storm_of_tls_producers_ends(workspace, options):
    keys = workspace.folder / "keys"
    subprocess.run([ROOT / "scripts/dev-certs", keys], check=True)
    ca, certificate, key = (str(keys / name) for name in ("ca.pem", "node-1.pem", "node-1.key"))
    cluster = Cluster(workspace, {"security.tls": {"certificate_file": certificate, "private_key_file": key, "required": True}})
    cluster.create("jobs", "work")
    cluster.add_discovery().wait_healthy()
    own_tls = "--tls-cert-file", certificate, "--tls-key-file", key, "--broker-ca-file", ca
    count = 300 if options.rounds else 50

    def storm(proxy):
        before = sum(cluster.depths("jobs", "work"))
        words = [*build.client("go-nsq", "storm"), "--tcp", proxy.tcp_address, "--topic", "jobs", "--count", str(count), "--tls-ca", ca]
        published, failed, seconds = subprocess.run(words, capture_output=True, text=True, check=True, timeout=180).stdout.split()
        assert int(published) == count == sum(cluster.depths("jobs", "work")) - before
        print(f"{seconds} s with {failed} failed publishes", end="; ")
        return float(seconds)

    def two_storms(*flags):
        """The first one meets a proxy that has just started."""
        proxy = cluster.add_proxy(*flags)
        proxy.wait_for_brokers(3)
        print("\nthe proxy's TLS" if flags else "\ntunnels", end=": ")
        seconds = storm(proxy), storm(proxy)
        proxy.kill()
        return seconds

    if not options.rounds:
        two_storms(*own_tls)
        return
    rounds = [[own / tunnels for own, tunnels in zip(two_storms(*own_tls), two_storms())] for _ in range(options.rounds)]
    fresh, later = (statistics.median(ratios) for ratios in zip(*rounds))
    print(f"\nmedian ratio {fresh:.2f} for a proxy that has just started, and {later:.2f} later (target {RATIO_MAX})")
    assert max(fresh, later) <= RATIO_MAX, rounds
