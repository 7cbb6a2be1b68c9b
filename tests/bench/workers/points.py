"""How one library runs a point of each workload."""

# The older modules of ../peers have no types.
# mypy: allow-untyped-calls

import argparse
import contextlib
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any, NamedTuple

import backends
import host
import libraries
import peers
import sends
from libraries import Library, Program
from workloads import ALL, PACED_JOBS_PER_SECOND, Case, Workload

type Point = dict[str, Any]

FIRST_JOBS, GROWTH_MAX = 300, 20
MIXED_WORKERS = 3
# Few enough for the request rate of the plan free, and spread over most of the drain.
SENDS_BESIDE, PAUSE_BESIDE_MS = 10, 400
NEAREST_RELAYED_MS = 1


class Reading(NamedTuple):
    """The time, and the CPU time used by then; all in seconds."""

    wall: float
    server: float
    clients: float
    machine: float
    """Without the benchmark's own process, which runs the relays."""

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
        self.api_keys: dict[str, str] = {}
        self.rates: dict[Case, float] = {}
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

    def warm_up(self, seconds: float, cases: list[Case]) -> None:
        """Relayed clients are processes of their own, so they need their own warm-up."""
        own = [case for case in cases if case.key in self.library.workloads]
        warming = {Case("default", min(case.round_trip_ms, NEAREST_RELAYED_MS)) for case in own}
        warming |= {Case("send", 0) for case in own if case.key in ("send", "latency")}
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            for case in sorted(warming):
                self.point(case)

    def point(self, case: Case) -> Point:
        library = self.library
        self.running.relay.round_trip_ms = case.round_trip_ms
        if case.key == "latency":
            figures = self.paced(case)
        elif case.key == "mixed":
            figures = self.mixed(case)
        elif case.workload.plan:
            figures = self.drain_beside_a_producer(case)
        elif case.workload.jobs:
            figures = self.drain(case, case.workload.jobs)
        else:
            figures = self.sized(case)
        labels = {"language": library.language, "library": library.name, "label": library.label}
        return {"workload": case.key, "roundTripMs": case.round_trip_ms, "isPeer": not self.cell} | labels | figures

    def sized(self, case: Case) -> Point:
        """A run of about --seconds. A much shorter run is a trial, and later rounds start from the last rate."""
        is_known = case in self.rates
        rate = self.rates[case] if is_known else case.guessed_rate(self.library.jobs_per_round_trip)
        count = case.jobs(rate, self.options.seconds) if rate else max(FIRST_JOBS, case.workload.partitions)
        while True:
            point = self.send(case, count) if case.key == "send" else self.drain(case, count)
            self.rates[case] = point["rate"]
            wanted = case.jobs(point["rate"], self.options.seconds)
            if is_known or count >= wanted / 2:
                return point
            count = min(wanted, GROWTH_MAX * count)

    def drain(self, case: Case, count: int) -> Point:
        return self.drained(self.program("worker", case), self.filled(case, count), count, case.workload)

    def drained(self, worker: Program, queue: str, count: int, workload: Workload) -> Point:
        with self.counting(count) as counted:
            start(worker, queue, count, workload)
            point = self.timed(worker, count)
            await_stop(worker)
        self.check_acknowledged(queue, workload)
        return point | counted

    def drain_beside_a_producer(self, case: Case) -> Point:
        """The requests include the producer's."""
        count, worker, producer = case.workload.jobs, self.program("worker", case), self.program("producer", case)
        queue = fill(producer, count, case.workload)
        producer.tell("send", new_queue(), SENDS_BESIDE, PAUSE_BESIDE_MS)
        with ThreadPoolExecutor() as threads:
            sending = threads.submit(self.timed, producer, SENDS_BESIDE)
            point = self.drained(worker, queue, count, case.workload)
        return point | {"sendMs": 1000 / sending.result()["rate"] - PAUSE_BESIDE_MS}

    def send(self, case: Case, count: int) -> Point:
        queue, producer = new_queue(), self.program("producer", case)
        producer.tell("send", queue, count, 0)
        point = self.timed(producer, count)
        self.drained(self.program("worker", on_loopback(case)), queue, count, ALL["64"])
        return point

    def paced(self, case: Case) -> Point:
        queue, producer, worker = new_queue(), self.program("producer", case), self.program("worker", case)
        count = 2 * self.options.seconds * PACED_JOBS_PER_SECOND
        pause_ms = max(0, 1000 // PACED_JOBS_PER_SECOND - case.round_trip_ms)  # the send takes a round trip
        with self.counting(count) as counted:
            start(worker, queue, count, case.workload)
            producer.tell("send", queue, count, pause_ms)
            point = self.timed(worker, count)
            self.timed(producer, count)
            latency = await_stop(worker)
        self.check_acknowledged(queue, case.workload)
        if counted:
            counted["requests"] -= 1  # the job's send
        return point | latency | counted

    def mixed(self, case: Case) -> Point:
        """The clock runs from the workers' start, so that the tail counts."""
        count = case.workload.jobs
        workers = [self.program("worker" + str(number or ""), case) for number in range(MIXED_WORKERS)]
        queue = self.filled(case, count)
        with self.counting(count) as counted:
            first = self.read(workers)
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
        self.check_acknowledged(queue, case.workload)
        return point | counted | {"jobs": count}

    def program(self, role: str, case: Case) -> Program:
        """A program keeps its address and its API key, so one serves all round trips of the relay."""
        name = " ".join(filter(None, [role, case.workload.plan, "relayed" if case.round_trip_ms else ""]))
        if name not in self.programs:
            server = self.running.server
            environment = server.environment(self.running.relay.port if case.round_trip_ms else server.client_port())
            if self.cell:
                environment["QUEEN_KEY"] = self.api_key(case.workload.plan)
            starting = libraries.started(self.library, environment, self.options.work, name)
            self.programs[name] = self.stack.enter_context(starting)
        return self.programs[name]

    def api_key(self, plan: str) -> str:
        """Each library has its own tenant on a plan with limits, so that it inherits no other's empty bucket."""
        assert self.cell
        if plan not in self.api_keys:
            self.api_keys[plan] = self.cell.new_tenant(plan) if plan else self.cell.api_key()
        return self.api_keys[plan]

    def filled(self, case: Case, count: int) -> str:
        return fill(self.program("producer", on_loopback(case)), count, case.workload)

    @contextlib.contextmanager
    def counting(self, jobs: int) -> Iterator[Point]:
        """Afterwards, the result holds a cell's requests and deliveries for each job."""
        counted: Point = {}
        before = self.cell.counters() if self.cell else {}
        yield counted
        if self.cell:
            counted |= {name: (value - before[name]) / jobs for name, value in self.cell.counters().items()}

    def timed(self, client: Program, count: int) -> Point:
        client.expect("tenth")
        first = self.read([client])
        client.expect("all")
        return self.read([client]).since(first, count - count // 10) | {"jobs": count}

    def read(self, clients: list[Program]) -> Reading:
        now, used = time.monotonic(), sends.read(self.running.cgroup)
        machine = used.machine_s - time.process_time()
        return Reading(now, used.server_s, sum(client.cpu_seconds() for client in clients), machine)

    def check_acknowledged(self, queue: str, workload: Workload) -> None:
        if self.cell and (left := self.cell.unacknowledged(queue, self.api_key(workload.plan))):
            raise host.Failure(f"{left} jobs have run, but are not acknowledged")


def on_loopback(case: Case) -> Case:
    """For the steps that are not measured."""
    return case._replace(round_trip_ms=0)


def fill(producer: Program, count: int, workload: Workload) -> str:
    queue, hundredth_sleep_ms = new_queue(), workload.hundredth_sleep_ms or workload.sleep_ms
    producer.tell("fill", queue, count, workload.partitions, workload.sleep_ms, hundredth_sleep_ms)
    producer.expect("filled")
    return queue


def start(worker: Program, queue: str, count: int, workload: Workload) -> None:
    worker.tell("work", queue, count, workload.concurrency)
    worker.expect("started")


def await_stop(worker: Program) -> Point:
    """Returns how long the jobs took from their send to their handler."""
    repeats, median_micros, p95_micros = worker.expect("stopped")
    if repeats:
        raise host.Failure(f"{repeats:.0f} jobs ran twice")
    return {"p50Ms": median_micros / 1000, "p95Ms": p95_micros / 1000}


def new_queue() -> str:
    return f"q{time.time_ns()}"
