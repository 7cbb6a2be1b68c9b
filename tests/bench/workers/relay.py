"""Puts a server on loopback at a distance."""

import contextlib
import queue
import socket
import socketserver
import threading
import time
from collections.abc import Iterator

LOOPBACK = "127.0.0.1"
READ_BYTES = 1 << 18


class Relay(socketserver.ThreadingTCPServer):
    """Forwards connections to a server, and delays each direction by half of `round_trip_ms`.

    It uses threads because a thread's sleep is exact, while an event loop rounds its timers up to a millisecond.
    """

    daemon_threads = True
    request_queue_size = socket.SOMAXCONN
    round_trip_ms = 0

    def __init__(self, server_port: int) -> None:
        super().__init__((LOOPBACK, 0), Connection)
        self.server_port, self.port = server_port, self.server_address[1]

    def forward(self, source: socket.socket, sink: socket.socket) -> None:
        """Goes on reading while earlier bytes wait, so the delay does not limit the bandwidth."""
        under_way: queue.SimpleQueue[tuple[float, bytes]] = queue.SimpleQueue()

        def due() -> float:
            return time.monotonic() + self.round_trip_ms / 2000

        def read() -> None:
            with contextlib.suppress(OSError):
                while data := source.recv(READ_BYTES):
                    under_way.put((due(), data))
            under_way.put((due(), b""))

        threading.Thread(target=read, daemon=True).start()
        with contextlib.suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, True)
            while True:
                arrival, data = under_way.get()
                time.sleep(max(0, arrival - time.monotonic()))
                if not data:
                    break
                sink.sendall(data)
            # A client cancels a long poll by closing only its own direction.
            sink.shutdown(socket.SHUT_WR)


class Connection(socketserver.BaseRequestHandler):
    server: Relay

    def handle(self) -> None:
        relay = self.server
        time.sleep(relay.round_trip_ms / 1000)  # TCP's handshake
        with socket.create_connection((LOOPBACK, relay.server_port)) as upstream:
            responses = threading.Thread(target=relay.forward, args=(upstream, self.request), daemon=True)
            responses.start()
            relay.forward(self.request, upstream)
            responses.join()


@contextlib.contextmanager
def in_front_of(server_port: int) -> Iterator[Relay]:
    with Relay(server_port) as relay:
        threading.Thread(target=relay.serve_forever, daemon=True).start()
        try:
            yield relay
        finally:
            relay.shutdown()
