#!/usr/bin/env python3
"""Measures delivery to targets, in a cell of its own with 1 CPU, 4 GiB and limits enforced.

The endpoint and the proxy speak HTTPS on loopback. Needs a built checkout and openssl. Each part prints one line; all
of them take about twenty minutes.
"""

import argparse
import asyncio
import contextlib
import os
import signal
import statistics
import time
from collections.abc import AsyncIterator, Awaitable, Callable
from pathlib import Path
from typing import Any

from bench_cell import BenchError, Cell, new_cell, run
from target_rig import Endpoint, Rig, Tenant, for_each, until

CHECKOUT = Path(__file__).resolve().parents[2]
ROUNDS = 3
WORKERS = 4
QUEUES_OF_FREE = 20
Arrivals = list[tuple[float, Any]]


def cpu_seconds(cell: Cell) -> float:
    return cell.cpu_seconds("broker", "proxy")


@contextlib.asynccontextmanager
async def workers(tenant: Tenant, queue: str) -> AsyncIterator[Arrivals]:
    """Long polls that acknowledge with their next pop, as the libraries' workers do."""
    arrivals: Arrivals = []

    async def work() -> None:
        acks: list[dict[str, str]] = []
        while True:
            body = {"acknowledgments": acks} if acks else None
            popped = await tenant.call("POST" if acks else "GET", f"pop/queue/{queue}?wait=true&batch=1", body)
            messages = popped.get("messages", [])
            arrivals.extend((time.time(), message["data"]) for message in messages)
            names = ("transactionId", "partitionId", "leaseId")
            acks = [{name: message[name] for name in names} | {"status": "completed"} for message in messages]

    await tenant.call("POST", "configure", {"queue": queue, "options": {"delivery": "shared"}})
    tasks = [asyncio.create_task(work()) for _ in range(WORKERS)]
    try:
        yield arrivals
    finally:
        for task in tasks:
            task.cancel()


async def paced(tenant: Tenant, queue: str, arrivals: Arrivals, rate: float, seconds: float) -> list[float]:
    """Pushes single jobs at a rate, and returns the milliseconds from each push to its arrival."""
    arrivals.clear()
    count, began = max(2, int(rate * seconds)), time.monotonic()
    for n in range(count):
        await asyncio.sleep(began + n / rate - time.monotonic())
        await tenant.push(queue, [time.time()])
    await until(lambda: len(arrivals) >= count)
    return sorted(1000 * (arrived - sent) for arrived, sent in arrivals)


async def compared(rig: Rig, measure: Callable[[Tenant, str, Arrivals], Awaitable[float]]) -> str:
    """The medians of a target and of workers, in alternating rounds after one to warm up."""
    (tenant,) = rig.tenants("unpaced")
    called = await rig.target(tenant, "called", "/ok/compared")
    async with workers(tenant, "popped") as popped:
        rounds = [
            (await measure(tenant, "called", called), await measure(tenant, "popped", popped))
            for _ in range(1 + ROUNDS)
        ]
    target, worker = (statistics.median(side) for side in zip(*rounds[1:], strict=True))
    return f"{target:.2f} ms with a target, {worker:.2f} ms with a worker: {target / worker:.2f} times"


async def cpu(rig: Rig, options: argparse.Namespace) -> str:
    async def of_a_job(tenant: Tenant, queue: str, arrivals: Arrivals) -> float:
        before = cpu_seconds(rig.cell)
        jobs = len(await paced(tenant, queue, arrivals, options.rate, options.seconds))
        return 1000 * (cpu_seconds(rig.cell) - before) / jobs

    return f"CPU of a job at {options.rate} a second: " + await compared(rig, of_a_job)


async def latency(rig: Rig, options: argparse.Namespace) -> str:
    async def median(tenant: Tenant, queue: str, arrivals: Arrivals) -> float:
        return statistics.median(await paced(tenant, queue, arrivals, 20, options.seconds / 2))

    return "median from push to arrival at 20 a second: " + await compared(rig, median)


