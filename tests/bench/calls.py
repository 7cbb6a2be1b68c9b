#!/usr/bin/env python3
"""Prints the CPU time that a whole cell spends on a transaction or a key-value call, as a multiple of a push's.

Usage: tests/bench/calls.py HOME

The cell must run with a CPU cap and plain HTTP, after `loader.sh -mode provision -tenants 32`. Each tenant sends one
request after the other through the proxy. The script leaves its queues and keys there: take a cell that you can purge.
"""

import http.client
import json
import shlex
import statistics
import sys
import uuid
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, NamedTuple

TENANTS = 32
CALLS_PER_TENANT = 150
WARM_UP_ROUNDS = 5
ROUNDS = 3
VALUE = "x" * 98
PUSH = {"queue": "output", "payload": VALUE}

Json = dict[str, Any]


class Kind(NamedTuple):
    """A kind of call. `body` is given the acknowledgement of a leased message if `acks` is set."""

    title: str
    route: str
    body: Callable[[Json], object]
    proof: bytes
    acks: bool = False


def put(key: str) -> Json:
    return {"op": "put", "ns": "bench", "key": key, "value": VALUE, "ttlSeconds": 86_400}


def marker() -> Json:
    return put(str(uuid.uuid4())) | {"op": "putIfAbsent", "value": True, "required": True}


def step(ack: Json) -> Json:
    return {"operations": [ack | {"type": "ack"}, PUSH | {"type": "push"}]}


SUCCESS = b'"success":true'
APPLIED = b'"applied":true'
KINDS = [
    Kind("push", "push", lambda _: {"items": [PUSH]}, b'"queued"'),
    Kind("transaction: ack, push", "transaction", step, SUCCESS, acks=True),
    Kind(
        "transaction: ack, push, new key", "transaction", lambda ack: step(ack) | {"kv": [marker()]}, APPLIED, acks=True
    ),
    Kind("put a new key", "kv", lambda _: [marker()], APPLIED),
    Kind("put a cached key", "kv", lambda _: [put("cached")], APPLIED),
    Kind("get a cached key", "kv", lambda _: [{"op": "get", "ns": "bench", "key": "cached"}], b'"found":true'),
]


class Tenant:
    """A tenant's connection to the proxy."""

    def __init__(self, port: int, api_key: str) -> None:
        self.connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
        self.headers = {"Authorization": f"Bearer {api_key}"}
        self.bodies: list[bytes] = []

    def call(self, route: str, body: bytes | None, proof: bytes) -> bytes:
        self.connection.request("POST" if body else "GET", f"/api/v1/{route}", body, self.headers)
        response = self.connection.getresponse()
        text = response.read()
        if proof not in text:
            raise RuntimeError(f"{route}: {response.status} {text!r}")
        return text

    def lease(self) -> list[Json]:
        items = [PUSH | {"queue": "input"}] * CALLS_PER_TENANT
        self.call("push", json.dumps({"items": items}).encode(), b'"queued"')
        popped = json.loads(self.call(f"pop/queue/input?batch={CALLS_PER_TENANT}", None, b'"messages"'))
        names = ("transactionId", "partitionId", "leaseId")
        return [{name: message[name] for name in names} for message in popped["messages"]]

    def prepare(self, kind: Kind) -> None:
        acks = self.lease() if kind.acks else [{}] * CALLS_PER_TENANT
        self.bodies = [json.dumps(kind.body(ack)).encode() for ack in acks]

    def send(self, kind: Kind) -> int:
        for body in self.bodies:
            self.call(kind.route, body, kind.proof)
        return len(self.bodies)


def used_micros(cgroup: str) -> float:
    version1 = Path("/sys/fs/cgroup/cpuacct", cgroup, "cpuacct.usage")
    if version1.exists():
        return int(version1.read_text()) / 1000
    return int(Path("/sys/fs/cgroup", cgroup, "cpu.stat").read_text().split()[1])


def micros_per_call(kind: Kind, tenants: list[Tenant], cgroup: str) -> float:
    with ThreadPoolExecutor(len(tenants)) as pool:
        list(pool.map(lambda tenant: tenant.prepare(kind), tenants))
        before = used_micros(cgroup)
        calls = sum(pool.map(lambda tenant: tenant.send(kind), tenants))
        return (used_micros(cgroup) - before) / calls


def main(home: Path) -> None:
    env = dict(word.split("=", 1) for word in shlex.split((home / "cell.env").read_text(), comments=True))
    provisioned = json.loads((home / "tenants.json").read_text())[:TENANTS]
    tenants = [Tenant(int(env["QUEENCELL_PORT_PROXY"]), tenant["apiKey"]) for tenant in provisioned]
    cgroup = env["QUEENCELL_CGROUP"].lstrip("/")
    rounds = [[micros_per_call(kind, tenants, cgroup) for kind in KINDS] for _ in range(WARM_UP_ROUNDS + ROUNDS)]
    for index, kind in enumerate(KINDS):
        micros = statistics.median(costs[index] for costs in rounds[-ROUNDS:])
        ratios = [costs[index] / costs[0] for costs in rounds[-ROUNDS:]]
        spread = f"{min(ratios):.2f} to {max(ratios):.2f}"
        print(f"{kind.title:32}{micros:5.0f} µs {statistics.median(ratios):5.2f} pushes ({spread})")


if __name__ == "__main__":
    if len(sys.argv) != 2 or not Path(sys.argv[1], "tenants.json").is_file():
        sys.exit(__doc__)
    main(Path(sys.argv[1]))
