"""The Python library's connections to a cell with TLS, in the surroundings that its users have."""

import os
import shutil
import socket
import socketserver
import subprocess
import sys
import tempfile
import threading
import unittest
from base64 import b64encode
from contextlib import suppress
from pathlib import Path
from unittest.mock import patch
from urllib.parse import urlsplit

from queencell import PayloadTooLarge, Queen, Unavailable

from cell import URL, Tenant

CELL = urlsplit(URL)
CERTIFICATE = os.environ["SSL_CERT_FILE"]
TENANT = Tenant()


class Server(socketserver.ThreadingTCPServer):
    """Records the head of each connection's request. A CONNECT leads to the cell, unless there is a `response`."""

    daemon_threads = True

    def __init__(self, response=None):
        super().__init__(("127.0.0.1", 0), None)
        self.address, self.response, self.heads = f"127.0.0.1:{self.server_address[1]}", response, []
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, near, _):
        self.heads.append(near.recv(65536).decode())
        if self.response is not None:
            return near.sendall(self.response)
        with socket.create_connection((CELL.hostname, CELL.port)) as far:
            near.sendall(b"HTTP/1.1 200 OK\r\n\r\n")
            threading.Thread(target=copy, args=(far, near), daemon=True).start()
            copy(near, far)


def copy(source, sink):
    with suppress(OSError):
        while data := source.recv(65536):
            sink.sendall(data)


def client(url=URL, **environment):
    with patch.dict(os.environ, {"SSL_CERT_FILE": CERTIFICATE, **environment}, clear=True):
        return Queen(url, TENANT.key, retry_seconds=0)


def reaches_cell(**environment):
    with client(**environment) as queen:
        return queen.get_timer("jobs", "none") is None


class Connections(unittest.TestCase):
    def test_a_proxy_gets_its_own_credentials_and_not_the_key(self):
        proxy = Server()
        self.assertTrue(reaches_cell(HTTPS_PROXY=f"http://ann:p%40ss@{proxy.address}"))
        self.assertTrue(reaches_cell(all_proxy=proxy.address))
        self.assertEqual([head.split()[:2] for head in proxy.heads], [["CONNECT", CELL.netloc]] * 2)
        self.assertIn(f"Proxy-Authorization: Basic {b64encode(b'ann:p@ss').decode()}", proxy.heads[0])
        self.assertNotIn(TENANT.key, str(proxy.heads))

    def test_no_proxy_names_a_host_with_or_without_its_port(self):
        proxy = Server(b"")
        for no_proxy in (f"example.com, {CELL.hostname}", CELL.netloc, "*"):
            self.assertTrue(reaches_cell(HTTPS_PROXY=proxy.address, NO_PROXY=no_proxy))
        self.assertEqual(proxy.heads, [])

    def test_a_plain_request_goes_through_its_proxy(self):
        proxy = Server(b"HTTP/1.1 204 No Content\r\n\r\n")
        with client(f"http://{CELL.netloc}", HTTP_PROXY=f"ann:secret@{proxy.address}") as queen:
            queen.request("GET", "account")
        self.assertRegex(proxy.heads[0], f"(?s)^GET http://{CELL.netloc}/api/v1/account .*Proxy-Authorization: Basic")

    def test_an_error_names_neither_the_key_nor_the_password_of_a_proxy(self):
        refusing, garbled = Server(b"HTTP/1.1 407 No\r\nContent-Length: 0\r\n\r\n"), Server(b"no HTTP\r\n\r\n")
        clients = client(HTTPS_PROXY=f"ann:secret@{refusing.address}"), client(f"http://{garbled.address}")
        for queen, in_doubt in zip(clients, (False, True), strict=True):
            with queen, self.assertRaises(Unavailable) as raised:
                queen.request("POST", "push")
            self.assertEqual(raised.exception.in_doubt, in_doubt)
            self.assertNotRegex(str(raised.exception), f"secret|{TENANT.key}")
            self.assertEqual((raised.exception.__cause__, raised.exception.__context__), (None, None))

    def test_certificates_come_from_the_environment_or_else_from_certifi(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        shutil.copy(CERTIFICATE, folder)
        subprocess.run(["openssl", "rehash", folder], check=True)
        self.assertTrue(reaches_cell(SSL_CERT_FILE="", SSL_CERT_DIR=folder))
        self.assertRaisesRegex(Unavailable, "CERTIFICATE", reaches_cell, SSL_CERT_FILE="")
        with patch("certifi.where", return_value=CERTIFICATE):
            self.assertTrue(reaches_cell(SSL_CERT_FILE=""))

    def test_a_netrc_that_names_the_host_does_not_replace_the_key(self):
        netrc = Path(self.enterContext(tempfile.TemporaryDirectory()), ".netrc")
        netrc.write_text(f"machine {CELL.hostname} login ann password secret\n")
        with patch.dict(os.environ, NETRC=str(netrc)):
            self.assertTrue(reaches_cell(NETRC=str(netrc)))

    def test_a_request_is_sent_once_with_the_escapes_of_its_path(self):
        server = Server(b"")
        with client(f"http://{server.address}") as queen, self.assertRaises(Unavailable) as raised:
            queen.request("DELETE", "timers/a%3Bb/ü x")
        self.assertTrue(raised.exception.in_doubt)
        self.assertEqual([head.split()[1] for head in server.heads], ["/api/v1/timers/a%3Bb/%C3%BC%20x"])

    def test_a_body_of_several_megabytes_gets_its_refusal(self):
        with client() as queen:
            self.assertRaises(PayloadTooLarge, queen.send, "jobs", "x" * 3_000_000)

    def test_a_client_that_is_never_closed_is_silent_and_a_forked_process_leaves_its_connection_open(self):
        program = """
import atexit, gc, os, sys
from queencell import Queen
atexit.register(lambda: queen.send("jobs", "at exit"))
Queen().send("jobs", "dropped")
gc.collect()
queen = Queen(retry_seconds=0)
queen.send("jobs", "before")
if os.fork() == 0:
    queen.send("jobs", "child")
    sys.exit()
assert os.wait()[1] == 0
queen.send("jobs", "parent")
"""
        for start in (
            "import asyncio; del asyncio.tasks._swap_current_task",
            "import gevent.monkey as m; m.patch_all()",
        ):
            tenant = Tenant()
            command = [sys.executable, "-W", "ignore::DeprecationWarning", "-c", start + program]
            ended = subprocess.run(command, env={**os.environ, "QUEEN_KEY": tenant.key}, capture_output=True, text=True)
            self.assertEqual((ended.returncode, ended.stderr), (0, ""))
            self.assertEqual(tenant.stored("jobs"), ["dropped", "before", "child", "at exit", "parent", "at exit"])


unittest.main()
