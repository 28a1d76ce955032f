"""A blocking NSQ V2 client that hides nothing but heartbeats."""
import json, socket, struct, time
from collections.abc import Sequence
from typing import NamedTuple, Self

from tests.support.waiting import ANSWER_SECONDS, need

MAGIC = b"  V2"
RESPONSE, ERROR, MESSAGE = range(3)  # the types of frames
OK = (RESPONSE, b"OK")


class Message(NamedTuple):
    id: str
    timestamp: int
    attempts: int
    body: bytes

    @classmethod
    def parse(cls, data: bytes) -> Self:
        timestamp, attempts = struct.unpack_from(">qH", data)
        return cls(data[10:26].decode(), timestamp, attempts, data[26:])


def sized(data: bytes) -> bytes:
    return struct.pack(">I", len(data)) + data


def batch(bodies: Sequence[bytes]) -> bytes:
    """The body of an MPUB."""
    return struct.pack(">I", len(bodies)) + b"".join(map(sized, bodies))


class Nsq:
    """A connection that the server has closed raises EOFError or OSError."""

    def __init__(self, port: int, timeout: float = ANSWER_SECONDS, host: str = "127.0.0.1") -> None:
        self.socket = socket.create_connection((host, port), timeout)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.buffer = bytearray()
        self.send(MAGIC)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        self.socket.close()

    def send(self, data: bytes) -> None:
        self.socket.sendall(data)

    def body(self, line: str, data: bytes) -> None:
        """Sends a command that has a body, and does not wait for the answer."""
        self.send(line.encode() + b"\n" + sized(data))

    def receive(self) -> None:
        """Reads once from the socket."""
        chunk = self.socket.recv(1 << 18)
        if not chunk:
            raise EOFError("the connection is closed")
        self.buffer += chunk

    def buffered_frame(self) -> tuple[int, bytes] | None:
        """The type and the data of the next frame, if all of it has been received."""
        while len(self.buffer) >= (end := 4 + int.from_bytes(self.buffer[:4], "big")):
            frame = int.from_bytes(self.buffer[4:8], "big"), bytes(self.buffer[8:end])
            del self.buffer[:end]
            if frame != (RESPONSE, b"_heartbeat_"):
                return frame
            self.send(b"NOP\n")
        return None

    def frame(self, timeout: float = ANSWER_SECONDS) -> tuple[int, bytes] | None:
        """None after the timeout. A later call continues a frame that has arrived in part."""
        end = time.monotonic() + timeout
        while not (frame := self.buffered_frame()):
            self.socket.settimeout(max(end - time.monotonic(), 0.001))
            try:
                self.receive()
            except TimeoutError:
                return None
            finally:
                self.socket.settimeout(ANSWER_SECONDS)
        return frame

    def expect_ok(self, what: str) -> None:
        frame = self.frame()
        need(frame == OK, f"{what}: {frame}")

    def identify(self, **fields: object) -> None:
        self.body("IDENTIFY", json.dumps(fields).encode())
        self.expect_ok("IDENTIFY")

    def pub(self, topic: str, data: bytes, defer_ms: int | None = None) -> None:
        self.body(f"PUB {topic}" if defer_ms is None else f"DPUB {topic} {defer_ms}", data)
        self.expect_ok("PUB")

    def mpub(self, topic: str, bodies: Sequence[bytes]) -> None:
        self.body(f"MPUB {topic}", batch(bodies))
        self.expect_ok("MPUB")

    def subscribe(self, topic: str, channel: str, rdy: int | None = None) -> None:
        self.send(f"SUB {topic} {channel}\n".encode())
        self.expect_ok(f"SUB {topic} {channel}")
        if rdy is not None:
            self.send(b"RDY %d\n" % rdy)

    def message(self, timeout: float = ANSWER_SECONDS) -> Message | None:
        if not (frame := self.frame(timeout)):
            return None
        kind, data = frame
        if kind != MESSAGE:
            raise AssertionError(f"frame {kind} {data[:80]!r} instead of a message")
        return Message.parse(data)

    def fin(self, message_id: str) -> None:
        self.send(f"FIN {message_id}\n".encode())

    def req(self, message_id: str, delay_ms: int) -> None:
        self.send(f"REQ {message_id} {delay_ms}\n".encode())

    def take(self, count: int) -> list[bytes]:
        """Receives and finishes so many messages, and returns their bodies."""
        bodies: list[bytes] = []
        while len(bodies) < count:
            if not (message := self.message()):
                raise AssertionError(f"only {len(bodies)} of {count} messages came")
            bodies.append(message.body)
            self.fin(message.id)
        return bodies
