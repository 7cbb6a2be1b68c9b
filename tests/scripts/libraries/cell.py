"""The tests' own access to the cell that libraries.bats has started, independent of the libraries."""

import os
import signal
import sys
import threading
import time
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from types import SimpleNamespace

import httpx

URL = os.environ["QUEEN_URL"]
PATIENCE_SECONDS = 60 * int(os.environ.get("QUEENCELL_PATIENCE", "1"))
http = httpx.Client(timeout=PATIENCE_SECONDS)


def eventually(condition, what, patience=1):
    deadline = time.monotonic() + patience * PATIENCE_SECONDS
    while not condition():
        assert time.monotonic() < deadline, f"never true: {what}"
        time.sleep(0.1)


def control_plane(method, path, body=None):
    headers = {"x-queen-cp-token": Path(os.environ["ADMIN_TOKEN_FILE"]).read_text().strip()}
    url = f"{os.environ['STATE_URL']}/api/cp/{path}"
    return http.request(method, url, json=body, headers=headers).raise_for_status().json()


def kill(unit):
    """The cell starts the process again."""
    os.kill(int(Path(os.environ["CELL_HOME"], "run", f"{unit}.pid").read_text().split()[0]), signal.SIGKILL)


class Tenant:
    """A new tenant."""

    def __init__(self, plan="free"):
        made = control_plane("POST", "bootstrap", {"tenant_slug": f"t{uuid.uuid4().hex[:12]}", "plan": plan})
        self.key, self.key_id, self.cluster_id = made["api_key"], made["key_id"], made["cluster_id"]

    def new_key(self, *scopes):
        return control_plane("POST", "keys", {"cluster_id": self.cluster_id, "name": "app", "scopes": scopes})[
            "api_key"
        ]

    def call(self, path, body=None):
        headers = {"Authorization": f"Bearer {self.key}"}
        while True:
            response = http.request("POST" if body else "GET", f"{URL}/api/v1/{path}", json=body, headers=headers)
            if response.status_code != 429:
                return response.raise_for_status().json() if response.content else {"messages": []}
            time.sleep(int(response.headers["retry-after"]))

    def configure(self, **options):
        self.call("configure", {"queue": "jobs", "options": options})

    def push(self, *names, **fields):
        self.call("push", {"items": [{"queue": "jobs", "payload": name, **fields} for name in names]})

    def push_json(self, *payloads):
        body = b'{"items":[%b]}' % b",".join(b'{"queue":"jobs","payload":%b}' % each for each in payloads)
        http.post(
            f"{URL}/api/v1/push", content=body, headers={"Authorization": f"Bearer {self.key}"}
        ).raise_for_status()

    def pop(self, wait_seconds=0):
        wait = f"&wait=true&timeout={wait_seconds * 1000}" if wait_seconds else ""
        return self.call(f"pop/queue/jobs?consumerGroup=workers&batch=200{wait}")["messages"]

    def stored(self, queue):
        [entry] = self.call("fetch", {"entries": [{"queue": queue, "offset": 0}]})["entries"]
        return [record["payload"] for record in entry["records"]]

    def is_drained(self):
        return [row["totalLag"] or 0 for row in self.call("consumer-groups")] == [0]


class Relay(ThreadingHTTPServer):
    """Forwards to the cell, records the requests, and drops the first successful response of each path in `drop`."""

    request_queue_size = 128

    def __init__(self, *drop):
        super().__init__(("127.0.0.1", 0), Forwarder)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.drop = {f"/api/v1/{path}" for path in drop}
        self.requests = []
        self.replaced_headers = {}
        self.before_response = lambda: None
        self.before_body = lambda _response: None
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def respond_late(self):
        """Only the first request gets its response, and only once it has been repeated."""
        first, repeated = threading.Lock(), threading.Event()

        def hold():
            if first.acquire(blocking=False):
                repeated.wait()
            else:
                repeated.set()
                threading.Event().wait()

        self.before_response = hold


class Forwarder(BaseHTTPRequestHandler):
    def forward(self):
        came = time.monotonic()
        body = self.rfile.read(int(self.headers.get("Content-Length", "0")))
        headers = {"Authorization": self.headers["Authorization"]}
        response = http.request(self.command, URL + self.path, content=body, headers=headers)
        self.server.requests.append(SimpleNamespace(line=self.requestline, came=came, response=response))
        self.server.before_response()
        if response.is_success and self.path in self.server.drop:
            self.server.drop.remove(self.path)
            return
        self.send_response_only(response.status_code)
        for name, value in response.headers.items():
            self.send_header(name, self.server.replaced_headers.get(name, value))
        self.send_header("Connection", "close")
        self.end_headers()
        self.server.before_body(response)
        self.wfile.write(response.content)

    do_GET = do_POST = forward


if __name__ == "__main__":
    tenant = Tenant()
    print(tenant.key, *(tenant.new_key(*scopes.split(",")) for scopes in sys.argv[1:]))
