"""The Python library's connections to a cell with TLS, in the surroundings that its users have."""

import os
import shutil
import socket
import socketserver
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from base64 import b64encode
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path
from unittest.mock import patch
from urllib.parse import urlsplit

from queencell import PayloadTooLarge, Queen, Unavailable

from cell import URL, Relay, Tenant, eventually

CELL = urlsplit(URL)
# The certificate has this name too, and only the tests' own proxies resolve it.
REMOTE_URL = f"https://cell.test:{CELL.port}"
REMOTE = urlsplit(REMOTE_URL)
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


class Gateway(Server):
    """Relays TCP to the cell. After `forget`, the connections that it has had so far are silent."""

    def __init__(self):
        self.accepted, self.used, self.closed, self.forgotten = [], [], [], []
        super().__init__()
        self.url = f"https://{self.address}"

    def forget(self):
        self.forgotten = self.accepted.copy()

    def finish_request(self, near, _):
        def passes(data):
            if len(data) > 500:  # More than the end of a TLS session.
                self.used.append(near)
            return near not in self.forgotten

        self.accepted.append(near)
        with socket.create_connection((CELL.hostname, CELL.port)) as far:
            threading.Thread(target=copy, args=(far, near), daemon=True).start()
            copy(near, far, passes)
        self.closed.append(near)


def copy(source, sink, passes=lambda _: True):
    with suppress(OSError):
        while data := source.recv(65536):
            if passes(data):
                sink.sendall(data)


def run(program, tenant):
    """The output of a program that knows the cell by its name."""
    env = {**os.environ, "QUEEN_URL": URL.replace("127.0.0.1", "localhost"), "QUEEN_KEY": tenant.key}
    command = [sys.executable, "-W", "ignore::DeprecationWarning", "-c", program]
    ended = subprocess.run(command, env=env, capture_output=True, text=True)
    assert (ended.returncode, ended.stderr) == (0, ""), ended.stderr
    return ended.stdout


def client(url=URL, **environment):
    with patch.dict(os.environ, {"SSL_CERT_FILE": CERTIFICATE, **environment}, clear=True):
        return Queen(url, TENANT.key, retry_seconds=0)


def reaches_cell(url=URL, **environment):
    with client(url, **environment) as queen:
        return queen.get_timer("jobs", "none") is None


