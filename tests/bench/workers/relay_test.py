"""The relay delays bytes, and changes nothing else."""

import random
import socket
import time
import unittest

import relay

TIMEOUT_SECONDS = 60


class RelayTest(unittest.TestCase):
    def setUp(self):
        listener = self.enterContext(socket.create_server((relay.LOOPBACK, 0)))
        listener.settimeout(TIMEOUT_SECONDS)
        self.relay = self.enterContext(relay.in_front_of(listener.getsockname()[1]))
        self.relay.round_trip_ms = 20
        self.opened = time.monotonic()
        self.client = self.enterContext(socket.create_connection((relay.LOOPBACK, self.relay.port), TIMEOUT_SECONDS))
        self.server = self.enterContext(listener.accept()[0])
        self.server.settimeout(TIMEOUT_SECONDS)

    def exchange(self):
        self.client.sendall(b"?")
        self.server.sendall(self.server.recv(1))
        self.assertEqual(b"?", self.client.recv(1))

    def test_a_handshake_and_an_exchange_each_take_at_least_the_current_round_trip(self):
        self.exchange()
        self.assertGreaterEqual(time.monotonic() - self.opened, 0.04)
        self.relay.round_trip_ms, start = 80, time.monotonic()
        self.exchange()
        self.assertGreaterEqual(time.monotonic() - start, 0.08)

    def test_a_half_closed_connection_delivers_all_of_its_request_and_then_the_response(self):
        request = random.Random(1).randbytes(8 * relay.READ_BYTES)
        self.client.sendall(request)
        self.client.shutdown(socket.SHUT_WR)
        with self.server, self.server.makefile("rb") as received:
            self.assertEqual(request, received.read())
            self.server.sendall(b"response")
        with self.client.makefile("rb") as received:
            self.assertEqual(b"response", received.read())


if __name__ == "__main__":
    unittest.main()