async def slow(rig: Rig, options: argparse.Namespace) -> str:
    (tenant,) = rig.tenants("pro")
    arrivals = await rig.target(tenant, "jobs", "/slow/pro", concurrency=100)

    async def push() -> None:
        while True:
            await tenant.push("jobs", range(20))
            await asyncio.sleep(0.1)

    pushing = asyncio.create_task(push())
    # Until the plan's burst is used up.
    await asyncio.sleep(options.seconds)
    before = len(arrivals)
    await asyncio.sleep(2 * options.seconds)
    rate = (len(arrivals) - before) / (2 * options.seconds)
    pushing.cancel()
    await tenant.call("DELETE", "resources/queues/jobs")
    return f"a pro tenant whose endpoint takes 500 ms: {rate:.1f} jobs a second"


async def neighbours(rig: Rig, options: argparse.Namespace) -> str:
    keeps, closes, *bad = rig.tenants("free", 22)

    async def light(tenant: Tenant, path: str) -> str:
        times = await paced(tenant, "jobs", await rig.target(tenant, "jobs", path), 4, 7 * options.seconds)
        p99 = times[int(0.99 * len(times))]
        return f"median {statistics.median(times):.0f} ms, p99 {p99:.0f} ms, longest {times[-1]:.0f} ms"

    for n, tenant in enumerate(bad):
        await rig.target(tenant, "jobs", f"/{('hang', 'drip', 'endless')[n % 3]}/{n}", timeoutSeconds=10)
        await tenant.push("jobs", ["x" * 1000] * 100)
    kept, new = await asyncio.gather(light(keeps, "/ok/light"), light(closes, "/closes/light"))
    for tenant in bad:
        await tenant.call("DELETE", "resources/queues/jobs")
    return f"a light tenant beside 20 bad endpoints: {kept}; with a new connection for each call: {new}"