class Connections(unittest.TestCase):
    def test_a_proxy_gets_its_own_credentials_and_not_the_key(self):
        proxy = Server()
        self.assertTrue(reaches_cell(REMOTE_URL, HTTPS_PROXY=f"http://ann:p%40ss@{proxy.address}"))
        self.assertTrue(reaches_cell(REMOTE_URL, all_proxy=proxy.address))
        self.assertEqual([head.split()[:2] for head in proxy.heads], [["CONNECT", REMOTE.netloc]] * 2)
        self.assertIn(f"Proxy-Authorization: Basic {b64encode(b'ann:p@ss').decode()}", proxy.heads[0])
        self.assertNotIn(TENANT.key, str(proxy.heads))

    def test_no_proxy_names_a_host_with_or_without_its_port(self):
        proxy, resolve = Server(b""), socket.getaddrinfo
        self.enterContext(patch("socket.getaddrinfo", lambda _, *rest: resolve(CELL.hostname, *rest)))
        for no_proxy in (f"example.com, {REMOTE.hostname}", REMOTE.netloc, "*"):
            self.assertTrue(reaches_cell(REMOTE_URL, HTTPS_PROXY=proxy.address, NO_PROXY=no_proxy))
        self.assertEqual(proxy.heads, [])

    def test_a_local_cell_is_reached_without_a_proxy(self):
        proxy, cell = Server(b""), Server(b"HTTP/1.1 204 No Content\r\n\r\n")
        for host in ("127.0.0.1", "localhost"):
            with client(f"http://{host}:{cell.server_address[1]}", http_proxy=proxy.address) as queen:
                queen.request("GET", "account")
        self.assertEqual((len(cell.heads), proxy.heads), (2, []))

    def test_a_plain_request_goes_through_its_proxy(self):
        proxy = Server(b"HTTP/1.1 204 No Content\r\n\r\n")
        with client(f"http://{REMOTE.netloc}", HTTP_PROXY=f"ann:secret@{proxy.address}") as queen:
            queen.request("GET", "account")
        self.assertRegex(proxy.heads[0], f"(?s)^GET http://{REMOTE.netloc}/api/v1/account .*Proxy-Authorization: Basic")

    def test_an_error_names_neither_the_key_nor_the_password_of_a_proxy(self):
        refusing, garbled = Server(b"HTTP/1.1 407 No\r\nContent-Length: 0\r\n\r\n"), Server(b"no HTTP\r\n\r\n")
        clients = client(REMOTE_URL, HTTPS_PROXY=f"ann:secret@{refusing.address}"), client(f"http://{garbled.address}")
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
            run(start + program, tenant)
            self.assertEqual(tenant.stored("jobs"), ["dropped", "before", "child", "at exit", "parent", "at exit"])

    def test_a_worker_and_a_send_outlive_the_main_thread(self):
        program = """
import atexit, threading
from queencell import Queen
def work():
    threading.main_thread().join()
    Queen().work("jobs", lambda job: print(job.data), stop=threading.Event(), max_jobs=1)
threading.Thread(target=work).start()
atexit.register(lambda: print(Queen().send("other", 1).status))
"""
        tenant = Tenant()
        tenant.push("ran")
        self.assertEqual(run(program, tenant).split(), ["ran", "queued"])
        self.assertTrue(tenant.is_drained())

    def test_the_exit_waits_for_the_running_job_of_a_worker_on_a_daemon_thread(self):
        program = """
import threading, time
from queencell import Queen
began = threading.Event()
def handle(job):
    began.set()
    threading.main_thread().join()
    time.sleep(0.5)
    print(job.data)
threading.Thread(target=lambda: Queen().work("jobs", handle, stop=threading.Event(), max_jobs=1), daemon=True).start()
began.wait()
"""
        tenant = Tenant()
        tenant.push("finished")
        self.assertEqual(run(program, tenant), "finished\n")

    def test_a_response_whose_body_stalls_ends_its_call(self):
        relay = Relay()
        relay.before_body = lambda _: threading.Event().wait()
        with Queen(relay.url, TENANT.key, retry_seconds=1) as queen, self.assertRaises(Unavailable) as raised:
            queen.get_timer("jobs", "none")
        self.assertTrue(raised.exception.in_doubt)

    def test_a_closed_client_opens_again(self):
        gateway = Gateway()
        queen = Queen(gateway.url, TENANT.key)
        for count in (1, 2):
            with queen:
                queen.send("reopened", count)
            eventually(lambda count=count: len(gateway.closed) == count, "the connection is closed")

    def test_an_idempotent_raw_call_is_hedged_unless_it_is_a_long_poll(self):
        relay = Relay()
        with Queen(relay.url, TENANT.key, retry_seconds=1) as queen:
            queen.request("GET", "/api/v1/pop/queue/empty?wait=true&timeout=2500")
        self.assertEqual(len(relay.requests), 1)
        relay.respond_late()
        with Queen(relay.url, TENANT.key, retry_seconds=8) as queen:
            queen.request("POST", "kv", [{"op": "get", "ns": "n", "key": "k"}], idempotent=True)
        self.assertGreater(len(relay.requests), 2)


class StaleConnections(unittest.TestCase):
    """Each test gets a client whose connections have been idle for more than 5 s."""

    @classmethod
    def setUpClass(cls):
        def connected(_):
            gateway, tenant = Gateway(), Tenant()
            queen = Queen(gateway.url, tenant.key)
            with ThreadPoolExecutor() as pool:
                while len(gateway.accepted) < 2:
                    list(pool.map(queen.request, ["GET"] * 2, ["pop/queue/empty?wait=true&timeout=300"] * 2))
            return queen, gateway, tenant

        with ThreadPoolExecutor() as pool:
            cls.idle = list(pool.map(connected, unittest.TestLoader().getTestCaseNames(cls)))
        time.sleep(5.1)

    def setUp(self):
        self.queen, self.gateway, self.tenant = self.idle.pop()

    def test_a_send_uses_one(self):
        self.gateway.used.clear()
        self.queen.send("jobs", "x" * 1000)
        self.assertIn(self.gateway.used[0], self.gateway.accepted[:2])

    def test_a_send_on_a_dropped_one_is_stored_once_and_closes_the_others(self):
        self.gateway.forget()
        self.queen.send("jobs", 1)
        self.assertEqual(self.tenant.stored("jobs"), [1])
        eventually(lambda: {*self.gateway.forgotten} <= {*self.gateway.closed}, "the idle connections are closed")

    def test_the_repeat_leaves_within_a_short_time_limit(self):
        self.gateway.forget()
        with suppress(Unavailable):  # A busy machine may need longer for the response.
            self.queen.send("jobs", 1, timeout_seconds=2)
        eventually(lambda: len(self.gateway.accepted) == 3, "the repeat has a new connection")

    def test_a_send_without_retries_uses_none(self):
        self.gateway.forget()
        self.assertEqual(self.queen.send("jobs", 1, timeout_seconds=0).status, "queued")

    def test_another_call_uses_none_and_leaves_one_for_a_send(self):
        self.gateway.forget()
        self.queen.request("POST", "configure", {"queue": "jobs"})
        eventually(lambda: self.gateway.closed, "a connection is closed")
        self.assertEqual(len(self.gateway.closed), 1)


unittest.main()
