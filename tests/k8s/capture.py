"""Records the packets between the Nodes of the cluster that k8s/cluster has started.

Every Node's cable ends at a bridge in the control plane's network namespace. This file runs there as a program, and listens on those
cables only.
"""
import contextlib, select, socket, struct, subprocess, sys, tempfile
from collections.abc import Iterator
from typing import Any, NamedTuple

from tests.k8s.kube import need
from tests.k8s.machine import Machine
from tests.support import ROOT

ETH_P_ALL, SOL_PACKET, PACKET_STATISTICS, SO_RCVBUFFORCE = 3, 263, 6, 33
IPV4, IPV6 = b"\x08\x00", b"\x86\xdd"


class Segment(NamedTuple):
    destination: str
    port: int
    data: bytes


def segment_of(frame: bytes) -> Segment | None:
    """The TCP segment in an Ethernet frame."""
    kind, packet = frame[12:14], frame[14:]
    if kind == IPV4 and packet[9] == socket.IPPROTO_TCP:
        destination, tcp = socket.inet_ntop(socket.AF_INET, packet[16:20]), packet[4 * (packet[0] & 15):]
    elif kind == IPV6 and packet[6] == socket.IPPROTO_TCP:
        destination, tcp = socket.inet_ntop(socket.AF_INET6, packet[24:40]), packet[40:]
    else:
        return None
    return Segment(destination, int.from_bytes(tcp[2:4], "big"), tcp[4 * (tcp[12] >> 4):])


@contextlib.contextmanager
def between_nodes(test: Any) -> Iterator[list[Segment]]:
    """After the block, the list has every TCP segment that has left or reached a Node."""
    segments: list[Segment] = []
    with tempfile.NamedTemporaryFile("r") as frames:
        command = Machine.in_control_plane(sys.executable, "-m", __name__, frames.name, *("v-" + node for node in test.nodes))
        with subprocess.Popen(command, cwd=ROOT, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as recorder:
            need(recorder.stdout and recorder.stdout.readline() == "listening\n", "the capture has not begun")
            yield segments
            dropped = recorder.communicate()[0]
        need(dropped == "0\n", f"the capture has missed packets: {dropped!r}")
        segments += filter(None, (segment_of(bytes.fromhex(line)) for line in frames))


def listen(interface: str) -> socket.socket:
    cable = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
    cable.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 32 << 20)
    cable.bind((interface, ETH_P_ALL))
    return cable


def record(path: str, interfaces: list[str]) -> None:
    """Writes a line for each frame until standard input ends, and then prints how many the kernel has dropped."""
    cables = [listen(name) for name in interfaces]
    print("listening", flush=True)
    with open(path, "w") as frames:
        while (ready := select.select([sys.stdin.fileno(), *(cable.fileno() for cable in cables)], [], [])[0]) != [sys.stdin.fileno()]:
            frames.writelines(cable.recv(1 << 17).hex() + "\n" for cable in cables if cable.fileno() in ready)
    print(sum(struct.unpack("II", cable.getsockopt(SOL_PACKET, PACKET_STATISTICS, 8))[1] for cable in cables))


if __name__ == "__main__":
    record(sys.argv[1], sys.argv[2:])