async def crashes(rig: Rig, options: argparse.Namespace) -> str:
    (tenant,) = rig.tenants("unpaced")
    count, partitions = 2000, 10
    await tenant.call("POST", "configure", {"queue": "jobs", "options": {"delivery": "ordered"}})
    arrivals = await rig.target(tenant, "jobs", "/brief/crashes", timeoutSeconds=2)
    await tenant.push("jobs", range(count), partitions)
    for done, process in ((count // 4, "broker"), (count // 2, "proxy")):
        await until(lambda done=done: len(arrivals) >= done)  # type: ignore[misc]
        os.kill(rig.cell.pid(process), signal.SIGKILL)
    await until(lambda: len({n for _, n in arrivals}) == count)
    for partition in range(partitions):
        order = [n for _, n in arrivals if n % partitions == partition]
        if order != sorted(order):
            raise BenchError(f"partition {partition} was reordered")
    return f"kill -9 of broker and proxy: none of {count} lost or reordered, {len(arrivals) - count} repeated"


async def unload_at_once(rig: Rig) -> None:
    """From now on the broker unloads a tenant as soon as it is idle, not after up to an hour."""
    (rig.cell.home / "conf/broker.local.env").write_text("_JAVA_OPTIONS=-Dqueencell.unloadAtOnce=true\n")
    await asyncio.to_thread(run, CHECKOUT / "vm-cell.sh", "up", "--no-build", "--home", rig.cell.home, "--warm")


async def schedules(rig: Rig, options: argparse.Namespace) -> str:
    await unload_at_once(rig)
    tenants = rig.tenants("free", options.tenants)
    due = (time.time() + 30 + 4 * options.seconds + options.tenants / 50) // 60 * 60 + 60
    schedule = {"op": "schedule", "queue": "jobs", "timerKey": "k", "payload": "MQ=="}
    cron = time.strftime("%M %H * * *", time.gmtime(due))

    async def prepare(tenant: Tenant) -> None:
        await rig.target(tenant, "jobs", "/ok/schedules")
        await tenant.call("POST", "timers", {"operations": [schedule | {"cron": cron}]})

    await for_each(tenants, prepare)
    if time.time() > due:
        raise BenchError("the tenants were not ready before their schedules fell due")
    arrivals = rig.endpoint.arrivals["/ok/schedules"]
    arrivals.clear()
    await asyncio.sleep(due - time.time())
    await until(lambda: len(arrivals) >= len(tenants))
    return f"{len(tenants)} unloaded tenants' schedules: all called {arrivals[-1][0] - due:.1f} s after they fell due"


async def idle(rig: Rig, options: argparse.Namespace) -> str:
    queues = [f"q{n}" for n in range(QUEUES_OF_FREE)]

    async def share() -> float:
        before = cpu_seconds(rig.cell)
        await asyncio.sleep(2 * options.seconds)
        return (cpu_seconds(rig.cell) - before) / (2 * options.seconds)

    async def settled_share() -> str:
        await asyncio.sleep(4 * options.seconds)
        shares = [await share() for _ in range(ROUNDS)]
        return f"{statistics.median(shares):.1%} ({min(shares):.1%} to {max(shares):.1%})"

    async def add_queues(tenant: Tenant) -> None:
        for queue in queues:
            await tenant.call("POST", "configure", {"queue": queue, "options": {"delivery": "shared"}})

    async def add_targets(tenant: Tenant) -> None:
        for queue in queues:
            await rig.target(tenant, queue, "/ok/idle")

    await unload_at_once(rig)
    tenants = rig.tenants("free", options.tenants)
    await for_each(tenants, add_queues)
    without = await settled_share()
    await for_each(tenants, add_targets)
    figures = f"{await settled_share()} of a CPU, {without} with their queues alone"
    return f"{len(tenants) * len(queues)} idle targets: {figures}; {len(rig.endpoint.arrivals['/ok/idle'])} calls"


PARTS = {part.__name__: part for part in (cpu, latency, slow, neighbours, crashes, schedules, idle)}


async def measure(cell: Cell, endpoint: Endpoint, options: argparse.Namespace) -> None:
    await endpoint.start()
    rig = Rig(cell, endpoint)
    for name in options.parts:
        print(await PARTS[name](rig, options), flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--parts", nargs="+", choices=PARTS, default=list(PARTS))
    parser.add_argument("--seconds", type=float, default=8, help="of one round; the other times follow it")
    parser.add_argument("--rate", type=int, default=200, help="jobs a second in the part cpu")
    parser.add_argument("--tenants", type=int, default=1000, help="in the parts schedules and idle")
    parser.add_argument("--port-base", type=int, default=24600)
    parser.add_argument("--cold", action="store_true", help="don't wait for the cell's warm-up")
    parser.add_argument("--home", type=Path, help="a running cell instead, which keeps the tenants and the settings")
    options = parser.parse_args()
    given = options.home and contextlib.nullcontext(Cell(options.home.resolve()))
    with given or new_cell(CHECKOUT, options.port_base, memory_gib=4) as cell:
        endpoint = Endpoint(cell.home / "conf")
        (cell.home / "conf/proxy.local.env").write_text(f"QUEENCELL_PROXY_TARGETS_CA_FILE={endpoint.certificate}\n")
        flags: list[str | Path] = ["--tls-cert", endpoint.certificate, "--tls-key", endpoint.key]
        flags += [] if options.cold else ["--warm"]
        # A running cell does not change its certificate.
        run(CHECKOUT / "vm-cell.sh", "down", "--home", cell.home)
        run(CHECKOUT / "vm-cell.sh", "up", "--no-build", "--home", cell.home, "--targets", "trusted", *flags)
        asyncio.run(measure(cell, endpoint, options))


if __name__ == "__main__":
    main()
