"""The workloads, and how one library runs a point of each."""

# The older modules of ../peers have no types.
# mypy: allow-untyped-calls

import argparse
import contextlib
import time
from collections.abc import Iterator
from typing import Any, NamedTuple

import backends
import host
import libraries
import peers
import sends
from libraries import Library, Program

type Point = dict[str, Any]

FIRST_JOBS, JOBS_MAX, GROWTH_MAX = 300, 200_000, 20
PACED_JOBS_PER_SECOND = 20
MIXED_WORKERS, MIXED_JOBS_PER_SECOND = 3, 800


class Workload(NamedTuple):
    title: str
    concurrency: int = 0
    """0 stands for the library's default."""
    partitions: int = 0
    sleep_ms: int = 0
    hundredth_sleep_ms: int = 0


ALL = {
    "default": Workload("a backlog, with no option set"),
    "8": Workload("a backlog, with concurrency 8", 8),
    "64": Workload("a backlog, with concurrency 64", 64),
    "partitions": Workload("a backlog in 1,000 named partitions, with no option set", partitions=1000),
    "sleep": Workload("jobs of 50 ms, with concurrency 64", 64, sleep_ms=50, hundredth_sleep_ms=50),
    "send": Workload("one producer that waits for each send"),
    "latency": Workload(f"from send to handler, at {PACED_JOBS_PER_SECOND} jobs a second"),
    "mixed": Workload("jobs of 1 ms, one of 150 ms in each hundred, on three workers", 0, 0, 1, 150),
}


class Reading(NamedTuple):
    """The time, and the CPU time used by then; all in seconds."""

    wall: float
    server: float
    clients: float
    machine: float

    def since(self, first: Reading, jobs: int) -> Point:
        seconds, server, clients, machine = (now - then for now, then in zip(self, first, strict=True))
        return {
            "rate": jobs / seconds,
            "seconds": seconds,
            "serverMicros": 1e6 * server / jobs,
            "clientMicros": 1e6 * clients / jobs,
            "otherCores": max(0, machine - server - clients) / seconds,
        }


