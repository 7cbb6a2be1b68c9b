"""The servers of ../peers, each with its own ports and folder, and what a library needs to reach one."""

# The older modules of ../peers have no types.
# mypy: allow-untyped-calls

import argparse
import contextlib
import json
import urllib.request
from collections.abc import Iterator
from typing import Any, NamedTuple

import host
import peers
import servers

VALKEY = "9.1.0"
RESPONSE_SECONDS = 60


class Cell(servers.Cell):
    def __init__(self, options: argparse.Namespace) -> None:
        super().__init__(argparse.Namespace(**vars(options), rows=[], overloads=[]), "current", servers.ROOT)

    def environment(self) -> dict[str, str]:
        key = json.loads((self.home / "tenants.json").read_text())[0]["apiKey"]
        return {"QUEEN_URL": self.url("PROXY"), "QUEEN_KEY": key}

    def url(self, port_name: str) -> str:
        settings = dict(line.split("=", 1) for line in (self.home / "cell.env").read_text().splitlines() if "=" in line)
        port = settings[f"QUEENCELL_PORT_{port_name}"].strip("'")
        return f"http://127.0.0.1:{port}"

    def requests(self) -> float:
        return self.metric("PROXY_ADMIN", "queencell_proxy_requests_seconds_count")

    def deliveries(self) -> float:
        return self.metric("BROKER", "queen_process_pop_messages_total")

    def metric(self, port_name: str, name: str) -> float:
        """The sum of a metric's series."""
        with urllib.request.urlopen(f"{self.url(port_name)}/metrics/prometheus", timeout=RESPONSE_SECONDS) as page:
            lines = page.read().decode().splitlines()
        return sum(float(line.split()[-1]) for line in lines if line.startswith((f"{name} ", f"{name}{{")))

    def unacknowledged(self, queue: str) -> int:
        url = f"{self.url('PROXY')}/api/v1/resources/queues/{queue}/depth?group=workers"
        request = urllib.request.Request(url, headers={"Authorization": f"Bearer {self.environment()['QUEEN_KEY']}"})
        with urllib.request.urlopen(request, timeout=RESPONSE_SECONDS) as response:
            return int(json.load(response)["pending"])


class Peer(servers.Peer):
    def __init__(self, options: argparse.Namespace, title: str, system: str) -> None:
        super().__init__(options, title, system)
        self.folder = self.work / f"running-{system}"
        self.env["HOME"] = str(self.folder)

    def environment(self) -> dict[str, str]:
        return {"PEER_PORT": str(self.port), "PEER_PASSWORD": servers.PASSWORD}


class RabbitMq(servers.RabbitMq, Peer):
    pass


class Postgres(servers.OnPostgres, Peer):
    def __init__(self, options: argparse.Namespace) -> None:
        super().__init__(options, "PostgreSQL", "postgres")

    def configure(self) -> Any:
        return self.configure_postgres(self.port)

    def ready(self) -> bool:
        return "ready to accept connections" in self.log.read_text()


class Valkey(Peer):
    def __init__(self, options: argparse.Namespace) -> None:
        super().__init__(options, "Valkey", "valkey")
        self.prefix = self.work / f"valkey-{VALKEY}"

    def install(self) -> None:
        if not (self.prefix / "bin/valkey-server").exists():
            channel = ["--override-channels", "-c", "conda-forge"]
            host.run("micromamba", "create", "-y", "-q", "-p", self.prefix, *channel, f"valkey-server={VALKEY}")

    def configure(self) -> Any:
        settings = ["bind 127.0.0.1", f"port {self.port}", f"requirepass {servers.PASSWORD}"]
        durable = ["appendonly yes", "appendfsync always", 'save ""']
        return self.prefix / "bin/valkey-server", self.write("valkey.conf", *settings, *durable)


type Server = Cell | RabbitMq | Postgres | Valkey

KINDS: dict[str, type[Server]] = {"cell": Cell, "rabbitmq": RabbitMq, "postgres": Postgres, "valkey": Valkey}


class Running(NamedTuple):
    server: Server
    cgroup: str


def named(names: set[str], options: argparse.Namespace) -> dict[str, Server]:
    return {
        name: kind(argparse.Namespace(work=options.work, port_base=options.port_base + index * peers.PORTS))
        for index, (name, kind) in enumerate(KINDS.items())
        if name in names
    }


@contextlib.contextmanager
def running(server: Server) -> Iterator[Running]:
    with peers.start(argparse.Namespace(port_base=server.port), server) as cgroup:
        yield Running(server, cgroup)
