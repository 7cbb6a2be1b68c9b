#!/usr/bin/env python3
"""Prints the CPU time that a whole cell spends on each call, for a usual tenant and for one a hundred times its size.

Usage: tests/bench/calls.py HOME [TEXT]

TEXT chooses the lines of calls.txt that contain it. A call's growth is the factor by which its cost has grown, over the
factor by which its response has; the worst come first. The cell must run with a CPU cap and plain HTTP, and be
otherwise idle. The script leaves two tenants there: take a cell that you can purge.
"""

import http.client
import json
import re
import statistics
import sys
import uuid
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, NamedTuple
from urllib.parse import urlsplit

from bench_cell import BenchError, Cell, Client, stats

HERE = Path(__file__).parent
ROUTES = HERE / "../../lib/api/src/main/resources/dev/queencell/api/route/routes.txt"
FACTOR = 100

# A usual tenant has so many partitions in its largest queue, dead letters, traces, keys and timers,
MANY = 19
# so many groups on that queue,
GROUPS = 4
# and so many further queues, ephemeral queues and stream queries.
FEW = 2

# A call is repeated so often, or until it has taken so long.
REPEATS_MAX = 11
SPENT_MICROS_MAX = 500_000

Values = dict[str, str]


class Call(NamedTuple):
    route: str
    query: str
    before: str
    body: str


class Cost(NamedTuple):
    micros: float
    response_bytes: int


def lines(file: Path) -> list[str]:
    return [line for line in file.read_text().splitlines() if line and not line.startswith("#")]


def read_calls() -> list[Call]:
    calls = [Call(*(cell.strip() for cell in line.split("|"))) for line in lines(HERE / "calls.txt")]
    rows = [line.split() for line in lines(ROUTES)]
    reachable = {f"{row[0]} {row[1]}" for row in rows if row[3] not in ("blocked", "operator")}
    if missing := reachable - {call.route for call in calls}:
        raise BenchError(f"calls.txt lacks {sorted(missing)}")
    return [call for call in calls if not call.query.startswith("-")]


def ack_of(message: dict[str, Any]) -> dict[str, Any]:
    return {name: message[name] for name in ("transactionId", "partitionId", "leaseId", "consumerGroup")}