class Bench:
    """A library on its running server. Its programs start at their first use, and end with `programs`."""

    def __init__(
        self, library: Library, running: backends.Running, options: argparse.Namespace, programs: contextlib.ExitStack
    ) -> None:
        self.library, self.running, self.options = library, running, options
        self.cell = running.server if isinstance(running.server, backends.Cell) else None
        self.stack = programs.enter_context(contextlib.ExitStack())
        self.programs: dict[str, Program] = {}
        self.rates: dict[str, float] = {}
        self.has_failed = False

    @property
    def is_of_cell(self) -> bool:
        return self.cell is not None

    @contextlib.contextmanager
    def reporting_failure(self) -> Iterator[None]:
        """Ends the programs after a failure, so that they disturb no other library."""
        try:
            yield
        except (host.Failure, OSError) as failure:
            peers.say(f"FAILED: {self.library}: {failure}")
            self.has_failed = True
            self.stack.close()

    def warm_up(self, seconds: float) -> None:
        end = time.monotonic() + seconds
        keys = sorted(self.library.workloads & {"default", "send"}) or [min(self.library.workloads)]
        while time.monotonic() < end:
            for key in keys:
                self.point(key)

    def point(self, key: str) -> Point:
        library = self.library
        labels = {"workload": key, "language": library.language, "library": library.name, "label": library.label}
        figures = self.paced() if key == "latency" else self.mixed() if key == "mixed" else self.sized(key)
        return labels | {"isPeer": not self.is_of_cell} | figures

    def sized(self, key: str) -> Point:
        """A run of about --seconds. Short runs find the rate once; later rounds start from the last one."""
        workload = ALL[key]
        least = max(FIRST_JOBS, workload.partitions)

        def wanted() -> int:
            return max(least, min(round(self.rates.get(key, 0) * self.options.seconds), JOBS_MAX))

        is_known, count = key in self.rates, wanted()
        while True:
            point = self.send(count) if key == "send" else self.drain(count, workload)
            self.rates[key] = point["rate"]
            if is_known or count >= wanted() / 2:
                return point
            count = min(wanted(), GROWTH_MAX * count)

    def drain(self, count: int, workload: Workload) -> Point:
        queue = self.filled(count, workload)
        worker = self.start_worker(queue, count, workload)
        point = self.timed(worker, count)
        self.finish(worker, queue)
        return point

    def send(self, count: int) -> Point:
        queue, producer = new_queue(), self.program("producer")
        producer.tell("send", queue, count, 0)
        point = self.timed(producer, count)
        worker = self.start_worker(queue, count, ALL["64"])
        self.timed(worker, count)
        self.finish(worker, queue)
        return point

    def paced(self) -> Point:
        queue, producer = new_queue(), self.program("producer")
        count = 2 * self.options.seconds * PACED_JOBS_PER_SECOND
        requests = self.cell.requests() if self.cell else 0
        worker = self.start_worker(queue, count, ALL["latency"])
        producer.tell("send", queue, count, 1000 // PACED_JOBS_PER_SECOND)
        point = self.timed(worker, count)
        self.timed(producer, count)
        if self.cell:
            point["requests"] = (self.cell.requests() - requests - count) / count
        return point | self.finish(worker, queue)

    def mixed(self) -> Point:
        """The backlog's size is fixed, and the clock runs from the workers' start, so that the tail counts."""
        assert self.cell
        count = MIXED_JOBS_PER_SECOND * self.options.seconds
        workers = [self.program("worker" + str(number or "")) for number in range(MIXED_WORKERS)]
        queue = self.filled(count, ALL["mixed"])
        deliveries, first = self.cell.deliveries(), self.read(workers)
        for worker in workers:
            worker.tell("share", queue)
        ran = {libraries.next_reply(workers, "ran")[0] for _ in range(count)}
        point = self.read(workers).since(first, count)
        if len(ran) < count:
            raise host.Failure(f"{count - len(ran)} jobs ran twice")
        for worker in workers:
            worker.tell("stop")
        for worker in workers:
            worker.expect("stopped")
        self.check_acknowledged(queue)
        return point | {"jobs": count, "deliveries": (self.cell.deliveries() - deliveries) / count}

    def program(self, role: str) -> Program:
        if role not in self.programs:
            starting = libraries.started(self.library, self.running.server.environment(), self.options.work, role)
            self.programs[role] = self.stack.enter_context(starting)
        return self.programs[role]

    def filled(self, count: int, workload: Workload) -> str:
        queue, producer = new_queue(), self.program("producer")
        producer.tell("fill", queue, count, workload.partitions, workload.sleep_ms, workload.hundredth_sleep_ms)
        producer.expect("filled")
        return queue

    def start_worker(self, queue: str, count: int, workload: Workload) -> Program:
        worker = self.program("worker")
        worker.tell("work", queue, count, workload.concurrency)
        worker.expect("started")
        return worker

    def timed(self, client: Program, count: int) -> Point:
        client.expect("tenth")
        first = self.read([client])
        client.expect("all")
        return self.read([client]).since(first, count - count // 10) | {"jobs": count}

    def read(self, clients: list[Program]) -> Reading:
        now, used = time.monotonic(), sends.read(self.running.cgroup)
        return Reading(now, used.server_s, sum(client.cpu_seconds() for client in clients), used.machine_s)

    def finish(self, worker: Program, queue: str) -> Point:
        """Returns how long the jobs took from their send to their handler."""
        repeats, median_micros, p95_micros = worker.expect("stopped")
        if repeats:
            raise host.Failure(f"{repeats:.0f} jobs ran twice")
        self.check_acknowledged(queue)
        return {"p50Ms": median_micros / 1000, "p95Ms": p95_micros / 1000}

    def check_acknowledged(self, queue: str) -> None:
        if self.cell and (left := self.cell.unacknowledged(queue)):
            raise host.Failure(f"{left} jobs have run, but are not acknowledged")


def new_queue() -> str:
    return f"q{time.time_ns()}"
