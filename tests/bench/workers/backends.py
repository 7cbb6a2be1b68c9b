"""The servers of ../peers, each with its own ports and folder, and what a library needs to reach one."""

# The older modules of ../peers have no types.
# mypy: allow-untyped-calls

import argparse
import contextlib
import json
import time
import urllib.request
from collections.abc import Iterator
from typing import Any, NamedTuple

import bench_cell
import host
import peers
import relay
import servers

VALKEY = "9.1.0"
RESPONSE_SECONDS = 60


class Cell(servers.Cell):
    def __init__(self, options: argparse.Namespace) -> None:
        super().__init__(argparse.Namespace(**vars(options), rows=[], overloads=[]), "current", servers.ROOT)

    def client_port(self) -> int:
        return self.port_of("PROXY")

    def environment(self, port: int) -> dict[str, str]:
        return {"QUEEN_URL": f"http://127.0.0.1:{port}"}

    def api_key(self) -> str:
        """Of a tenant on the plan bench, which has no limits."""
        return str(json.loads((self.home / "tenants.json").read_text())[0]["apiKey"])

    def new_tenant(self, plan: str) -> str:
        """Returns its API key."""
        create = ["create", f"{plan}-{time.time_ns()}", "--plan", plan, "--json"]
        return str(json.loads(host.run(servers.ROOT / "tools/tenant.sh", "--home", self.home, *create))["api_key"])

    def port_of(self, name: str) -> int:
        settings = dict(line.split("=", 1) for line in (self.home / "cell.env").read_text().splitlines() if "=" in line)
        return int(settings[f"QUEENCELL_PORT_{name}"].strip("'"))

    def url(self, port_name: str) -> str:
        return f"http://127.0.0.1:{self.port_of(port_name)}"

    def counters(self) -> dict[str, float]:
        return {
            "requests": self.metric("PROXY_ADMIN", "queencell_proxy_requests_seconds_count"),
            "deliveries": self.metric("BROKER", "queen_process_pop_messages_total"),
        }

    def metric(self, port_name: str, name: str) -> float:
        """The sum of a metric's series."""
        with urllib.request.urlopen(f"{self.url(port_name)}/metrics/prometheus", timeout=RESPONSE_SECONDS) as page:
            lines = page.read().decode().splitlines()
        return sum(float(line.split()[-1]) for line in lines if line.startswith((f"{name} ", f"{name}{{")))

    def unacknowledged(self, queue: str, api_key: str) -> int:
        client = bench_cell.Client(f"{self.url('PROXY')}/api/v1", {"Authorization": f"Bearer {api_key}"})
        try:
            return int(client.call(f"resources/queues/{queue}/depth?group=workers")["pending"])
        except bench_cell.BenchError as error:
            raise host.Failure(error) from error


class Peer(servers.Peer):
    def __init__(self, options: argparse.Namespace, title: str, system: str) -> None:
        super().__init__(options, title, system)
        self.folder = self.work / f"running-{system}"
        self.env["HOME"] = str(self.folder)

    def client_port(self) -> int:
        return int(self.port)

    def environment(self, port: int) -> dict[str, str]:
        return {"PEER_PORT": str(port), "PEER_PASSWORD": servers.PASSWORD}


class RabbitMq(servers.RabbitMq, Peer):
    pass


class Postgres(servers.OnPostgres, Peer):
    def __init__(self, options: argparse.Namespace) -> None:
        super().__init__(options, "PostgreSQL", "postgres")

    def configure(self) -> Any:
        command = self.configure_postgres(self.port)
        # The programs of all libraries keep their pools open.
        self.write("data/postgresql.conf", "max_connections = 300")
        return command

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
    relay: relay.Relay


def named(names: set[str], options: argparse.Namespace) -> dict[str, Server]:
    return {
        name: kind(argparse.Namespace(work=options.work, port_base=options.port_base + index * peers.PORTS))
        for index, (name, kind) in enumerate(KINDS.items())
        if name in names
    }


@contextlib.contextmanager
def running(chosen: dict[str, Server]) -> Iterator[dict[str, Running]]:
    """The relays start last, because a server's start forks, which is unsafe beside threads."""
    with contextlib.ExitStack() as up:
        cgroups = {
            name: up.enter_context(peers.start(argparse.Namespace(port_base=server.port), server))
            for name, server in chosen.items()
        }
        yield {
            name: Running(server, cgroups[name], up.enter_context(relay.in_front_of(server.client_port())))
            for name, server in chosen.items()
        }
