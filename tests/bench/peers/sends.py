"""Single sends through each server's own library, with the same number of them unconfirmed on both sides."""

# The older modules of this folder have no types.
# mypy: allow-untyped-calls

import bisect
import json
import os
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

import host
import table

type Point = dict[str, Any]

TENANTS = 4
# Enough threads that the workers never fall behind the senders.
HANDLERS = 256
DEFAULT_DEDUP_WINDOW_S = 3600


class Layout(NamedTuple):
    """A tenant's queue in the cell, and the quorum queues that keep the same order."""

    title: str
    loader_flags: list[str | int]
    rabbitmq_queues: int


LAYOUTS = [
    Layout("8 ordered partitions", ["-delivery", "span", "-partitions", 8, "-pop-partitions", 8], 8),
    Layout("one queue of jobs", ["-delivery", "jobs", "-consumers-per-tenant", HANDLERS], 1),
]


class Reading(NamedTuple):
    """The CPU seconds that a server and the whole machine have used by a time."""

    unix_ms: float
    server_s: float
    machine_s: float


def read(group: str) -> Reading:
    user, nice, system, _, _, irq, soft_irq, steal = map(int, Path("/proc/stat").read_text().split()[1:9])
    machine_s = (user + nice + system + irq + soft_irq + steal) / os.sysconf("SC_CLK_TCK")
    return Reading(1000 * time.time(), host.cpu_seconds(group), machine_s)


def point_of(record: Point, readings: list[Reading]) -> Point:
    """The loader's record as a point of the load program."""
    if record["verdict"] != "PASS" or record["errors"]:
        raise host.Failure(f"the loader's verdict is {record['verdict']}, with the errors {record['errors']}")
    first, last = (
        readings[bisect.bisect(readings, record[key], key=lambda reading: reading.unix_ms) - 1]
        for key in ("steadyStartEpochMs", "steadyEndEpochMs")
    )
    seconds = (last.unix_ms - first.unix_ms) / 1000
    server, machine = (last.server_s - first.server_s) / seconds, (last.machine_s - first.machine_s) / seconds
    totals = record["steadyTotals"]
    rate = totals["delivered"] / record["steadySeconds"]
    return {
        "kind": "single",
        "rate": 0,
        "held": False,
        "deliveredPerSec": round(rate),
        "sentPerSec": round(totals["accepted"] / record["steadySeconds"]),
        "p50Ms": record["latencyMs"]["p50"],
        "p99Ms": record["latencyMs"]["p99"],
        "cpuMicrosPerMessage": round(1e6 * server / rate, 2),
        "serverCores": round(server, 2),
        "loadCores": round(record["loaderCores"], 2),
        "otherCores": round(max(0, machine - server - record["loaderCores"]), 2),
        "messagesPerRequest": totals["accepted"] / totals["pushRequests"],
    }


def cell_point(
    checkout: Path, home: Path, group: str, layout: Layout, in_flight: int, warm: int, seconds: int
) -> Point:
    """Each point has new queues."""
    name, out = f"sends-{time.time_ns()}", home / "sends"
    flags = ["--home", home, "-mode", "cloud", "-tenants", TENANTS, "-send", "-senders", in_flight]
    flags += [*layout.loader_flags, "-pop-batch", 1000, "-dedup-window", DEFAULT_DEDUP_WINDOW_S, "-queue", name]
    flags += ["-ramp-sec", warm, "-duration", warm + seconds, "-drain", 60, "-out", out, "-run-id", name]
    out.mkdir(exist_ok=True)
    log, readings = out / f"{name}.log", [read(group)]
    with (
        log.open("w") as said,
        host.started(checkout / "loader.sh", *flags, stdout=said, stderr=subprocess.STDOUT) as loader,
    ):
        while loader.poll() is None:
            time.sleep(0.05)
            readings.append(read(group))
    if loader.returncode:
        raise host.Failure(f"the loader ended with status {loader.returncode}; see {log}")
    return point_of(json.loads((out / f"{name}.json").read_text()), readings)


def rows(points: list[Point]) -> Iterator[list[object]]:
    """A cell's ratio is the median over the rounds, each divided by RabbitMQ's point of that round."""
    points = [point for point in points if "inFlight" in point and "error" not in point]
    for layout, of_layout in table.grouped(points, "layout").items():
        for in_flight, alike in table.grouped(of_layout, "inFlight").items():
            rivals = {point["round"]: point["deliveredPerSec"] for point in alike if "messagesPerRequest" not in point}
            for title, own in table.grouped(alike, "row").items():
                clients = [{"micros": 1e6 * point["loadCores"] / point["deliveredPerSec"]} for point in own]
                of_cell = [point for point in own if "messagesPerRequest" in point]
                ratios = [{"ratio": p["deliveredPerSec"] / rivals[p["round"]]} for p in of_cell if p["round"] in rivals]
                yield [
                    f"{title}; {layout}",
                    in_flight,
                    table.spread(own, "deliveredPerSec"),
                    table.spread(ratios, "ratio") if ratios else "",
                    table.spread(own, "p99Ms"),
                    table.median(own, "cpuMicrosPerMessage"),
                    table.median(clients, "micros"),
                    table.median(of_cell, "messagesPerRequest") if of_cell else "",
                    ", ".join(table.median(own, key) for key in ("serverCores", "loadCores", "otherCores")),
                ]


def tables(file: Path) -> Iterator[str]:
    header = ["single sends", "in flight", "messages/s", "over RabbitMQ", "p99, ms", "server's µs a message"]
    header += ["client's", "messages in a push", "cores: server, load, others"]
    if found := list(rows([json.loads(line) for line in file.read_text().splitlines()])):
        yield table.markdown(header, found)