class Tenant:
    """A tenant with data of every kind. Its methods that take values prepare a call, and change those values."""

    def __init__(self, client: Client, size: int) -> None:
        self.api = client
        self.root = Client(client.url.removesuffix("/api/v1"), client.headers)
        self.connection = http.client.HTTPConnection("127.0.0.1", urlsplit(client.url).port, timeout=60)
        self.values = {"queue": "orders", "partition": "p0", "group": "g0", "traceName": "checkout"}
        self.values |= {"ns": "bench", "key": "k0", "timerKey": "k0"}
        many = range(MANY * size)
        self.each(GROUPS * size, lambda i: self.subscribe(self.values | {"new": f"g{i}"}))
        items = [{"queue": "orders", "partition": f"p{i}", "transactionId": f"t{i}", "payload": 1} for i in many]
        self.api.call("push", {"items": items})
        (message,) = self.api.call("pop/queue/orders/partition/p1?consumerGroup=g0&autoAck=true")["messages"]
        self.values |= {"partitionId": message["partitionId"], "transactionId": "t1"}
        self.api.call("push", {"items": [{"queue": "failed", "payload": i} for i in many]})
        while failed := self.api.call("pop/queue/failed?batch=100").get("messages"):
            self.api.call("ack/batch", {"acknowledgments": [ack_of(one) | {"status": "dlq"} for one in failed]})
        self.each(len(many), self.add_entries)
        self.each(FEW * size, self.add_queues)
        self.query(registered := {"new": "q0"})
        self.values["queryId"] = registered["queryId"]

    @staticmethod
    def each(count: int, add: Callable[[int], None]) -> None:
        with ThreadPoolExecutor(16) as pool:
            list(pool.map(add, range(count)))

    def add_entries(self, number: int) -> None:
        trace = {"partitionId": self.values["partitionId"], "transactionId": f"t{number}", "data": 1}
        self.api.call("traces", trace | {"traceNames": ["checkout", f"order-{number}"]})
        self.put(self.values | {"new": f"k{number}"})
        self.schedule(self.values | {"new": f"k{number}"})

    def add_queues(self, number: int) -> None:
        values = self.values | {"queue": f"queue-{number}", "new": f"q{number}"}
        self.push(values)
        self.ephemeral(values)
        self.query(self.values | {"new": f"q{number}"})

    def spare(self, values: Values) -> None:
        """Turns to a new queue, which is deleted after the call."""
        values["queue"] = values["new"]

    def subscribe(self, values: Values) -> None:
        values["group"] = values["new"]
        self.api.call(f"pop/queue/orders?consumerGroup={values['group']}&subscriptionMode=all&batch=1&autoAck=true")

    def push(self, values: Values) -> None:
        self.api.call("push", {"items": [{"queue": values["queue"], "partition": "p0", "payload": 1}]})

    def lease(self, values: Values) -> None:
        self.push(values)
        (message,) = self.api.call(f"pop/queue/{values['queue']}/partition/p0?consumerGroup=g0&batch=1")["messages"]
        values |= ack_of(message)
        values["ack"] = json.dumps(ack_of(message))[1:-1]

    def fail(self, values: Values) -> None:
        self.api.call("ack", ack_of(values) | {"status": "dlq"})
        values["id"] = self.api.call(f"dlq?queue={values['queue']}")["messages"][0]["id"]

    def replay(self, values: Values) -> None:
        values["job"] = self.api.call("dlq/replay", {"queue": values["queue"]})["job"]

    def put(self, values: Values) -> None:
        values["key"] = values["new"]
        self.api.call(f"kv/bench/{values['key']}", {"value": 1, "ttlSeconds": 3600}, "PUT")

    def schedule(self, values: Values) -> None:
        values["timerKey"] = values["new"]
        timer = {"op": "schedule", "queue": "orders", "delayMs": 3_600_000, "payload": "MQ=="}
        self.api.call("timers", [timer | {"timerKey": values["new"], "txn": values["new"]}])

    def ephemeral(self, values: Values) -> None:
        """Leaves one message leased and one pending."""
        self.api.call("ephemeral/push", {"queue": values["queue"], "messages": [{"payload": 1}] * 2})
        values["id"] = self.api.call(f"ephemeral/pop?queue={values['queue']}&batch=1")["messages"][0]["id"]

    def query(self, values: Values) -> None:
        values["name"] = values["new"]
        query = {"name": values["name"], "source_queue": "orders", "config_hash": "1"}
        values["queryId"] = self.root.call("streams/v1/queries", query)["query_id"]

    def send(self, call: Call, values: Values) -> int:
        """Returns the size of the response."""
        method, path, body = (
            re.sub(r"[{<](\w+)[}>]", lambda name: values[name[1]], text)
            for text in (*f"{call.route}?{call.query}".split(), call.body)
        )
        self.connection.request(method, path.rstrip("?"), body or None, self.api.headers)
        response = self.connection.getresponse()
        text = response.read()
        if response.status >= 300 or b'"success":false' in text[:200]:
            raise BenchError(f"{method} {path}: {response.status} {text[:300]!r}")
        return len(text)

    def cost(self, call: Call, used_micros: Callable[[], float]) -> Cost:
        self.connection.close()
        self.connection.connect()
        spent: list[float] = []
        while len(spent) < REPEATS_MAX and sum(spent[2:]) < SPENT_MICROS_MAX:
            values = self.values | {"new": uuid.uuid4().hex}
            for step in call.before.split():
                getattr(self, step)(values)
            before = used_micros()
            response_bytes = self.send(call, values)
            spent.append(used_micros() - before)
            if values["queue"] == values["new"]:
                kind = "ephemeral/queue" if "ephemeral" in call.before else "resources/queues"
                self.api.call(f"{kind}/{values['queue']}", {}, "DELETE")
        return Cost(statistics.median_low(spent), response_bytes)


def cpu_clock(cell: Cell) -> Callable[[], float]:
    """Returns a reader of the microseconds that the cell's control group has used, without the JIT compilers."""
    group = cell.settings["QUEENCELL_CGROUP"].lstrip("/")
    version1, version2 = (
        Path("/sys/fs/cgroup/cpuacct", group, "cpuacct.usage"),
        Path("/sys/fs/cgroup", group, "cpu.stat"),
    )
    tasks = [Path(f"/proc/{cell.pid(service)}/task") for service in ("broker", "proxy", "state")]
    compilers = [
        folder / f"{task}/schedstat" for folder in tasks for task, name, _ in stats(folder) if "Compiler" in name
    ]

    def used_micros() -> float:
        whole = int(version1.read_text()) / 1000 if version1.exists() else int(version2.read_text().split()[1])
        return whole - sum(int(file.read_text().split()[0]) for file in compilers if file.exists()) / 1000

    return used_micros


def growth(usual: Cost, large: Cost) -> float:
    return large.micros / usual.micros / max(1, large.response_bytes / max(1, usual.response_bytes))


def main(home: Path, text: str = "") -> None:
    calls = [call for call in read_calls() if text in " ".join(call)]
    cell = Cell(home)
    tenants = [Tenant(cell.new_tenant("bench"), size) for size in (1, FACTOR)]
    clock = cpu_clock(cell)
    rows = [(call, *(tenant.cost(call, clock) for tenant in tenants)) for call in calls]
    print(f"{'growth':>6} {'usual µs':>10} {'bytes':>8} {'large µs':>10} {'bytes':>8}  call")
    for call, usual, large in sorted(rows, key=lambda row: -growth(row[1], row[2])):
        costs = " ".join(f"{cost.micros:10,.0f} {cost.response_bytes:8,}" for cost in (usual, large))
        print(f"{growth(usual, large):6.1f} {costs}  {call.route} {call.query}")


if __name__ == "__main__":
    if len(sys.argv) not in (2, 3) or not Path(sys.argv[1], "cell.env").is_file():
        sys.exit(__doc__)
    main(Path(sys.argv[1]), *sys.argv[2:])
