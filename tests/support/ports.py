"""Loopback ports that tests running side by side cannot take from each other."""
import socket

from tests.support.waiting import START_SECONDS

_held: dict[int, socket.socket] = {}


def free_port() -> int:
    """The port stays bound until release(), so the system gives it to nobody else. A server with SO_REUSEADDR can still bind
    it."""
    holder = socket.socket()
    holder.bind(("127.0.0.1", 0))
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)  # Before the bind, this could give two callers one port.
    port: int = holder.getsockname()[1]
    _held[port] = holder
    return port


def release(*ports: int) -> None:
    for port in ports:
        if holder := _held.pop(port, None):
            holder.close()


def reachable(port: int, host: str = "127.0.0.1") -> bool:
    try:
        socket.create_connection((host, port), START_SECONDS).close()
    except OSError:
        return False
    return True
