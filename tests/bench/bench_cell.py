"""A benchmark's own cell of 1 CPU and 2 GiB on loopback, its tenants, and what its processes use."""

import contextlib
import http.client
import json
import os
import shlex
import shutil
import signal
import subprocess
import tempfile
import time
import uuid
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

RATES = ("max_req_per_sec", "req_burst", "max_msgs_per_sec", "msgs_burst", "max_bytes_per_sec")
PATIENCE_SECONDS = 300
OVERRIDE_SECONDS = 3
WITHOUT_SETTINGS = Path(__file__).resolve().parents[1] / "runner/environment.sh"


class BenchError(Exception):
    """The cell has refused or lost something."""


class UnavailableError(BenchError):
    """A request may succeed when it is sent again."""


def run(*command: str | Path) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


@dataclass
class Client:
    """Calls one service with JSON, on a new connection each time. Thread-safe."""

    url: str
    headers: dict[str, str]
    retries: int = 0

    def once(self, path: str, body: object = None, method: str = "POST") -> Any:
        base = urlsplit(self.url)
        headers = {"Content-Type": "application/json", **self.headers}
        verb, data = ("GET", None) if body is None else (method, json.dumps(body).encode())
        try:
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", base.port, timeout=60)) as connection:
                connection.request(verb, f"{base.path}/{path}", data, headers)
                response = connection.getresponse()
                text = response.read()
        except (OSError, http.client.HTTPException) as error:
            raise UnavailableError(f"{path}: {error!r}") from error
        if response.status >= 300:
            kind = UnavailableError if response.status in (429, 502, 503, 504) else BenchError
            raise kind(f"{path}: {response.status} {text[:300]!r}")
        return json.loads(text or "{}")

    def call(self, path: str, body: object = None, method: str = "POST") -> Any:
        """Repeats a request while the cell is throttling or unavailable."""
        deadline = time.monotonic() + PATIENCE_SECONDS
        while time.monotonic() < deadline:
            with contextlib.suppress(UnavailableError):
                return self.once(path, body, method)
            self.retries += 1
            time.sleep(0.5)
        return self.once(path, body, method)


class Cell:
    def __init__(self, home: Path) -> None:
        self.home = home
        words = shlex.split((home / "cell.env").read_text(), comments=True)
        self.settings = dict(word.split("=", 1) for word in words if "=" in word)

    def new_tenant(self, plan: str = "pro") -> Client:
        """A tenant with its rates lifted, through the proxy."""
        token = Path(self.settings["QUEENCELL_ADMIN_TOKEN_FILE"]).read_text().strip()
        control = Client(self.settings["QUEENCELL_STATE_URL"] + "/api/cp", {"x-queen-cp-token": token})
        slug = "bench-" + uuid.uuid4().hex[:8]
        created = control.call("bootstrap", {"tenant_slug": slug, "plan": plan})
        control.call(f"clusters/{created['cluster_id']}/overrides", dict.fromkeys(RATES), "PUT")
        time.sleep(OVERRIDE_SECONDS)
        headers = {"Host": slug + ".localhost", "Authorization": "Bearer " + created["api_key"]}
        return Client(self.settings["QUEENCELL_PROXY_URL"] + "/api/v1", headers)

    def pid(self, process: str) -> int:
        return int((self.home / "run" / f"{process}.pid").read_text().split()[0])

    def kill_broker(self) -> None:
        """Sends SIGKILL, and waits until the cell has started another broker."""
        os.kill(self.pid("broker"), signal.SIGKILL)
        Client(self.settings["QUEENCELL_BROKER_URL"], {}).call("ready")

    def live_heap_mb(self) -> float:
        return int(run("jcmd", str(self.pid("broker")), "GC.class_histogram").split()[-1]) / 1e6

    def cpu_seconds(self, *services: str) -> float:
        """Of PostgreSQL, and of these services or else the broker, without their JIT compilers."""
        jvms, postgres = [self.pid(service) for service in services or ["broker"]], self.pid("pg")
        ticks = 0
        for pid, _, fields in stats(Path("/proc")):
            if pid in (*jvms, postgres) or int(fields[1]) == postgres:
                ticks += sum(map(int, fields[11:15]))
        for jvm in jvms:
            for _, name, fields in stats(Path(f"/proc/{jvm}/task")):
                if "Compiler" in name:
                    ticks -= sum(map(int, fields[11:13]))
        return ticks / os.sysconf("SC_CLK_TCK")


def stats(folder: Path) -> Iterator[tuple[int, str, list[str]]]:
    """The id, name and further fields of each process or thread, as in proc_pid_stat(5)."""
    for entry in folder.glob("[0-9]*"):
        with contextlib.suppress(OSError):
            name, _, rest = (entry / "stat").read_text().rpartition(")")
            yield int(entry.name), name, rest.split()


@contextlib.contextmanager
def new_cell(checkout: Path, port_base: int, memory_gib: int = 2) -> Iterator[Cell]:
    """Runs a built checkout's cell in a temporary folder, and deletes it afterwards."""
    folder = Path(tempfile.mkdtemp(prefix="queencell-bench-"))
    # Started by root, a cell runs as another user.
    folder.chmod(0o755)
    script, home = checkout.resolve() / "vm-cell.sh", folder / "cell"
    size = ("--cell-cpus", "1", "--cell-mem", str(memory_gib), "--enforce", "1")
    try:
        run(WITHOUT_SETTINGS, script, "up", "--no-build", "--home", home, "--port-base", str(port_base), *size)
        yield Cell(home)
    finally:
        run(script, "down", "--purge", "--home", home)
        shutil.rmtree(folder)
